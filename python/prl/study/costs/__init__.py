"""The calibration of emulated step costs."""
