"""Timeouts that span several sleeps."""

import math
import time

TICK = 0.001  # seconds between turns when the descriptor cannot tell that one is due


class Deadline:
    def __init__(self, timeout: float | None) -> None:
        """In seconds; None means never."""
        self._end = math.inf if timeout is None else time.monotonic() + timeout

    def left(self) -> float:
        return max(self._end - time.monotonic(), 0.0)
