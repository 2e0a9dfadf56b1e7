"""What the renderers of a report share, and its tables as data."""
