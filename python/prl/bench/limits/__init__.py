"""What this machine can do, as `make limits` has measured it, and how much of that a benchmark reaches."""
