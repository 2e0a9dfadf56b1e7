"""The parts of `python -m benchmarks.advice_quality`."""
