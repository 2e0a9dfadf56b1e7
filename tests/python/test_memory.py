import pytest

from prl.memory import available_bytes

MACHINE = {"proc/meminfo": "MemTotal: 9000 kB\nMemAvailable: 8000 kB\n"}
JOB = {"job/memory.max": "5000\n", "job/memory.stat": "anon 1000\nfile 4000\n"}
STEP = {"job/step/memory.max": "max\n", "job/step/memory.stat": "anon 900\n"}
CONTAINER = {"memory/memory.limit_in_bytes": "7000\n", "memory/memory.stat": "rss 5\ntotal_rss 500\n"}


@pytest.mark.parametrize(
    ("membership", "groups", "expected"),
    [("0::/job/step", STEP, 8000 * 1024), ("0::/job/step", JOB | STEP, 4000), ("4:memory:/docker/a", CONTAINER, 6500)],
)
def test_the_tightest_limit_counts(tmp_path, membership, groups, expected):
    files = {f"sys/fs/cgroup/{name}": text for name, text in groups.items()}
    for name, text in (MACHINE | files | {"proc/self/cgroup": f"{membership}\n"}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    assert available_bytes(tmp_path) == expected
