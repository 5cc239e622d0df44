#!/usr/bin/env python3
"""Runs clang-tidy over all our sources, with the flags that FOLDER compiles them with. Usage: tidy.py FOLDER PLUGIN

Parsing headers takes most of the time, so sources are checked in the batches that they are built in. A batch hides a
missing include, and clang looks for unused declarations only in the file that it was given. The sources that changed
last are therefore checked once more, each by itself."""

import concurrent.futures
import dataclasses
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

CHECKED_ALONE = 40  # sources; a few seconds each
FROZEN = re.compile(r"tests/released/\d")


@dataclasses.dataclass
class Unit:
    """What the compiler is run on: a source, or a generated file that includes several."""

    file: pathlib.Path
    sources: list[pathlib.Path]
    flags: list[str]


def read_units(folder):
    units = {}
    for entry in json.loads((folder / "compile_commands.json").read_text()):
        file = (folder / entry["file"]).resolve()
        sources = [file]
        if "-unity" in file.name:
            sources = [(folder / name).resolve() for name in re.findall(r"#include *<(.*)>", file.read_text())]
        sources = [source for source in sources if folder not in source.parents and not FROZEN.match(os.path.relpath(source))]
        words = shlex.split(entry["command"])
        first_flag = next(i for i, word in enumerate(words) if word.startswith("-"))
        if sources:
            units[file] = Unit(file, sources, words[first_flag:words.index("-MD")])
    return list(units.values())


def changed_last():
    """Files by their last change, beginning with those that are not committed."""
    names = []
    for command in (["diff", "--name-only", "HEAD"], ["ls-files", "--others", "--exclude-standard"],
                    ["log", "--format=", "--name-only"]):
        try:
            names += subprocess.run(["git", *command], capture_output=True, text=True, check=True).stdout.splitlines()
        except (OSError, subprocess.CalledProcessError):
            print("There is no git history here, so sources are checked only in their batches.")
            return []
    return [pathlib.Path(name).resolve() for name in dict.fromkeys(names)]


def check(unit, folder, plugin):
    """Returns the findings, or an empty string."""
    options, flags = ["--quiet"], [*unit.flags, "-Wno-unknown-warning-option"]
    if unit.sources != [unit.file]:
        # Only the batch includes sources, and lets one source's names shadow the private ones of another.
        options.append("--checks=-bugprone-suspicious-include")
        flags.append("-Wno-shadow")
    done = subprocess.run(["clang-tidy-14", "--load", plugin, *options, unit.file, "--", *flags],
                          cwd=folder, capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else f"{done.stderr}{done.stdout}clang-tidy failed on {unit.file}\n"


def main(folder, plugin):
    units = sorted(read_units(folder), key=lambda unit: -len(unit.sources))  # the longest start first
    batch_of = {source: unit for unit in units if len(unit.sources) > 1 for source in unit.sources}
    alone = [Unit(file, [file], batch_of[file].flags) for file in changed_last() if file in batch_of][:CHECKED_ALONE]
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        findings = "".join(pool.map(lambda unit: check(unit, folder, plugin), units + alone))
    sources = {source for unit in units for source in unit.sources}
    print(f"{findings}{len(sources)} sources in {len(units)} units; {len(alone)} of them also alone")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(*(pathlib.Path(argument).resolve() for argument in sys.argv[1:])))
