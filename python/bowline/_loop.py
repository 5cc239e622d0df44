"""Hands out the items of one queue one by one, and turns the engine when that queue is empty."""

from __future__ import annotations

import math
from collections.abc import AsyncIterator, Iterator, Mapping
from functools import partial
from itertools import compress
from typing import TYPE_CHECKING

from . import _items
from ._deadline import Deadline
from ._errors import Closed
from ._extension import extension
from ._interrupts import MAY_DROP_RESULTS, Finalized
from ._items import Item
from ._lane import Lane
from ._peer import Peer
from ._waker import WakeFlag

if TYPE_CHECKING:
    from . import _native
    from ._driver import Driver

_SLICE = 0.005  # seconds for which a loop gets items before other tasks get a turn
_OVERDUE = 0.025  # seconds after which the engine gets one, although the rest must then be copied again


class Loop:
    def __init__(self, lane: Lane, peers: Mapping[int, Peer]) -> None:
        self._lane, self._native = lane, lane.native
        self._reader: _native.Reader = extension().Reader(lane.native, peers, lane.now, _items, MAY_DROP_RESULTS)

    def __aiter__(self) -> AsyncIterator[Item]:
        """Gives item after item while other tasks run. Several tasks may share the items."""
        self._lane.begin_loop()
        return self

    async def __anext__(self) -> Item:
        item: Item
        while True:
            for item in self._reader:
                return item
            try:
                has_items = await self._await_items(Deadline(None))
            except Closed:
                has_items = False
            if not has_items:
                raise StopAsyncIteration
            self._reader.begin_slice(_SLICE)

    def _next_slice(self) -> Iterator[Item] | None:
        lane = self._lane
        try:
            lane.waiting[self._reader] = self._reader.queue
            while True:
                has_items, is_last = self._look(True)
                if has_items or is_last:
                    return self._reader.begin_slice(_SLICE) if has_items else None
                ends_step = lane.is_before_main_wait
                lane.sleep_for_items(math.inf)
                if ends_step:
                    return None
        except Closed:
            return None
        finally:
            lane.waiting.pop(self._reader, None)

    async def _await_items(self, deadline: Deadline, woken: WakeFlag | None = None) -> bool:
        lane = self._lane
        if lane.handle is None and self._come_back():  # left by a stop() that was interrupted
            return True
        has_waited = False
        try:
            lane.waiting[deadline] = self._reader.queue
            while True:
                driver = lane.drive()
                has_items, is_last = self._look(not has_waited)
                if (has_items and has_waited) or is_last or (has_waited and not deadline.left()):
                    return has_items
                if woken and not has_items and woken.take():
                    return False
                await driver.await_items(deadline.left(), self._reader.queue)
                has_waited = True
        finally:
            lane.waiting.pop(deadline, None)

    def _come_back(self) -> bool:
        """The program asks for more. Returns whether there is something that it has yet to read."""
        self._native.come_back()
        return self._native.has_unread(self._reader.queue)

    def _look(self, may_turn: bool) -> tuple[bool, bool]:
        """Returns whether there are items, and whether nothing more is to be collected."""
        lane, native = self._lane, self._native
        has_items = self._come_back()
        native.is_listing = False
        if has_items and native.is_split:
            lane.conflate_unread()
        if native.handle is None or not native.has_queue(self._reader.queue):
            return has_items, True
        if lane.is_asked_to_stop():
            native.put_back()
            return self._come_back(), True
        driver = lane.driver
        turner: Driver | Lane = driver if driver and driver.is_running() else lane
        if has_items and may_turn and lane.now() - lane.turned_at > _OVERDUE:  # the peers must hear from this node
            turner.turn()
            has_items = self._come_back()
        # Tasks with queues of their own leave that to the timer, or their turns would wake each other for ever.
        if not has_items and (may_turn or (driver is not None and not driver.is_watching and not native.is_split)):
            turner.turn()
            has_items = self._come_back()
        return has_items, native.handle is None  # a group closes when it comes back to a stop


class SubscriptionLoop(Loop, Finalized):
    """Has a queue of its own, until close() or its last reference."""

    def __init__(self, lane: Lane, peers: Mapping[int, Peer], pattern: str) -> None:
        super().__init__(lane, peers)
        self._reader.open_queue(pattern)
        self.queue = self._reader.queue
        # The engine's loop gets what is unread then, and may be asleep. Bytecode runs only if there is something.
        self.finalizer = partial(any, map(Lane.wake_tasks, compress([lane], map(lane.native.has_unread, [self.queue]))))

    def close(self, other_patterns: list[str]) -> None:
        """What is unread is dropped, unless one of the patterns matches it."""
        self._reader.close_queue(other_patterns)
        self._lane.wake_tasks()
