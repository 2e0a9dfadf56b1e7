"""What more environments, larger batches and stale policies do to learning, and how many workers are worth it."""
