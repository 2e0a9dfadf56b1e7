FILE_NAME = "further_runs.json"  # OLD
