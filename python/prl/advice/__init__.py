"""`prl advise`: profile a workload, predict every parallel mode, and race the most promising."""
