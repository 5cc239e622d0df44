"""What the tests that bound a count have in common.

counts.json has the instructions that each test has counted in the release build of g++ 16, under the test's name in
meson.build. A bound is such a count plus the margin. record_counts.py renews the table.
"""

import json
import math
import os
import pathlib
import subprocess

TABLE = pathlib.Path(__file__).with_name("counts.json")
RECORDED = json.loads(TABLE.read_text())
MARGIN_PERCENT = 4  # for the C library's choice of memcpy, and the timing of the engines' other threads

# The bounds on counts are those of one build: see meson.build. Ratios are bounded in every release build.
BOUNDS_COUNTS = "BOWLINE_ONLY_RATIOS" not in os.environ


def valgrinds_at_once():
    return int(subprocess.check_output([pathlib.Path(__file__).resolve().parents[2] / "tools/tasks/jobs.sh", "1500"]))


def judge(line, is_met):
    """Prints the line and returns `is_met`. The summary of a test run quotes a line that begins with FAILED."""
    print(line if is_met else f"FAILED: {line}")
    return is_met


def bound_of(test, name):
    return math.ceil(RECORDED[test][name] * (100 + MARGIN_PERCENT) / 100)


def save_counts(test, counts):
    """Appends a line of JSON to the file $BOWLINE_COUNTS, if that is set. Tests that run at once may share the file."""
    if BOUNDS_COUNTS and (path := os.environ.get("BOWLINE_COUNTS")):
        with open(path, "a") as file:
            file.write(json.dumps({test: counts}) + "\n")


def judge_counts(test, counts, names=None):
    """Saves all counts, and judges the test's rows of the table, or those in `names`. A row without a count fails."""
    save_counts(test, counts)
    is_met = True
    for name in names or RECORDED[test]:
        count = counts.get(name, 0)
        line = f"{name}: {count:.1f} instructions"
        if BOUNDS_COUNTS:
            bound = bound_of(test, name)
            is_met &= judge(f"{line}, at most {bound}", 0 < count <= bound)
        else:
            is_met &= judge(line, count > 0)
    return is_met
