"""No claim with several parts has a sentence on what it needs any more."""

NEEDS: dict[str, str] = {}
