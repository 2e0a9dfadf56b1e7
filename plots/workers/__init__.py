"""Speedup by parallel mode and worker count, and the summary of which mode is faster in which situation."""
