"""`make limits`, and its C++ programs."""
