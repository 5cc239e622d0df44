#!/usr/bin/env python3
"""Runs clang-tidy over our code, with the flags that FOLDER compiles it with.
Usage: tidy.py FOLDER PLUGIN [--all]

Parsing headers takes most of the time, so sources are checked in the batches that they are built in, and with the
common headers precompiled. Both hide a missing include, and clang looks for unused declarations only in the file that
it was given. Every source and header that differs from the commit in tidy_mark.txt is therefore checked once more, by
itself.

Without --all the time is bounded. tidy_tests_mark.txt names a commit at which such a run has passed. Tests that have
not changed since then are left out, and only the files that changed last, and after that commit, are checked by
themselves. The output says how much was left out.
Run in the project's root."""

import concurrent.futures
import os
import subprocess
import sys
from pathlib import Path

from source_graph import HEADERS, SourceGraph
from tidy_units import (UNCHECKED, WORKERS, Unit, alone_units, built_units, first_include, switched_units,
                        unbuilt_units, with_workers_together, without_unchanged_tests)

UNIT_MIB = 2000  # the memory for each clang-tidy
MARK = Path("tools/tasks/tidy_mark.txt")
TESTS_MARK = Path("tools/tasks/tidy_tests_mark.txt")
PRECOMPILED = Path("tools/tasks/precompiled.hpp")
CHECKS = Path(".clang-tidy")
ALONE_MAX = 30  # units of about five seconds; more need --all, and then the mark should move

# Alone, the bodies of libraries' templates are not read, and they may be what uses these. The batches report them.
SEEN_ONLY_WITH_BODIES = ["-Wno-unused-function", "-Wno-unused-member-function", "-Wno-unneeded-internal-declaration"]


def git(*arguments: str) -> str | None:
    try:
        return subprocess.run(["git", *arguments], capture_output=True, text=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None


def marked_commit(mark: Path = MARK) -> str:
    return mark.read_text().split()[-1]


def changed_since(commit: str) -> set[Path] | None:
    """Committed or not. None if the history does not have that commit."""
    changed = git("diff", "-z", "--relative", "--name-only", "--no-renames", commit, "--")
    new = git("ls-files", "-z", "--others", "--exclude-standard")
    return None if changed is None or new is None else {Path(name) for name in (changed + new).split("\0") if name}


def latest_first(units: list[Unit], commit: str) -> list[Unit]:
    """Sorts by the last change since that commit. Changes that are not committed come first."""
    log = git("log", "-z", "--relative", "--name-only", "--no-renames", "--format=", f"{commit}..") or ""
    files = [*sorted(changed_since("HEAD") or ()), *map(Path, log.split("\0"))]
    age = {file: index for index, file in enumerate(dict.fromkeys(files))}
    return sorted(units, key=lambda unit: age.get(unit.file, len(age)))


def advice(mark: Path) -> str:
    """Names a commit that a rebase of this branch does not take away."""
    shared = git("merge-base", "HEAD", "@{upstream}") or git("merge-base", "HEAD", "main") or git("rev-parse", "HEAD")
    if not shared or shared.strip() == marked_commit(mark):
        return ""
    return f"To make the next run quicker, commit this: sed -i '$s/.*/{shared.strip()}/' {mark}\n"


def precompile(unit: Unit, folder: Path) -> list[str]:
    """Returns the flags that read the result. After an error there are none, and the header's own unit reports it."""
    # With C++20's modules, clang-tidy would run the preprocessor over the header again in every unit.
    alike = ["-O0", "-fPIC", "-Xclang", "-fno-cxx-modules", f"-I{Path.cwd()}", f"-I{Path.cwd() / 'include'}"]
    result = str(folder / "precompiled.pch")
    done = subprocess.run(["clang++-14", *unit.flags, *alike, "-w", "-fpch-instantiate-templates", "-xc++-header",
                           str(PRECOMPILED.resolve()), "-o", result],
                          cwd=folder, capture_output=True, check=False)
    return [*alike, "-include-pch", result] if done.returncode == 0 else []


def check(unit: Unit, folder: Path, plugin: Path, precompiled: list[str]) -> str:
    """Returns the findings, or an empty string."""
    options, flags, environment = ["--quiet"], [*unit.flags, "-Wno-unknown-warning-option"], dict(os.environ)
    if unit.is_batch():
        # Only the batch includes sources, and lets one source's names shadow the private ones of another.
        options.append("--checks=-bugprone-suspicious-include")
        flags.append("-Wno-shadow")
    if unit.takes_precompiled_header():
        # The precompiled gtest.h has defined this macro.
        flags = [flag for flag in flags if flag != "-DGTEST_HAS_PTHREAD=1"] + precompiled
    if unit.alone:
        environment["BOWLINE_TIDY_ALONE"] = "1"
        flags += SEEN_ONLY_WITH_BODIES
    if unit.file.suffix in HEADERS:
        options.append("--checks=-misc-unused-using-decls,-misc-unused-alias-decls")  # they are for its includers
        # Among the flags, this would make clang-tidy drop them all.
        options.append(f"--extra-arg-before=-x{'c' if {'-std=c11', '-std=c2x'} & {*flags} else 'c++'}-header")
    done = subprocess.run(["clang-tidy-14", "--load", str(plugin), *options, str(unit.file.resolve()), "--", *flags],
                          cwd=folder, env=environment, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return ""
    return f"{done.stderr}{done.stdout}clang-tidy failed on {unit.file}{' by itself' if unit.alone else ''}\n"


def count_sources(units: list[Unit]) -> int:
    return len({source for unit in units for source in unit.sources})


def main(folder: Path, plugin: Path, checks_all: bool) -> int:
    graph = SourceGraph()
    units = built_units(folder, graph) + unbuilt_units(graph)
    covered = graph.seen_by(source for unit in units for source in unit.sources)
    faults = [f"{file}: nothing compiles it, so nothing checks it. Add it to a meson.build, include it, or name its "
              "flags in tools/tasks/tidy_units.py.\n" for file in sorted(set(graph.text) - covered - UNCHECKED)]
    print("".join(faults), end="", flush=True)

    changed = changed_since(marked_commit())
    if changed is None:
        print(f"The commit in {MARK} is not in this history (a shallow clone?), so every file counts as changed.")
    alone = alone_units(covered if changed is None else covered & changed, units, graph)
    switched = switched_units(covered, units, graph)
    precompiled = precompile(units[0], folder)  # the lowest layer has only the flags that all share
    all_sources, all_alone = count_sources(units), len(alone)
    if not checks_all:
        alone = latest_first(alone, marked_commit())[:ALONE_MAX]
        unread = changed_since(marked_commit(TESTS_MARK))
        if unread is not None and CHECKS not in unread:
            units = without_unchanged_tests(units, unread, graph)
            # The others were among the latest at that commit too. A source also stands for its first include.
            alone = [unit for unit in alone if unread & {unit.file, *first_include(unit.file, graph)}]
    units = with_workers_together(units, folder)
    units.sort(key=lambda unit: (unit.file.name != WORKERS, -len(unit.sources)))  # the longest start first
    jobs = int(subprocess.check_output([Path(__file__).with_name("jobs.sh"), str(UNIT_MIB)]))
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        results = pool.map(lambda unit: check(unit, folder, plugin, precompiled), units + switched + alone)
        for findings in filter(None, results):
            print(findings, end="", flush=True)
            faults.append(findings)
    checked = graph.seen_by(source for unit in units for source in unit.sources)
    print(f"{len(checked)} files in {len(units)} units; {len(switched)} also with other switches, and {len(alone)} "
          "also alone")
    if count_sources(units) < all_sources or len(alone) < all_alone:
        print(f"Left to `./run lint --all`: {all_sources - count_sources(units)} sources of unchanged tests, and "
              f"{all_alone - len(alone)} changed files by themselves")
    elif not faults and len(alone) > ALONE_MAX:
        print(advice(MARK), end="")
    if not faults:
        print(advice(TESTS_MARK), end="")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), checks_all="--all" in sys.argv[3:]))
