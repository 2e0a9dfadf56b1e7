"""Our reconstruction of the PPO document's (D4) programs. docs/documents.md lists what it assumes."""
