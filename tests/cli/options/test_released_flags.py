"""Every flag of the releases that have a flags.toml is still offered, with each of its choices."""

import re
import subprocess
import tomllib

import pytest
from program import PRL, ROOT

RELEASES = [tomllib.loads(path.read_text()) for path in ROOT.glob("tests/released/*/flags.toml")]


def flags_of(command):
    """Each flag in the command's help, and FLAG=CHOICE for each of its choices."""
    text = re.sub(r"\|\n +", "|", subprocess.check_output([PRL, *command.split()], text=True))
    flags = set(re.findall(r"--[a-z][\w-]*\w|--[a-z]", text))
    for flag, choices in re.findall(r"(--[\w-]+) ([\w-]+(?:\|[\w-]+)+|\{[\w,-]+\})", text):
        flags.update(f"{flag}={choice}" for choice in re.findall(r"[\w-]+", choices))
    return flags


@pytest.mark.parametrize("command", sorted(set().union(*RELEASES)))
def test_a_command_keeps_its_flags(command):
    released = {flag for release in RELEASES for flag in release.get(command, "").split()}
    assert released - flags_of(command) == set()
