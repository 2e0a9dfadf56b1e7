"""Compatibility code that only programs written for earlier releases call (experiments/moved_modules.py)."""
