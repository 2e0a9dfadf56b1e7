"""`prl diagnose`: starts a user's script with the hooks of prl.watching, and says why it is slow."""
