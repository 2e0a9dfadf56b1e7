"""The columns that no single estimate fills in the tables on real simulators."""
