"""Starts Ray so that it contacts nothing beyond this machine. Nothing else in the project calls `ray.init`.

A head node asks three cloud metadata addresses at start-up, also with usage statistics and the dashboard off, unless
~/ray_bootstrap_config.yaml exists (Ray 2.61: usage_stats_head.py, and get_cluster_config_to_report in usage_lib.py).
So Ray gets a home folder with that file, and binds to loopback. Where the system allows it, the program also runs in a
network namespace that has only loopback. Without one, Ray still asks Google's metadata address on a machine with TPUs.
"""

from __future__ import annotations

import os
import site
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

from prl.user_namespaces import remedy

from ..hosts.isolation import loopback_prefix

_MARK = "PRL_RAY_CONFINED"
# Ray reads these variables when it is imported.
_SETTINGS = {"RAY_USAGE_STATS_ENABLED": "0", "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0"}
# Ray puts its sockets 76 bytes below the temporary folder, and a socket's path has at most 107.
_LONGEST_TEMPORARY_FOLDER = 30


def namespace_warning() -> str:
    """What to tell the user before Ray starts; empty if it will run in the namespace."""
    if loopback_prefix():
        return ""
    return f"warning: Ray runs with its reporting off, but in no network namespace: {remedy()}"


def short_temporary_folder() -> str:
    """The temporary folder, or /tmp if its path is too long for Ray, as that of batch systems often is."""
    folder = tempfile.gettempdir()
    return folder if len(os.fsencode(folder)) <= _LONGEST_TEMPORARY_FOLDER else "/tmp"


def confine() -> None:
    """Restarts this program in place, once, with Ray's settings and in the namespace.

    A program that calls this before its slow imports pays for them only once.
    """
    # The process id survives exec and is not inherited, so a mark in another process's environment does not count.
    if os.environ.get(_MARK) == str(os.getpid()):
        return
    prefix = loopback_prefix()
    if not prefix:
        print(namespace_warning(), file=sys.stderr)
    sys.stdout.flush()
    sys.stderr.flush()
    command = [*prefix, sys.executable, *sys.orig_argv[1:]]
    os.execvpe(command[0], command, {**os.environ, **_SETTINGS, _MARK: str(os.getpid())})


@contextmanager
def local_ray(cpus: int) -> Iterator[None]:
    """A Ray instance of this program's own, with `cpus` for actors. It ends with the block, and leaves no files."""
    confine()
    import ray

    with tempfile.TemporaryDirectory(prefix="ray", dir=short_temporary_folder(), ignore_cleanup_errors=True) as home:
        Path(home, "ray_bootstrap_config.yaml").write_text("provider: {type: local}\n", encoding="utf-8")
        # Workers must still find what `pip install --user` has put below the real home folder.
        with mock.patch.dict(os.environ, HOME=home, PYTHONUSERBASE=site.getuserbase()):
            try:
                ray.init(
                    address="local",  # never a running cluster that RAY_ADDRESS names
                    num_cpus=cpus,
                    include_dashboard=False,
                    log_to_driver=False,
                    logging_level="ERROR",
                    _temp_dir=home,
                )
                yield
            finally:
                ray.shutdown()
