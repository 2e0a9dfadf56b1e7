"""The processes that draw a report end with their parent, and the report survives the end of one of them."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from patience import eventually

from prl.process_tree import living

pytestmark = pytest.mark.skipif(len(os.sched_getaffinity(0)) < 2, reason="one core draws without further processes")

DRAWING = """
import os, signal
from pathlib import Path
from prl.report.render.processes import results_of_jobs

parent = os.getpid()

def draw():
    if os.getpid() != parent:
        Path(f"{os.getpid()}.pid").touch()
        signal.pause()
    return "page"

print(*results_of_jobs([draw, draw]))
"""


@pytest.fixture
def drawing(tmp_path):
    """The parent, and its two processes that are at work."""
    with subprocess.Popen([sys.executable, "-c", DRAWING], cwd=tmp_path, stdout=subprocess.PIPE, text=True) as parent:
        assert eventually(lambda: len(list(tmp_path.glob("*.pid"))) == 2)
        children = [int(Path(path).stem) for path in tmp_path.glob("*.pid")]
        yield parent, children
        parent.kill()
        for child in living(children):
            os.kill(child, signal.SIGKILL)


def test_none_outlives_a_killed_parent(drawing):
    parent, children = drawing
    parent.kill()
    assert eventually(lambda: not living(children))


def test_the_parent_draws_by_itself_after_one_is_killed(drawing):
    parent, children = drawing
    os.kill(children[0], signal.SIGKILL)
    assert parent.communicate()[0].split() == ["page", "page"]
