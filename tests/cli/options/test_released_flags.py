"""Every flag of fe86b803 is still offered, with each of its choices."""

import re
import subprocess
import tomllib

import pytest
from program import PRL, ROOT

RELEASED = tomllib.loads((ROOT / "tests/released/fe86b803/flags.toml").read_text())


def flags_of(command):
    """Each flag in the command's help, and FLAG=CHOICE for each of its choices."""
    text = re.sub(r"\|\n +", "|", subprocess.check_output([PRL, *command.split()], text=True))
    flags = set(re.findall(r"--[a-z][\w-]*\w|--[a-z]", text))
    for flag, choices in re.findall(r"(--[\w-]+) ([\w-]+(?:\|[\w-]+)+|\{[\w,-]+\})", text):
        flags.update(f"{flag}={choice}" for choice in re.findall(r"[\w-]+", choices))
    return flags


@pytest.mark.parametrize("command", RELEASED)
def test_a_command_keeps_its_flags(command):
    assert set(RELEASED[command].split()) - flags_of(command) == set()
