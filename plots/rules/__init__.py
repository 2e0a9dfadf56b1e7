"""Whether each algorithm learns, and the claims about A3C, IMPALA, Ape-X and DQN."""
