"""Timeouts that span several sleeps."""

import math
import threading
import time
from collections.abc import Callable

TICK = 0.001  # seconds between turns when the descriptor cannot tell that one is due


class _Clock(threading.local):
    """Gives seconds. A simulated world replaces `now` on its thread. The library's clock would take longer to call."""

    def __init__(self) -> None:
        self.now: Callable[[], float] = time.monotonic


clock = _Clock()


class Deadline:
    def __init__(self, timeout: float | None) -> None:
        """In seconds; None means never."""
        self._end = math.inf if timeout is None else clock.now() + timeout

    def left(self) -> float:
        left = self._end - clock.now()
        return 0.0 if left < 1e-9 else left  # the library cannot wait for less
