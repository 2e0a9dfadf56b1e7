"""Hosts the PyTorch module that --network names (envs/external/python_module.hpp).

It runs in the user's interpreter, so it needs only PyTorch, Gymnasium and NumPy, and keeps to their long-stable parts.
"""
