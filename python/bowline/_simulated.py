"""An engine in a simulated world, where the first wait of a step only says when the next step is due."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import ExitStack
from ctypes import c_void_p
from typing import TYPE_CHECKING

from ._deadline import TICK
from ._library import check
from ._node import Node

if TYPE_CHECKING:
    import logging


class SimulatedNode(Node):
    """Only its world ends it, and that also keeps its log."""

    def __init__(self, on_start: Callable[[SimulatedNode], None]) -> None:
        super().__init__()
        self._on_start = on_start
        self._has_waited = False  # in this step, for anything
        self._engine = c_void_p()

    def start(self, config: c_void_p, user: object, logger: logging.Logger | None) -> None:
        self._start_engine(config)
        self._engine = self.enter()
        self._on_start(self)

    def begin_step(self) -> None:
        self.is_before_main_wait, self._has_waited = True, False

    def sleep(self, timeout: float) -> bool:
        if not self.is_before_main_wait:
            return super().sleep(timeout)
        self._set_next_step(timeout)
        self.is_before_main_wait = False
        return True

    def pause(self, timeout: float) -> None:
        if self.is_before_main_wait:
            self._set_next_step(TICK)  # the timeout of a request or a send says nothing about the next step
        super().sleep(timeout)
        self.turn()

    def destroy(self) -> None:
        """Frees the engine now, although a traceback or an open claim may still refer to its handles."""
        handles = [self._engine, *self._peers.values()]
        self.claims.clear()
        try:
            self.end(is_finished=True)
        finally:
            self.handle = None
            check(self.library.bowline_engine_destroy(self._engine))
            for handle in handles:
                handle.value = None

    def _set_next_step(self, timeout: float) -> None:
        if not self._has_waited:
            self._has_waited = True
            super().sleep(timeout)


class Process:
    """The engines that one program of a world has started."""

    def __init__(self) -> None:
        self.nodes: list[SimulatedNode] = []

    def run(self, program: Callable[[], object]) -> None:
        """An engine that starts during this call belongs to this process."""
        outer, _current.process = _current.process, self  # other programs run while one waits
        try:
            program()
        finally:
            _current.process = outer

    def step(self, program: Callable[[], object]) -> None:
        for node in self.nodes:
            node.begin_step()
        try:
            program()
        finally:
            for node in self.nodes:
                node.is_before_main_wait = False

    def end(self) -> None:
        """Frees all engines, the newest first, even if one raises."""
        nodes, self.nodes = self.nodes, []
        with ExitStack() as stack:
            for node in nodes:
                stack.callback(node.destroy)


class _Current(threading.local):
    process: Process | None = None


_current = _Current()


def new_node() -> Node:
    """A simulated node if the caller is a program of a world."""
    return SimulatedNode(_current.process.nodes.append) if _current.process else Node()
