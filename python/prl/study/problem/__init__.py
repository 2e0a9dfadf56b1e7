"""The study that `prl reproduce --env` writes for a user's problem."""
