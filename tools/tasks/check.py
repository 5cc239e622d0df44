#!/usr/bin/env python3
"""usage: ./run check FILE [FILTER]

Rebuilds and runs the tests of one mechanism. FILE is a source, a header, a test, a scenario or a script. FILTER is
GoogleTest's, in which a word without * or ? matches any part of a test's name."""

import functools
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from choose_tests import Choice, CodeChooser, choose_by_scripts, in_tests, is_gtest
from gtest_filter import idle_patterns
from meson_tree import MesonTree, Test
from partial_program import link_part
from source_graph import SOURCES, SourceGraph

SHOWN_MAX = 20  # names in a message


class Refusal(Exception):
    """Nothing could be tested; the text says why."""


@functools.cache
def task_tree(function: str, folder: str) -> MesonTree:
    if not Path(folder, "build.ninja").exists():
        print(f"Configuring {folder}.")
    subprocess.run(["bash", "-ec", f"source tools/tasks/build.sh; {function}"], stdout=subprocess.PIPE, text=True,
                   check=True)
    return MesonTree(Path(folder))


def quick_tree() -> MesonTree:
    """That of `./run test`."""
    return task_tree("configure_for_tests", "build-test")


def release_tree() -> MesonTree:
    """It has every test of whole processes."""
    return task_tree("configure_release", "build")


def tree_for(tests: list[Test]) -> MesonTree:
    """The build in which `./run test` runs these tests, which may be up to date already."""
    suites = [{suite.partition(":")[2] for suite in test.suites} for test in tests]
    is_quick = all(names & {"dpdk", "e2e"} and "slow" not in names for names in suites)
    return quick_tree() if is_quick else release_tree()


def listed(names: list[str]) -> str:
    more = [f"and {len(names) - SHOWN_MAX} more"] if len(names) > SHOWN_MAX else []
    return "".join(f"\n  {name}" for name in names[:SHOWN_MAX] + more)


def gtest_filter(text: str) -> str:
    return re.sub(r"[^:-]+", lambda word: word[0] if re.search(r"[*?]", word[0]) else f"*{word[0]}*", text)


def tests_in(part: Path, sources: list[Path], pattern: str, tree: MesonTree, test: Test) -> list[str]:
    """The names of the tests that these sources define and that the filter lets through."""
    with tempfile.NamedTemporaryFile(suffix=".json") as listing:
        subprocess.run([part, "--gtest_list_tests", f"--gtest_filter={pattern}", f"--gtest_output=json:{listing.name}"],
                       cwd=test.folder, env=environment(test), stdout=subprocess.PIPE, text=True, check=True)
        suites = json.load(listing)["testsuites"]
    return [f"{suite['name']}.{case['name']}" for suite in suites for case in suite["testsuite"]
            if tree.from_root(case["file"]) in sources]


def environment(test: Test) -> dict[str, str]:
    """Without what would pick some of the tests a second time."""
    return {name: value for name, value in (os.environ | test.environment).items()
            if name not in ("GTEST_FILTER", "GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX")}


def run_sources(tree: MesonTree, file: Path, sources: list[Path], wanted: str | None) -> bool:
    # The file is compiled even if these tests do not link it.
    own = [name for name, unit in tree.units.items() if file in unit.sources and not is_gtest(file)][:1]
    runs, known = [], []
    for program, parts in tree.programs.items():
        if not (chosen := [source for source in sources if source in parts]):
            continue
        whole = tree.folder / program
        test = next(iter(tree.tests_naming(whole)), Test(program, [program], {}, tree.folder, [whole], [], []))
        part = link_part(tree, program, chosen, test.needs + own)
        known += tests_in(part, chosen, "*", tree, test)
        if names := tests_in(part, chosen, gtest_filter(wanted or "*"), tree, test):
            command = [str(part) if path == whole else word for word, path in zip(test.command, test.files)]
            runs.append(([*command, f"--gtest_filter={':'.join(names)}"], test))
    if not known:
        raise Refusal(f"no test is defined in:{listed([str(source) for source in sources])}")
    if not runs:
        raise Refusal(f'no test matches "{wanted}". There are:{listed(known)}')
    if idle := idle_patterns(gtest_filter(wanted or "*"), known):
        raise Refusal(f'"{idle[0]}" in the filter selects no test. There are:{listed(known)}')
    statuses = [subprocess.run(command, cwd=test.folder, env=environment(test), check=False).returncode
                for command, test in runs]
    return not any(statuses)


def run_whole(tree: MesonTree, tests: list[Test]) -> bool:
    # meson would build everything for a test that needs nothing.
    names = [test.name for test in tests]
    wanted = [(test.name, test.suites) for test in tests]
    tree.build([need for test in tree.tests if (test.name, test.suites) in wanted for need in test.needs])
    suites = sorted({f"--suite={test.suites[0]}" for test in tests})  # two suites may each have a test of that name
    output = "--verbose" if len(tests) == 1 else "--print-errorlogs"
    return subprocess.run(["meson", "test", "-C", tree.folder, "--no-rebuild", output, *suites, *names],
                          check=False).returncode == 0


def run_scenario(file: Path) -> bool:
    print(f"{file}: a scenario, for `bowline sim`.")
    tree = tree_for([])
    tree.build(["tools/bowline", "tools/bowline-sim"])
    return subprocess.run([tree.folder / "tools/bowline", "sim", file], check=False).returncode == 0


def without_mutants(tree: MesonTree, sources: list[Path]) -> list[Path]:
    """The tests of that stage run for minutes, so they are only for a file that has no others."""
    programs = {need for test in tree.tests for need in test.needs if tree.folder / need in test.files
                and any(suite.endswith(":mutants") for suite in test.suites)}
    return [source for source in sources if not any(source in tree.programs.get(name, []) for name in programs)]


def tree_with(sources: list[Path]) -> tuple[MesonTree, list[Path]]:
    """The first build folder that compiles any of these, and those that it compiles."""
    for configured in (quick_tree, release_tree):
        tree = configured()
        if known := [source for source in sources if source in tree.sources]:
            return tree, without_mutants(tree, known) or known
    raise Refusal(f"add these tests to a meson.build:{listed([str(source) for source in sources])}")


def choose(file: Path) -> Choice:
    graph = SourceGraph()
    hint = ""
    if file in graph.text:
        quick = quick_tree()
        # Else the tests of its header would pass without it. Only optional parts are missing from the quick folder.
        if file.suffix in SOURCES and not in_tests(file) and file not in quick.sources:
            if file not in release_tree().sources:
                raise Refusal(f"nothing builds {file}: add it to a meson.build, or install the library that it needs")
        chooser = CodeChooser(file, graph, quick)
        choice = chooser.choose()
        if chooser.sources and not choice:  # a program that only a release build has, or that a script compiles
            release = release_tree()
            choice = CodeChooser(file, graph, release).by_program() or choose_by_scripts(file, release)
        hint = "" if in_tests(file) else f" Its own would be tests/{file.with_suffix('')}_test.cpp."
    else:
        choice = choose_by_scripts(file, release_tree())
    if not choice:
        raise Refusal(f"found no test of {file}.{hint}")
    return choice


def check(file: Path, wanted: str | None) -> bool:
    if file.suffix == ".scn":
        if wanted:
            raise Refusal(f"{file} is one scenario, so a filter has nothing to choose from. Leave it out.")
        return run_scenario(file)
    if file.parts[0] == "..":
        raise Refusal(f"{file.resolve()} is not in {Path.cwd()}")
    choice = choose(file)
    if wanted and not choice.sources:
        raise Refusal(f"a filter is for GoogleTest, and the tests of {file} run only as a whole:"
                      + listed([test.name for test in choice.whole]))
    sources: list[Path] = []
    if choice.sources:
        tree, sources = tree_with(choice.sources)
    whole = [] if wanted else choice.whole
    print(f"{file}: {choice.why}:{listed([str(source) for source in sources] + [test.name for test in whole])}")
    passed = not sources or run_sources(tree, file, sources, wanted)
    return (not whole or run_whole(tree_for(whole), whole)) and passed


def main(arguments: list[str]) -> int:
    if arguments[:1] in (["-h"], ["--help"]):
        print(__doc__)
        return 0
    if len(arguments) not in (1, 2):
        print(__doc__, file=sys.stderr)
        return 2
    given = Path(os.environ.get("CALLER_DIR", "."), arguments[0]).resolve()
    os.chdir(Path(__file__).resolve().parents[2])
    try:
        if not given.is_file():
            raise Refusal(f"{given} is a folder: name a file in it" if given.is_dir() else f"there is no file {given}")
        return 0 if check(Path(os.path.relpath(given)), arguments[1] if len(arguments) == 2 else None) else 1
    except Refusal as refusal:
        print(f"./run check: {refusal}", file=sys.stderr)
        return 2
    except subprocess.CalledProcessError as error:
        print(f"{error.stdout or ''}./run check: {error.cmd[0]} failed, as it says above", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.stdout = open(sys.stdout.fileno(), "w", buffering=1, closefd=False)  # in order with what the commands print
    sys.exit(main(sys.argv[1:]))
