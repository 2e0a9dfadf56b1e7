"""The one path from records to estimates, which pages, verdicts and exports all read."""
