"""Turns study files and a profile into the list of runs to make."""
