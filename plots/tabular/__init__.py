"""Tabular Q-learning, where Q* is known exactly."""
