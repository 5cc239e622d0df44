#!/usr/bin/env python3
"""Prints the names of the tests in a build folder that meet all conditions, or the ninja targets that they need.

meson itself can only select the tests that are in any of several suites."""

import argparse
import collections
import json
import os
import pathlib
from typing import Any

Test = dict[str, Any]


def introspect(folder: pathlib.Path, what: str) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads((folder / "meson-info" / f"intro-{what}.json").read_text())
    return found


def suites_of(test: Test) -> set[str]:
    return {suite.partition(":")[2] for suite in test["suite"]}


def kinds_of(test: Test) -> set[str]:
    """A test that names no other suite needs no device."""
    return suites_of(test) - {"", "slow", "devices"} or {"unit"}


def is_selected(test: Test, options: argparse.Namespace) -> bool:
    suites = suites_of(test)
    return (not kinds_of(test).isdisjoint(options.suites)
            and options.speed in ("any", "slow" if "slow" in suites else "quick")
            and options.cores in ("any", "shared" if test["is_parallel"] else "own")
            and (options.scripts in (None, *suites) or pathlib.Path(test["cmd"][0]).is_relative_to(options.folder))
            and (options.also is None or options.also in suites)
            and test["name"] not in options.without)


def targets_of(tests: list[Test], folder: pathlib.Path) -> list[str]:
    files = {target["id"]: target["filename"] for target in introspect(folder, "targets")}
    return sorted({os.path.relpath(file, folder) for test in tests for id_ in test["depends"] for file in files[id_]})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=lambda name: pathlib.Path(name).resolve())
    parser.add_argument("suites", nargs="+")
    parser.add_argument("--speed", choices=["quick", "slow", "any"], default="any")
    parser.add_argument("--cores", choices=["own", "shared", "any"], default="any")
    parser.add_argument("--also", metavar="SUITE", help="a suite that they must be in as well")
    parser.add_argument("--scripts", metavar="SUITE", help="outside this suite, take only compiled programs")
    parser.add_argument("--without", metavar="TEST", action="append", default=[])
    parser.add_argument("--targets", action="store_true")
    options = parser.parse_args()
    tests = introspect(options.folder, "tests")
    for name, count in collections.Counter(test["name"] for test in tests).items():
        if count > 1:
            parser.error(f"{count} tests are named {name}, and meson would run them all: rename one in its meson.build")
    tests = [test for test in tests if is_selected(test, options)]
    if options.cores == "any":  # a stage need not have tests of both kinds
        for suite in options.suites:
            if not any(suite in kinds_of(test) for test in tests):
                parser.error(f"no test of the suite {suite} meets the conditions")
    for line in targets_of(tests, options.folder) if options.targets else [test["name"] for test in tests]:
        print(line)


if __name__ == "__main__":
    main()
