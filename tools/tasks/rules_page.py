#!/usr/bin/env python3
"""Prints the code, mutants, scenarios and tests of the named protocol rules, or of all. Run in the project's folder.
It fails if a rule lacks one of the four, unless that is a scenario and only whole engines follow the rule.

A test or scenario joins a rule with the comment "Guards R4, R7.", a mutant by its name, and code by citing "(R4)".
"""

import collections
import pathlib
import re
import sys

GUARDS = re.compile(r"^(?://|#) Guards (R.*)\.\n(?:\w+\((\w+),\s*(\w+))?", re.MULTILINE)
COLUMNS = ("code", "mutants", "scenarios", "tests")
OF_WHOLE_ENGINES = ("R57",)


def tagged():
    """Yields (rule, column, name)."""
    for layer in ("protocol", "dataplane", "control", "topics", "poll", "journal"):
        for path in pathlib.Path(layer).rglob("*.?pp"):
            text = path.read_text()
            if path.name == "mutant_list.hpp":
                for name, number in re.findall(r"^ +(r(\d+)_\w+),", text, re.MULTILINE):
                    yield "R" + number, "mutants", name
                yield from (("R14", "mutants", name) for name in re.findall(r"^ +(log_\w+),", text, re.MULTILINE))
            else:
                yield from ((rule, "code", str(path)) for rule in re.findall(r"\bR\d+\b", text))
    for path in pathlib.Path("tests").rglob("*"):
        if path.suffix in (".cpp", ".scn", ".sh"):
            for rules, suite, test in GUARDS.findall(path.read_text()):
                entry = ("scenarios", path.stem) if path.suffix == ".scn" else ("tests", f"{suite}.{test}" if suite else str(path))
                yield from ((rule, *entry) for rule in rules.split(", "))


def page(wanted):
    found = collections.defaultdict(set)
    for rule, column, name in tagged():
        found[rule, column].add(name)
    titles = dict(re.findall(r"^\*\*(R\d+) (.*?)\.\*\*", pathlib.Path("docs/PROTOCOL.md").read_text(), re.MULTILINE))
    lines = []
    for rule in wanted or titles:
        if rule not in titles:
            raise SystemExit(f"docs/PROTOCOL.md has no rule {rule!r}: give names such as R4")
        lines.append(f"{rule} {titles[rule]}")
        for column in COLUMNS:
            if not found[rule, column] and (column != "scenarios" or rule not in OF_WHOLE_ENGINES):
                raise SystemExit(f"rule {rule} has no {column}")
            lines += [f"  {column}", *(f"    {name}" for name in sorted(found[rule, column]))]
    return "\n".join(lines)


if __name__ == "__main__":
    print(page(sys.argv[1:]))
