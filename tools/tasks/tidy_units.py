"""What tidy.py gives to clang-tidy, and with which flags."""

import dataclasses
import json
import os
import re
import shlex
import subprocess
from pathlib import Path

from source_graph import HEADERS, INCLUDE, SourceGraph, rings

# The build folder has mutants and no other switch. These flags show the other side of each #if.
OTHER_SWITCHES = ["-UBOWLINE_MUTANTS", "-DBOWLINE_DCHECKS", "-D_GLIBCXX_ASSERTIONS=1", "-DBOWLINE_ASAN"]
SWITCHED = re.compile(r"^\s*#\s*(if|elif).*\bBOWLINE_(MUTANTS|DCHECKS|ASAN)\b", re.MULTILINE)

# The batch of the engine's units that each instantiate the worker.
WORKERS = "workers-unity.cpp"

# Sources that scripts compile: a shell command that prints the flags of each.
UNBUILT = {
    "dataplane/dpdk/xdp/xdp_program.bpf.c":
        "echo --target=bpf -ffreestanding -idirafter /usr/include/$(uname -m)-linux-gnu",
    "tests/e2e/helpers/faulty_machine.c": "echo -fPIC",
    "tests/e2e/devices/moody_card.c": "pkg-config --cflags libdpdk | sed 's/-I/-isystem /g'",
    "tests/e2e/devices/odd_driver.c": "echo -fPIC",
    "tests/e2e/ingest/slow_start.c": "echo -fPIC",
    "tests/e2e/ingest/slow_filter.c": "echo -fPIC",
    "tests/tools/stalled_disk.c": "echo -fPIC",
    "tests/e2e/helpers/slow_clock.c": "echo -fPIC",
    "tests/bindings/java/layouts.c": "echo -std=c11 -I../include",
    "java/src/main/c/bowline_jni.c":
        'jdk=$(realpath "$(command -v javac)"); echo -std=c2x -I../include -isystem "${jdk%/bin/*}/include"'
        ' -isystem "${jdk%/bin/*}/include/linux"',
    "tools/tasks/precompiled.hpp": "echo -std=c++2b -I.. -I../include",
    "tools/tasks/tidy_scope.cpp": "echo -std=c++17 -isystem $(llvm-config-14 --includedir)",
}
# Clang 14 knows these standards only by their draft names.
DRAFT_NAMES = {"-std=c++23": "-std=c++2b", "-std=c23": "-std=c2x"}
# It includes a header that only Maven can generate.
UNCHECKED = {Path("java/examples/sbe/reader.cpp")}


@dataclasses.dataclass(frozen=True)
class Unit:
    """A file of ours, or a generated one that includes several sources. Paths are from the project's root."""

    file: Path
    sources: list[Path]
    flags: list[str]
    alone: bool = False  # only `file` is checked, and not what it includes

    def is_batch(self) -> bool:
        return self.sources != [self.file]

    def takes_precompiled_header(self) -> bool:
        """The others read every header themselves. Among them are the precompiled header's own unit, and the engine's
        units that instantiate the worker."""
        if self.alone or self.file.suffix != ".cpp" or self.file.name == WORKERS:
            return False
        if any("tests/released/" in flag or flag == "-fvisibility=hidden" for flag in self.flags):
            return False
        return self.is_batch() or self.file.parts[0] in ("bench", "tests")


def built_units(folder: Path, graph: SourceGraph) -> list[Unit]:
    def from_root(name: str) -> Path:
        return Path(os.path.relpath((folder / name).resolve()))

    units = {}
    for entry in json.loads((folder / "compile_commands.json").read_text()):
        file = from_root(entry["file"])
        sources = list(map(from_root, INCLUDE.findall(file.read_text()))) if "-unity" in file.name else [file]
        words = [DRAFT_NAMES.get(word, word) for word in shlex.split(entry["command"].replace(" --std=", " -std="))]
        first_flag = next(i for i, word in enumerate(words) if word.startswith("-"))
        if ours := [source for source in sources if source in graph.text]:
            units[file] = Unit(file, ours, words[first_flag:words.index("-MD")])
    return list(units.values())


def unbuilt_units(graph: SourceGraph) -> list[Unit]:
    return [Unit(Path(name), [Path(name)], shlex.split(subprocess.check_output(command, shell=True, text=True)))
            for name, command in UNBUILT.items() if Path(name) in graph.text]


def write_batch(file: Path, sources: list[Path], flags: list[str]) -> Unit:
    file.write_text("".join(f'#include "{source.resolve()}"\n' for source in sources))
    return Unit(file, sources, flags)


def part_of(batch: Unit, sources: list[Path]) -> Unit:
    """Writes a smaller batch beside the given one."""
    return write_batch(batch.file.with_name(f"part-of-{batch.file.name}"), sources, batch.flags)


def with_workers_together(units: list[Unit], folder: Path) -> list[Unit]:
    """They are apart only so that each compiles soon, and nearly all that they read is the same."""
    workers = [unit for unit in units if unit.file.match("engine/transport/*")]
    if not workers:
        return units
    batch = write_batch(folder / WORKERS, [unit.file for unit in workers], workers[0].flags)
    return [batch, *(unit for unit in units if unit not in workers)]


def without_unchanged_tests(units: list[Unit], changed: set[Path], graph: SourceGraph) -> list[Unit]:
    """Keeps the source of a test if it reads a changed file that only tests read. The fuzz targets always stay, since
    nothing else in CI compiles them."""
    def is_test(unit: Unit) -> bool:
        return any(source.is_relative_to("tests") for source in unit.sources) and not any(
            source.is_relative_to("tests/fuzz") for source in unit.sources)

    kept = [unit for unit in units if not is_test(unit)]
    unchecked = changed - graph.seen_by(source for unit in kept for source in unit.sources)
    for unit in filter(is_test, units):
        if sources := [source for source in unit.sources if unchecked & graph.seen_by([source])]:
            kept.append(unit if sources == unit.sources else part_of(unit, sources))
    return kept


def flags_of(file: Path, units: list[Unit], graph: SourceGraph) -> list[str]:
    """A header has those of the nearest source that includes it: in its own layer if possible, which sees the least."""
    flags = {source: unit.flags for unit in units for source in unit.sources}
    users = [user for ring in rings([file], graph.includers.__getitem__) for user in ring if user in flags]
    return flags[min(users, key=lambda user: (user != file, user.parts[0] != file.parts[0], user.suffix == ".c"))]


def first_include(file: Path, graph: SourceGraph) -> list[Path]:
    """The header of ours that nothing comes before, if there is one."""
    first = INCLUDE.search(graph.text[file])
    return [header for header in graph.includes[file][:1] if first and header.name == Path(first[1]).name]


def alone_units(files: set[Path], units: list[Unit], graph: SourceGraph) -> list[Unit]:
    """Leaves out the sources that are a unit anyway, and their first includes: these are seen to stand alone."""
    single = {unit.file for unit in units if not unit.is_batch() and not unit.takes_precompiled_header()}
    wanted = files - single
    sources = single | {file for file in wanted if file.suffix not in HEADERS}
    wanted -= {header for source in sources for header in first_include(source, graph)}
    return [Unit(file, [file], flags_of(file, units, graph), alone=True) for file in sorted(wanted)]


def switched_units(files: set[Path], units: list[Unit], graph: SourceGraph) -> list[Unit]:
    return [Unit(file, [file], flags_of(file, units, graph) + OTHER_SWITCHES, alone=True)
            for file in sorted(files) if SWITCHED.search(graph.text[file])]
