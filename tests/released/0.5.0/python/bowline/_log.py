"""Passes an engine's log on to `logging`."""

from __future__ import annotations

import sys
import threading
from ctypes import byref, c_char_p, c_int, c_void_p
from typing import TYPE_CHECKING

from ._library import check, library, new_handle

if TYPE_CHECKING:
    import logging

_LEVELS = (40, 30, 20, 10)  # of `logging`, by bowline_log_level
_PATIENCE = 5.0  # seconds. A stop in a signal handler may have interrupted a call that holds a lock of `logging`


def default_logger() -> logging.Logger | None:
    """None if the program has not set up `logging`: the library then writes to standard error."""
    if "logging" not in sys.modules:
        return None
    logger: logging.Logger = sys.modules["logging"].getLogger("bowline")
    return logger if logger.hasHandlers() else None


def warn(logger: logging.Logger | None, text: str) -> None:
    import logging  # it takes as long to import as this package
    (logger or logging.getLogger("bowline")).warning("%s", text)


class LogForwarder:
    """A thread of its own calls the handlers, so a slow one holds up neither the engine nor the program."""

    def __init__(self, logger: logging.Logger) -> None:
        self._logger = logger
        self._queue = new_handle("log_queue_destroy")
        check(library().bowline_log_queue_create(byref(self._queue)))
        self._thread = threading.Thread(target=self._forward, name="bowline-log", daemon=True)

    def attach(self, config: c_void_p) -> None:
        check(library().bowline_config_set_log_queue(config, self._queue))

    def start(self) -> None:
        self._thread.start()

    def finish(self) -> None:
        """Returns when all lines have been logged."""
        library().bowline_log_queue_close(self._queue)
        if self._thread.is_alive():
            self._thread.join(_PATIENCE)

    def _forward(self) -> None:
        level, line = c_int(), c_char_p()
        while library().bowline_log_queue_take(self._queue, byref(level), byref(line)) == 0:
            try:
                self._logger.log(_LEVELS[level.value], "%s", (line.value or b"").decode(errors="replace"))
            except Exception as failure:  # of a handler or a filter. The next line may fare better
                sys.excepthook(type(failure), failure, failure.__traceback__)
