"""Document D3's two architectures, a central parameter server and gossip (D3.c2)."""

