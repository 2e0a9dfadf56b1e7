"""Plans and runs studies: a study file becomes runs, and each run a record."""
