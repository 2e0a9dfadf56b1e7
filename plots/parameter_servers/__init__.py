"""Parameter servers of tables: document D2's claims on synchronous and asynchronous Q-learning."""

