"""Every algorithm's whole training in every exact mode: the answer, the picture and the three tables."""
