"""The standard study page: speedup, convergence and communication of any study (docs/estimates.md)."""
