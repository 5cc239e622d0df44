"""The switch for bounds on time in tests that are written in Python."""

import contextlib
import os


def checks_timing():
    """Whether to assert bounds on wall-clock time and CPU, which hold only for a release build that runs alone."""
    return os.environ.get("BOWLINE_TIMING") == "1"


def let_idle_nodes_sleep_longer():
    """Raises the timer slack, which child processes inherit, as e2e/helpers/lib.sh does.

    Idle nodes then use less CPU time.
    """
    if not checks_timing():
        with contextlib.suppress(OSError), open("/proc/self/timerslack_ns", "w") as slack:
            slack.write("500000")
