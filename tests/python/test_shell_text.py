"""Bash reads a printed command as the words that ran."""

import csv
import html
import io
import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest
from program import PRL, ROOT
from small_task import status_of

from prl.redaction import OMITTED
from prl.report.render.html import title_and_body
from prl.report.render.markdown import code_block
from prl.report.render.terminal import terminal_text
from prl.report.standard.commands import wrapped
from prl.shell_text import pasteable

WORDS = [
    "import time\nfor i in (1, 2):\n\tprint('a\\n', \"$HOME\")\n",
    "a\r\n\n\nb\\\nc\x1b[0m\x07f\x7f\x85",
    "two  spaces | `x` ``` <b> &amp; !! [1, 2] 5 %",
    "a\\|b",
    "no\xa0break\u2028\u200b\N{SYMBOL FOR SPACE}é",
    "",
    "'",
    "$'",
]


def words_in_bash(command):
    printed = subprocess.run(["bash", "-c", f"printf '%s\\0' {command}"], capture_output=True, check=True).stdout
    return os.fsdecode(printed).split("\0")[:-1]


def code_in(page, start):
    return [html.unescape(code) for code in re.findall(rf"<code[^>]*>({re.escape(start)}.*?)</code>", page, re.DOTALL)]


@pytest.mark.parametrize("printed", [pasteable, wrapped])
def test_a_block_keeps_the_words_in_every_form(printed):
    words = ["prl", *WORDS, os.fsdecode(b"\xff"), "--env-arg", "path=~/x", "~/y", *["--long-option"] * 9]
    markdown = code_block(printed(shlex.join(words)), "sh")
    (in_html,) = code_in(title_and_body(markdown, {})[1], "prl")
    for command in ("\n".join(markdown.splitlines()[1:-1]), terminal_text(markdown), in_html):
        assert words_in_bash(command) == words


def test_a_trainers_home_folder_is_expanded_as_in_its_run():
    words = ["~", "~/a b", "~root/x\n", "~+", "a=~/x", "'~/x", "a ~/x", "~no-such-user/x"]
    assert words_in_bash(pasteable(shlex.join(words), expands_home=True)) == list(map(os.path.expanduser, words))


def test_a_studys_pages_and_tables_have_the_command_that_ran(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "python"))
    script = "import json\nfor i in range(1, 9):\n\tprint(json.dumps(dict(steps=100 * i, seconds=i * 1e-4)))"
    words = ["python3", "-c", script, *WORDS, "build/prl", "~/x"]
    slower = ["env", "python3", "-c", script.replace("1e-4", "4e-4")]
    cells = f"cells.slow.command = {json.dumps(slower)}\ncells.fast.command = {json.dumps(words)}\n"
    comparison = 'id = "x--><i>"\nquantity = "steps_per_second"\nsubjects = ["g-fast"]\nbaseline = "g-slow"\n'
    study = f'[groups.g]\nreplicates = 3\nsteps_factor = 1\n{cells}[[comparison]]\n{comparison}differs = ["command"]\n'
    Path("s.toml").write_text(study)
    assert status_of("--prl", str(PRL), "--study", "s.toml", "--output", "out") == 0
    in_terminal = re.findall(r"^  (python3 .*)", capsys.readouterr().out, re.MULTILINE)
    page = Path("out/report.html").read_text()
    in_html = code_in(page, "python3")
    tables = [csv.reader(io.StringIO(path.read_text())) for path in Path("out/tables").rglob("*.csv")]
    in_csv = [cell for table in tables for row in table for cell in row if cell.startswith("python3")]
    assert in_terminal and len(in_html) > 1 and len(in_csv) > 3
    for command in (*in_terminal, *in_html, *in_csv):
        shown = words_in_bash(command)
        for word, given in zip(shown, words, strict=True):
            assert word == os.path.expanduser(given) or re.fullmatch(f"{OMITTED}#[0-9a-f]+", word)
        assert shown[-2] == "build/prl" and script not in shown
    assert "x--&gt;&lt;i&gt;" in page and "<i>" not in page
