"""REINFORCE with the settings of the techniques survey (D0)."""
