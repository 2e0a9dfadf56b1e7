"""The report's section on two hosts: communication by bandwidth and delay, measured and modelled, and what workers gain."""

