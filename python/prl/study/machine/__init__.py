"""What this machine has: the build, a GPU and optional software."""
