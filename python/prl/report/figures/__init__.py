"""What all figures share: their look, and their way into files."""
