"""What only programs that were written against earlier releases call (experiments/moved_modules.py)."""
