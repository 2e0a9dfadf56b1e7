"""The PPO report's (D4) three programs in PyTorch and Ray, written from its description."""
