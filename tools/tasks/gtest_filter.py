"""usage: gtest_filter.py PROGRAM ARGUMENTS…

Fails if a pattern of the --gtest_filter among the arguments has no effect, as happens when a test is renamed."""

import fnmatch
import os
import subprocess
import sys


def matching(patterns: list[str], names: list[str]) -> list[str]:
    return [name for pattern in patterns for name in fnmatch.filter(names, pattern.replace("[", "[[]"))]


def idle_patterns(text: str, names: list[str]) -> list[str]:
    """The negative patterns that match no test, and the positive ones that match none which the negative ones leave."""
    positive, negative = ([pattern for pattern in part.split(":") if pattern] for part in text.partition("-")[::2])
    left = list(set(names) - set(matching(negative, names)))
    return ([pattern for pattern in positive or ["*"] if not matching([pattern], left)]
            + [pattern for pattern in negative if not matching([pattern], names)])


def tests_of(program: str) -> list[str]:
    variables = {name: value for name, value in os.environ.items() if not name.startswith("GTEST_")}
    names, suite = [], ""
    for line in subprocess.check_output([program, "--gtest_list_tests"], env=variables, text=True,
                                        errors="replace").splitlines():
        if line.startswith("  "):
            names.append(suite + line.split()[0])
        else:
            suite = line.partition(" ")[0]
    return [name for name in names if "DISABLED_" not in name]


def main(program: str, *arguments: str) -> int:
    text = [word.partition("=")[2] for word in arguments if word.startswith("--gtest_filter=")][-1]
    if idle := idle_patterns(text, tests_of(program)):
        print(f"FAILED: these patterns of the filter select no test: {' '.join(idle)}", file=sys.stderr)
    return 1 if idle else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
