"""Computes the estimates that all pages, verdicts and exports read from the runs' records."""
