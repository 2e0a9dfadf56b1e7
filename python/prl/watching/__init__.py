"""The part of `prl diagnose` that runs inside the user's script and its workers. It needs only the standard library."""
