"""The `accounting` of a record, from scripted times."""

WORK = ("environments", "resets", "inference", "gradients", "optimiser", "other")
SHARES = ("work", "transfer", "serial", "uneven", "synchronisation")


def thread(role, **seconds):
    return {"rank": 0, "process": 0, "role": role} | dict.fromkeys((*WORK, "transfer", "waiting"), 0.0) | seconds


def accounting(workers, window, threads=(), **seconds):
    """`seconds` are those of all threads together, by share. What they leave of the window is work."""
    shares = {name: seconds.get(name, 0.0) / (workers * window) for name in SHARES}
    shares["work"] = 1 - sum(shares.values())
    return {
        "window_seconds": window,
        "rounds": 10,
        "ideal_speedup": workers,
        "shares": shares,
        "threads": list(threads) or [thread("both")],
        "thread_gradient_bytes": 0,
    }
