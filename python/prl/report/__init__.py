"""Turns the records of a results folder into estimates, verdicts, tables, figures and pages."""
