"""From study files and a profile to the runs that are to be done."""
