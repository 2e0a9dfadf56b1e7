"""`prl advise`: profile a workload, predict every parallel mode, and race the most promising.

The advice was changed after trials on the parts `targets` and `sb3` of benchmarks.advice_quality, so those parts are no
independent test of it. Advice with a target return has not been shown to beat a rule of thumb: 8 threads if steps
block, and otherwise 2 threads with all-reduce.
"""
