"""Puts each release together in a build folder, from its files here and those of its commit in the git history.

usage: assemble.py FOLDER     Without the history, it prints the reason and exits with 77.

RELEASE/history.txt names the commit. Each further line has a folder, and the commit's files or folders that are copied
into it. A release also gets those of its scenarios that no earlier one had, without the lines in by_chance.txt.
"""

import io
import re
import subprocess
import sys
import tarfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
GIT_DIR = HERE.parents[1] / ".git"
SCENARIOS = "tests/scenarios"
THEN = "and then run `touch tests/released/meson.build`"

Files = dict[Path, bytes]


class NoHistory(Exception):
    pass


def statements_of(text: str) -> tuple[str, ...]:
    """The lines without comments."""
    return tuple(filter(None, (line.partition("#")[0].strip() for line in text.splitlines())))


def git(*arguments: str) -> "subprocess.CompletedProcess[bytes]":
    """With --git-dir, git takes no repository further up, and accepts one of another user. It fetches nothing."""
    if not GIT_DIR.exists():
        raise NoHistory("this copy of the sources has no .git: use a clone")
    try:
        return subprocess.run(["git", f"--git-dir={GIT_DIR}", "-c", "core.autocrlf=false", "-c", "protocol.allow=never",
                               *arguments], cwd=GIT_DIR.parent, capture_output=True, check=False)
    except FileNotFoundError:
        raise NoHistory(f"git is missing: install it, {THEN}") from None


def files_of(commit: str, paths: list[str]) -> Files:
    done = git("archive", "--format=tar", commit, *paths)
    if done.returncode != 0:
        if git("rev-parse", "--is-shallow-repository").stdout.strip() == b"true":
            raise NoHistory(f"this clone is shallow: run `git fetch --unshallow`, {THEN}")
        why = done.stderr.decode(errors="replace").strip().rpartition("\n")[2]
        raise NoHistory(f"git cannot read commit {commit[:8]} ({why}): use a complete clone")
    with tarfile.open(fileobj=io.BytesIO(done.stdout)) as archive:
        return {Path(it.name): file.read() for it in archive if it.isfile() and (file := archive.extractfile(it))}


def from_history(release: Path, earlier_scenarios: set[tuple[str, ...]]) -> Files:
    (_, commit), *rows = map(str.split, statements_of((release / "history.txt").read_text()))
    copies = [(folder, source) for folder, *sources in rows for source in sources]
    files = {}
    for path, content in files_of(commit, [SCENARIOS, *(source for _, source in copies)]).items():
        for folder, source in copies:
            if f"{path}/".startswith(source + "/"):
                files[folder / path.relative_to(Path(source).parent)] = content
        if path.suffix == ".scn" and (statements := statements_of(content.decode())) not in earlier_scenarios:
            earlier_scenarios.add(statements)
            files[Path("scenarios", path.name)] = content
    return files


def remove_chance(releases: dict[str, Files]) -> None:
    """Turns those lines into comments."""
    for row in statements_of((HERE / "by_chance.txt").read_text()):
        version, name, line = row.split(maxsplit=2)
        files, path = releases[version], Path("scenarios", name + ".scn")
        files[path], count = re.subn(rb"(?m)^(?=%s *(#|$))" % re.escape(line.encode()), b"# ", files[path])
        assert count != 0, f"by_chance.txt: there is no line '{row}'"


def read(folder: Path) -> Files:
    return {it.relative_to(folder): it.read_bytes() for it in folder.rglob("*") if it.is_file()}


def write(folder: Path, files: Files) -> None:
    """A file that is already right keeps its time, so that nothing is compiled again."""
    before = read(folder)
    for path in before.keys() - files.keys():
        (folder / path).unlink()
    for path, content in files.items() - before.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content)


def main(folder: str) -> int:
    kept = sorted((it.parent for it in HERE.glob("*/history.txt")), key=lambda it: [*map(int, it.name.split("."))])
    scenarios: set[tuple[str, ...]] = set()
    try:
        releases = {it.name: from_history(it, scenarios) | read(it) for it in kept}
    except NoHistory as reason:
        print(f"needs the releases' sources from the git history, but {reason}")
        return 77
    remove_chance(releases)
    for version, files in releases.items():
        write(Path(folder, version), files)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
