"""The standard study page: speedup, convergence and communication of any study (docs/writing-a-study.md)."""
