"""The pages of a report: the overview, one for each study, and one on the run itself."""
