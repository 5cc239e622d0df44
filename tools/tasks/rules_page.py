#!/usr/bin/env python3
"""Prints docs/internals/RULES.md: the code, mutants, scenarios and tests of each protocol rule. Run in the project's folder.

A test or scenario joins a rule with the comment "Guards R4, R7.", a mutant by its name, and code by citing "(R4)".
"""

import collections
import pathlib
import re

GUARDS = re.compile(r"^(?://|#) Guards (R.*)\.\n(?:\w+\((\w+),\s*(\w+))?", re.MULTILINE)
COLUMNS = ("code", "mutants", "scenarios", "tests")


def tagged():
    """Yields (rule, column, name)."""
    for layer in ("protocol", "dataplane", "control", "topics", "poll", "journal"):
        for path in pathlib.Path(layer).rglob("*.?pp"):
            text = path.read_text()
            if path.name == "mutant.hpp":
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


def page():
    found = collections.defaultdict(set)
    for rule, column, name in tagged():
        found[rule, column].add(name)
    lines = ["# What guards each rule", "",
             "The rules are in [PROTOCOL.md](../PROTOCOL.md#9-the-rules). `tools/tasks/rules_page.py` generates this page."]
    for rule, title in re.findall(r"^\*\*(R\d+) (.*?)\.\*\*", pathlib.Path("docs/PROTOCOL.md").read_text(), re.MULTILINE):
        lines += ["", f"## {rule} {title}", "", "| | |", "|---|---|"]
        for column in COLUMNS:
            if not found[rule, column]:
                raise SystemExit(f"rule {rule} has no {column}")
            lines.append(f"| {column} | " + ", ".join(f"`{name}`" for name in sorted(found[rule, column])) + " |")
    return "\n".join(lines)


if __name__ == "__main__":
    print(page())
