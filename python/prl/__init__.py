"""The Python side of the parallel reinforcement learning benchmark suite."""
