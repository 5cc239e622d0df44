"""An engine in a simulated world, where the first wait of a step only says when the next step is due."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from contextlib import suppress
from ctypes import c_void_p
from typing import TYPE_CHECKING

from ._deadline import TICK
from ._engine import Engine
from ._errors import Closed
from ._items import Event, Item, Message
from ._library import check
from ._node import Node

if TYPE_CHECKING:
    import logging


class SimulatedNode(Node):
    """Only its world ends it, and that also keeps its log."""

    def __init__(self) -> None:
        super().__init__()
        self.is_before_main_wait = False  # in a step that has not yet waited for items
        self._has_waited = False  # in this step, for anything
        self._engine = c_void_p()

    def start(self, config: c_void_p, user: object, logger: logging.Logger | None) -> None:
        self._start_engine(config)
        self._engine = self.enter()

    def step(self, program: Callable[[], object]) -> None:
        self.is_before_main_wait, self._has_waited = True, False
        try:
            program()
        finally:
            self.is_before_main_wait = False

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


class SimulatedEngine(Engine):
    """Where the first poll or loop of a step would sleep, it returns."""

    _node_type = SimulatedNode
    _node: SimulatedNode

    def poll(self, timeout: float | None = 0, limit: int = 256) -> list[Message | Event]:
        if timeout != 0 and self._node.is_before_main_wait:
            self.wait(timeout)
            timeout = 0
        return super().poll(timeout, limit)

    def _next_slice(self) -> Iterator[Item] | None:
        if not self._node.is_before_main_wait:
            return super()._next_slice()
        with suppress(Closed):
            if found := self._next_parcel(True)[0]:
                return self._slice_of(found)
            self._node.sleep(math.inf)
        return None
