"""`prl advise`: profile a workload, predict every parallel mode, and race the most promising.

The advice was changed after trials on the parts `targets` and `sb3` of benchmarks.advice_quality, so those parts are no
independent test of it.
"""
