"""Does the planned runs, and keeps their records."""
