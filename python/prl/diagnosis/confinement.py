"""The first stage of a watched script: python confinement.py FOLDER overlay|plain [COMMAND...].

With `overlay` it enters a mount namespace in which every file is read-only, and lays an overlay in memory over the
folders that the script may want to write. Only FOLDER stays real. If any of that fails, the command is not started.
It is run as a file, in a process without threads, since only such a process may enter a user namespace.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import os
import re
import signal
import sys
import tempfile
from pathlib import Path

LIFELINE = "lifeline"
_NEW_MOUNTS, _NEW_USER = 0x20000, 0x10000000
_BIND, _RECURSIVE, _PRIVATE = 0x1000, 0x4000, 0x40000
_MOUNT_SETATTR, _AT_FDCWD, _AT_RECURSIVE = 442, -100, 0x8000
_SYSTEM = tuple(map(Path, ("/proc", "/sys", "/dev", "/run")))
_VAR_TMP = Path("/var/tmp")
_X11_SOCKETS = "/tmp/.X11-unix"
_LIBC = ctypes.CDLL(None, use_errno=True)


def _check(result: int, what: str) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), f"{what}: {os.strerror(ctypes.get_errno())}")


def _mount(source: str, target: str | Path, kind: str = "", flags: int = 0, options: str = "") -> None:
    words = (os.fsencode(word) or None for word in (source, target, kind))
    _check(_LIBC.mount(*words, ctypes.c_ulong(flags), os.fsencode(options) or None), f"mounting {target}")


def _set_read_only(path: str, read_only: bool, flags: int = 0) -> None:
    attributes = (ctypes.c_uint64 * 4)(read_only, not read_only, 0, 0)
    call = (ctypes.c_long(_MOUNT_SETATTR), _AT_FDCWD, os.fsencode(path), flags, attributes, ctypes.c_size_t(32))
    _check(_LIBC.syscall(*call), f"protecting {path}")


def _enter_namespace() -> bool:
    """Enters a private mount namespace, and returns whether that needed a user namespace."""
    user, group = os.getuid(), os.getgid()
    if unprivileged := _LIBC.unshare(_NEW_MOUNTS) != 0:
        _check(_LIBC.unshare(_NEW_MOUNTS | _NEW_USER), "entering a user namespace")
        for name, text in (("setgroups", "deny"), ("uid_map", f"{user} {user} 1"), ("gid_map", f"{group} {group} 1")):
            Path("/proc/self", name).write_text(text, encoding="ascii")
    # Without this, the mounts below would reach the rest of the system.
    _mount("", "/", flags=_RECURSIVE | _PRIVATE)
    return bool(unprivileged)


def _mount_points() -> set[Path]:
    points = (line.split()[4] for line in Path("/proc/self/mountinfo").read_bytes().splitlines())
    return {Path(os.fsdecode(re.sub(rb"\\(\d{3})", lambda code: bytes([int(code[1], 8)]), one))) for one in points}


def _writable_folders(wanted: set[Path]) -> list[Path]:
    """The outermost writable folders. One with mounts below it, which an overlay would hide, is split up further."""
    mounts, found = _mount_points(), []
    waiting = [Path("/"), Path("/dev/shm")]
    for folder in waiting:
        with contextlib.suppress(OSError):
            if folder in _SYSTEM or folder.is_symlink() or not folder.is_dir():
                continue
            if os.access(folder, os.W_OK) and not any(folder in one.parents for one in mounts):
                found.append(folder)
            elif below := {one for one in mounts | wanted if folder in one.parents}:
                towards = {folder / one.relative_to(folder).parts[0] for one in below}
                waiting += towards | (set(folder.iterdir()) if os.access(folder, os.R_OK) else set())
    return found


def lay_overlay(folder: str) -> None:
    """Makes all files read-only and covers the writable folders with overlays in memory. Raises OSError."""
    working = Path.cwd()
    writable = os.access(working, os.W_OK)
    covered = _writable_folders({working, Path.home().resolve(), Path(tempfile.gettempdir()).resolve(), _VAR_TMP})
    unprivileged = _enter_namespace()
    # A user namespace cannot copy a folder of another owner or group into the overlay, and one may lie on the way.
    covered += [working] * (unprivileged and any(one in working.parents for one in covered))
    lowers = {lower: os.open(lower, os.O_PATH) for lower in covered}
    # Sockets cannot be reached through an overlay.
    real = {path: os.open(path, os.O_PATH) for path in (folder, _X11_SOCKETS) if os.path.isdir(path)}
    _set_read_only("/", True, _AT_RECURSIVE)
    _mount("layers", Path(folder, "layers"), "tmpfs")
    os.chdir(Path(folder, "layers"))
    for index, (lower, descriptor) in enumerate(lowers.items()):
        try:
            os.mkdir(f"upper{index}")
            os.chmod(f"upper{index}", lower.stat().st_mode)
            os.mkdir(f"work{index}")
            layers = f"lowerdir=/proc/self/fd/{descriptor},upperdir=upper{index},workdir=work{index}"
            _mount("overlay", lower, "overlay", options=layers + ",userxattr" * unprivileged)
        except OSError:
            # Any other folder just stays read-only.
            if lower in (working, *working.parents):
                raise
    for path, descriptor in real.items():
        _mount(f"/proc/self/fd/{descriptor}", path, flags=_BIND | _RECURSIVE)
    _set_read_only(folder, False)
    with contextlib.suppress(OSError):
        _set_read_only("/proc", False)
    os.chdir(working)
    if writable and not os.access(working, os.W_OK):
        raise OSError(errno.EROFS, "the working folder has other file systems mounted below it")


def _die_with_prl(folder: str) -> None:
    """Has the kernel kill this process group when prl's end of the pipe closes, however prl died."""
    pipe = os.open(os.path.join(folder, LIFELINE), os.O_RDONLY | os.O_NONBLOCK)
    os.set_inheritable(pipe, True)
    fcntl.fcntl(pipe, fcntl.F_SETOWN, -os.getpgrp())
    fcntl.fcntl(pipe, fcntl.F_SETSIG, signal.SIGKILL)
    fcntl.fcntl(pipe, fcntl.F_SETFL, os.O_ASYNC)


def main(folder: str, kind: str, *command: str) -> None:
    try:
        if kind == "overlay":
            lay_overlay(folder)
        if command:
            _die_with_prl(folder)
            os.execvp(command[0], command)
    except OSError as error:
        sys.exit(f"prl: {error.strerror}" + f": {error.filename}" * bool(error.filename))


if __name__ == "__main__":
    main(*sys.argv[1:])
