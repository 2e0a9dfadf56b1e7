"""What a user waits for: whole trainings to a target return by parallel mode, from launch to exit."""
