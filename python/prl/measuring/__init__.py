"""The measuring engine. Commands say what to compare, and it schedules, estimates and decides (docs/measuring.md)."""
