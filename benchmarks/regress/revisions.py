"""Which commit the base is, and its sources in a git worktree of their own, so that the tree one works in stays as it
is."""

from __future__ import annotations

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from prl.launcher import BenchmarkError

ROOT = Path(__file__).resolve().parents[2]
MAIN_BRANCHES = ("main", "origin/main", "upstream/main", "main@{upstream}")


@dataclass(frozen=True)
class Revision:
    """`commit` is a whole hash; `title` says where it comes from."""

    commit: str
    title: str

    @property
    def short(self) -> str:
        return self.commit[:12]


def forget_hook_variables() -> None:
    """Git tells a hook the user's index and repository through variables, which would redirect the git commands of this
    process and its children from the base's worktree to the user's. Settings such as safe.directory stay."""
    if any(name.startswith("GIT_") for name in os.environ) and shutil.which("git"):
        names = subprocess.check_output(["git", "rev-parse", "--local-env-vars"], text=True).split()
        for name in set(names) - {"GIT_CONFIG_PARAMETERS", "GIT_CONFIG_COUNT"}:
            os.environ.pop(name, None)


def git(*words: str, root: Path = ROOT) -> str:
    """Standard output, without the last line's end. Raises BenchmarkError with git's own last line."""
    forget_hook_variables()
    # A status must not rewrite the user's index, and a checkout must not run the user's hooks, which may be this check.
    command = ["git", "--no-optional-locks", "-c", "core.hooksPath=/dev/null", "-C", str(root), *words]
    try:
        answer = subprocess.run(command, capture_output=True, text=True, check=True)
    except FileNotFoundError as error:
        raise BenchmarkError("git is missing: install it, or give a saved record as the base") from error
    except subprocess.CalledProcessError as error:
        said = (error.stderr.strip().splitlines() or ["no reason given"])[-1]
        raise BenchmarkError(f"git {' '.join(words)}: {said}") from error
    return answer.stdout.rstrip("\n")


def commit_of(name: str, root: Path = ROOT) -> str | None:
    """The commit that a branch, tag or hash names; None where it names none."""
    try:
        return git("rev-parse", "--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}", root=root)
    except BenchmarkError:
        return None


def is_modified(root: Path = ROOT) -> bool:
    """Whether tracked files differ from the commit, or files that are neither tracked nor ignored lie beside them. The history
    is left out: a check adds to it, and is no change of what is measured."""
    return git("status", "--porcelain", "--", ".", ":!results/history", root=root) != ""


def tree_commit(root: Path = ROOT) -> str:
    """What a report calls the tree. It may have no history, as when it was unpacked from an archive."""
    commit = commit_of("HEAD", root)
    if commit is None:
        return "unknown"
    return f"{commit}-modified" if is_modified(root) else commit


def short_commit(commit: str) -> str:
    """Shortens the hash, and keeps the mark of a modified tree."""
    digits, dash, modified = commit.partition("-")
    return digits[:12] + dash + modified


def _missing_history(root: Path) -> str:
    """Why commits that should be there are not; empty if the history is whole."""
    try:
        shallow = git("rev-parse", "--is-shallow-repository", root=root) == "true"
    except BenchmarkError as error:
        return f"this tree's history cannot be read, so only a saved record can be the base ({error})"
    return "this clone is shallow: run `git fetch --unshallow`, or check out with `fetch-depth: 0`" if shallow else ""


def _main_branches(own: str, has_edits: bool, root: Path) -> list[str]:
    """The copies of main that `own` may have left. Any of them can be out of date, as a fork's origin/main often is."""
    names = [name for name in MAIN_BRANCHES if commit_of(name, root)]
    if not commit_of(own, root):
        return names
    # Without edits, another remote's main that contains `own` is likely the contributor's branch that is being checked.
    filters = () if has_edits else (f"--no-contains={own}",)
    listing = ("for-each-ref", "--format=%(refname:short)", *filters, "refs/remotes/*/main")
    names += git(*listing, root=root).split()
    # On main itself, the commits that no remote has are the branch.
    if len(names) > 1 and git("rev-parse", "--symbolic-full-name", own, root=root) == "refs/heads/main":
        names.remove("main")
    return names


def default_base(root: Path = ROOT, head: str | None = None) -> Revision:
    """Of the tree, or of the commit `head`: the newest merge base with main; where that is the tree itself, unmodified, or `head`, the
    commit before. Raises BenchmarkError."""
    own = head or "HEAD"
    has_edits = head is None and commit_of(own, root) is not None and is_modified(root)
    branches = _main_branches(own, has_edits, root)
    if not branches:
        raise BenchmarkError(
            _missing_history(root) or "there is no branch main to compare with, here or in a remote: name a base with --base"
        )
    try:
        base = git("merge-base", own, *branches, root=root)
    except BenchmarkError as error:
        remedy = _missing_history(root) or "name a base with --base"
        raise BenchmarkError(f"{own} and main have no commit in common; {remedy}") from error
    main = next(name for name in branches if not git("rev-list", "-1", base, f"^{name}", "--", root=root))
    if base != commit_of(own, root) or has_edits:
        return Revision(base, f"merge base with {main}")
    before = commit_of(f"{own}^", root)
    if before is None:
        raise BenchmarkError(_missing_history(root) or "this is the first commit, unmodified: name a base with --base")
    return Revision(before, f"the commit before, as {own} is on {main}")


def named_base(name: str, root: Path = ROOT) -> Revision:
    commit = commit_of(name, root)
    if commit is None:
        remedy = _missing_history(root) or "see `git log` and results/regress"
        raise BenchmarkError(f"--base '{name}' is neither a commit nor a saved record's file: {remedy}")
    return Revision(commit, name)


def named_head(name: str, root: Path = ROOT) -> Revision:
    commit = commit_of(name, root)
    if commit is None:
        raise BenchmarkError(f"--head '{name}' is no commit: {_missing_history(root) or 'see `git log`'}")
    return Revision(commit, name)


def _is_worktree(folder: Path, root: Path) -> bool:
    """Of this repository. Where the checkout was moved or copied, its worktrees still point to the old place."""
    if not (folder / ".git").exists():
        return False
    words = ("rev-parse", "--path-format=absolute", "--git-common-dir")
    try:
        return git(*words, root=folder) == git(*words, root=root)
    except BenchmarkError:
        return False


def check_out(commit: str, folder: Path, root: Path = ROOT) -> None:
    """Makes `folder` a worktree at that commit, with nothing of its own but what git ignores (builds). Raises
    BenchmarkError."""
    if not _is_worktree(folder, root):
        if folder.exists():
            shutil.rmtree(folder)  # its build has the old paths, too
        folder.parent.mkdir(parents=True, exist_ok=True)
        git("worktree", "add", "--detach", "--force", str(folder), commit, root=root)
    else:
        git("checkout", "--detach", "--force", commit, root=folder)
    git("clean", "-d", "--force", "--quiet", root=folder)
