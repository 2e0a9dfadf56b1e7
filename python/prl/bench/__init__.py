"""`prl bench`: runs the Google Benchmark programs, and shows their times, speedups and shares of a limit."""
