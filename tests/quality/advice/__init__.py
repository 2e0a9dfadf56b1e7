"""The parts of `python -m tests.quality.advice_quality`."""
