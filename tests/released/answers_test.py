"""Command lines of released versions still run, and their output has everything that it had (RELEASE/answers.json).

usage: answers_test.py BOWLINE [OTHER]     OTHER: the command of another version, as the peer and as the operator
       answers_test.py BOWLINE --record    prints the answers.json of a new release
"""

import json
import pathlib
import sys

import answers

OF_TEST_BUILDS = {"--mutant"}  # the answers since 0.4.0 were recorded from a build with -Dmutants=true


def missing(old, new, where):
    """What a program that reads the shape `old` would miss in `new`. Null and empty lists say nothing of a type."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from missing(value, new.get(key, "missing"), f"{where}.{key}")
    elif isinstance(old, list) and isinstance(new, list):
        for old_element, new_element in zip(old, new):
            yield from missing(old_element, new_element, where + "[]")
    elif new == "missing" or (old != new and None not in (old, new)):
        yield f"{where} was {old} and is {new}"


def faults_of(release, found):
    expected = json.loads(release.read_text())
    yield from missing(expected["shapes"], found["shapes"], release.parent.name)
    for what, names in expected["names"].items():
        offered = [name for name in names if name not in OF_TEST_BUILDS]
        yield from (f"{what}: no {name}" for name in offered if name not in found["names"].get(what, []))
    for what, value in expected["exact"].items():
        if found["exact"].get(what) != value:
            yield f"{what} was {value!r} and is {found['exact'].get(what)!r}"


def main(bowline, other=None):
    if other == "--record":
        print(json.dumps(answers.collect(bowline, bowline), indent=1))
        return None
    releases = sorted(pathlib.Path(__file__).parent.glob("*/answers.json"))
    assert releases, "no release has answers"
    found = answers.collect(bowline, other or bowline)
    return "\n".join(fault for release in releases for fault in faults_of(release, found)) or None


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
