"""The PPO document (D4): its four tables, its claims, and what its own figures imply."""
