"""What the tests that bound a count have in common."""

import os
import pathlib
import subprocess

# The bounds on counts are those of one build: see meson.build. Ratios are bounded in every release build.
BOUNDS_COUNTS = "BOWLINE_ONLY_RATIOS" not in os.environ


def valgrinds_at_once():
    return int(subprocess.check_output([pathlib.Path(__file__).resolve().parents[2] / "tools/tasks/jobs.sh", "1500"]))


def judge(line, is_met):
    """Prints the line and returns `is_met`. The summary of a test run quotes a line that begins with FAILED."""
    print(line if is_met else f"FAILED: {line}")
    return is_met
