"""Names the setting that forbids user namespaces on this system."""

from pathlib import Path

# These are the settings of Ubuntu, Debian and Red Hat, each with the value that forbids and one that allows.
_SWITCHES = {
    "kernel.apparmor_restrict_unprivileged_userns": ("1", "0"),
    "kernel.unprivileged_userns_clone": ("0", "1"),
    "user.max_user_namespaces": ("0", "15000"),
}


def remedy(settings: Path = Path("/proc/sys")) -> str:
    """What lets this user make namespaces, by the setting that forbids them on this system."""
    for name, (forbidding, allowing) in _SWITCHES.items():
        file = settings / name.replace(".", "/")
        if file.exists() and file.read_text().strip() == forbidding:
            return f"run as root, or allow user namespaces (sysctl {name}={allowing})"
    return "run as root, in a container with the capabilities SYS_ADMIN and NET_ADMIN, or allow user namespaces"
