"""How good `prl diagnose` is, on scripts whose faults are known."""
