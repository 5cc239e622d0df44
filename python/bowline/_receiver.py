"""The ways in which a program takes items from an engine or a group: as lists, or one by one."""

from __future__ import annotations

import math
import operator
import sys
from collections.abc import AsyncIterator, Callable, Iterator
from ctypes import byref, c_size_t
from itertools import chain, islice, repeat, takewhile
from typing import TYPE_CHECKING, Any

from ._calls import REQUEST_MARK
from ._deadline import Deadline
from ._errors import Closed
from ._holding_peer import HoldingPeer
from ._inbox import Cursor, Found, Parcel, has_only_notices, may_hold
from ._interrupts import MAY_DROP_RESULTS, PendingList, watched_list
from ._items import Event, Item, Message, Request, unpack
from ._lane import LOOP_LIMIT, Lane
from ._library import check, new_handle
from ._outlet import Shared
from ._peer import Peer
from ._waker import WakeFlag, Waker

if TYPE_CHECKING:
    from ._driver import Driver

_SLICE = 0.005  # seconds for which a loop gets items before other tasks get a turn
_OVERDUE = 0.025  # seconds after which the engine gets one, although the rest must then be copied again
_RUNS = (1, 2, 4, 8, *[16] * (LOOP_LIMIT // 16))
_SECOND = operator.itemgetter(1)


def _as_limit(limit: int) -> c_size_t:
    if operator.index(limit) < 1:
        raise ValueError(f"limit must be at least 1, not {limit}")
    return c_size_t(min(limit, sys.maxsize))


_USUAL_LIMIT = _as_limit(256)


class Peers(dict[int, Peer]):
    """By handle."""

    def __init__(self, shared: Shared) -> None:
        self._shared = shared

    def __missing__(self, handle: int) -> Peer:
        kind = HoldingPeer if self._shared.node.inbox.probe_hold else Peer
        return self.setdefault(handle, kind(self._shared, handle, self._shared.node.name_of(handle)))


class Receiver:
    def __init__(self, lane: Lane, peers: Peers) -> None:
        self._lane, self._peers = lane, peers
        self._slice: Iterator[Item] = iter(())
        self._unpacked: tuple[Cursor | None, list[Any]] = None, []
        self._woken = WakeFlag()

    def poll(self, timeout: float | None = 0, limit: int = 256) -> list[Message | Event]:
        """Moves packets, and returns up to `limit` messages and events in order.

        Sleeps for up to `timeout` seconds until there is one; None means for ever. If a signal handler raises, the next
        poll() or stop() returns what this one had. The messages count as handled at the next poll(), wait() or stop().
        """
        at_most = _USUAL_LIMIT if limit == 256 else _as_limit(limit)
        deadline = None if timeout == 0 else Deadline(timeout)
        lane = self._lane
        inbox = lane.inbox
        if deadline is not None and lane.is_before_main_wait:  # the world waits, between two steps
            self.wait(timeout)
            deadline = None
        while True:
            found = lane.come_back()
            lane.is_listing = True
            if not found:
                # This also confirms what was collected before.
                if status := lane.collect(lane.enter(), inbox.batch, at_most, lane.count):
                    check(status)
                found = inbox.oldest() if inbox.in_batch else None
                if found and has_only_notices(found[1][0]):
                    check(lane.confirm(lane.enter()))  # so that sends can do a poll's work if no poll follows
                if driver := lane.driver:
                    driver.wake_soon()
            if found:
                if MAY_DROP_RESULTS:
                    return self._watched_list([found], at_most.value).result
                # One bytecode takes the items, and Python runs no signal handler between that and the caller.
                return [*islice(self._items_of(*found), at_most.value)]
            if deadline is None or not (left := deadline.left()) or self._woken.take() or self._is_asked_to_stop():
                return []
            self._wait(left)

    async def poll_async(self, timeout: float | None = None, limit: int = 256) -> list[Message | Event]:
        """Like poll(), while other tasks run. If it is cancelled, it has taken nothing."""
        at_most = _as_limit(limit).value
        if found := await self._await_parcel(Deadline(timeout), is_wakeable=True):
            self._lane.is_listing = True
            return [*islice(self._items_of(*found), at_most)]
        return []

    def wait(self, timeout: float | None = None) -> bool:
        """Sleeps until poll() has work, which includes room after BackPressured. False on a timeout or a signal."""
        is_ready = self._wait(0 if self._woken.is_set else timeout)
        return self._woken.take() or is_ready

    def open_waker(self) -> Waker:
        """For other threads and signal handlers, to end a wait or to ask for a stop."""
        handle = new_handle("waker_close")
        check(self._lane.open_waker(self._lane.enter(), byref(handle)))
        return Waker(handle, self._woken)

    def _wait(self, timeout: float | None) -> bool:
        lane = self._lane
        if lane.come_back():
            return True
        check(lane.confirm(lane.enter()))
        return lane.sleep(math.inf if timeout is None else timeout)

    def fileno(self) -> int:
        """A descriptor for select and asyncio that is readable when poll() has work. Do not read or close it.

        After a stop it is -1, like that of a closed socket.
        """
        try:
            return self._lane.descriptor()
        except Closed:
            return -1

    def __iter__(self) -> Iterator[Item]:
        """Gives item after item, until stop() or a request to stop. What a loop has not taken stays for the next."""
        self._begin_loop()
        # No bytecode runs between drawing an item and the loop's variable, so no signal handler can come in between.
        return chain.from_iterable(iter(self._next_slice, None))

    def __aiter__(self) -> AsyncIterator[Item]:
        """The same, while other tasks run. Several of them may share the items."""
        self._begin_loop()
        return self

    async def __anext__(self) -> Item:
        while True:
            for item in self._slice:
                return item
            try:
                found = await self._await_parcel(Deadline(None))
            except Closed:
                found = None
            if not found:
                raise StopAsyncIteration
            self._slice = self._slice_of(found)

    def _begin_loop(self) -> None:
        self._lane.check_may_turn()

    def _is_asked_to_stop(self) -> bool:
        return False

    def _next_slice(self) -> Iterator[Item] | None:
        try:
            while True:
                found, is_last = self._next_parcel(True)
                if found or is_last:
                    return self._slice_of(found) if found else None
                ends_step = self._lane.is_before_main_wait
                self._lane.sleep(math.inf)
                if ends_step:
                    return None
        except Closed:
            return None

    async def _await_parcel(self, deadline: Deadline, is_wakeable: bool = False) -> Found | None:
        lane = self._lane
        if lane.handle is None and (found := lane.come_back()):  # left by a stop() that was interrupted
            return found
        has_waited = False
        while True:
            driver = lane.drive()
            found, is_last = self._next_parcel(not has_waited)
            if (found and has_waited) or is_last or (has_waited and not deadline.left()):
                return found
            if is_wakeable and not found and self._woken.take():
                return None
            await driver.await_items(deadline.left())
            has_waited = True

    def _next_parcel(self, may_turn: bool) -> tuple[Found | None, bool]:
        """Also returns whether nothing more is to be collected."""
        lane = self._lane
        found = lane.come_back()
        lane.is_listing = False
        if lane.handle is None:
            return found, True
        if self._is_asked_to_stop():
            lane.put_back()
            return lane.come_back(), True
        driver = lane.driver
        turner: Driver | Lane = driver if driver and driver.is_running() else lane
        if found and may_turn and lane.now() - lane.turned_at > _OVERDUE:  # the peers must hear from this node
            turner.turn()
            found = lane.come_back()
        if not found and (may_turn or driver is not None and not driver.is_watching):
            turner.turn()
            found = lane.come_back()
        return found, lane.handle is None  # a group closes when it comes back to a stop

    def _slice_of(self, found: Found) -> Iterator[Item]:
        cursor, parcel = found
        known, items = self._unpacked
        if known is not cursor:
            items = unpack(parcel, self._peers, self._lane.inbox.topics)
            if may_hold(parcel, REQUEST_MARK):
                items = [Request.of(item) or item for item in items]
            self._unpacked = cursor, items
        in_time = takewhile((self._lane.now() + _SLICE).__gt__, iter(self._lane.now, None))
        # The clock is read between runs of items. The first comes whatever the time is.
        runs = chain([1], map(_SECOND, zip(in_time, _RUNS[:len(items) - 1])))
        run_of: Callable[[Cursor, int], Cursor] = islice
        positions: Cursor = chain.from_iterable(map(run_of, repeat(cursor), runs))
        return map(items.__getitem__, positions)

    def _items_of(self, cursor: Cursor, parcel: Parcel) -> Iterator[Message | Event]:
        """Drawing an item from the result marks it as read."""
        return map(unpack(parcel, self._peers, self._lane.inbox.topics).__getitem__, cursor)

    def _watched_list(self, parcels: list[Found], limit: int | None = None) -> PendingList:
        """The unread items of `parcels`. They become unread again if an interrupt keeps the list from the program."""
        cursors = [cursor for cursor, _ in parcels]
        before: list[int] = []  # how many items of each parcel were unread
        after: list[int] = []

        def unread() -> Iterator[int]:
            return map(operator.length_hint, cursors)

        def note(counts: list[int]) -> Iterator[Any]:
            return filter(None, map(counts.append, unread()))  # gives nothing, and counts when its turn comes

        def undo() -> None:
            if [*unread()] == after:  # otherwise the signal handler has taken later items
                for (cursor, (_, _, positions, _)), count in zip(parcels, before):
                    cursor.__setstate__(len(positions) - count)  # type: ignore[attr-defined]

        # A cursor cannot go back once it has been drawn past its end.
        run_of: Callable[[Iterator[Any], int], Iterator[Any]] = islice
        items = chain.from_iterable(map(run_of, [self._items_of(*found) for found in parcels], unread()))
        return watched_list(chain(note(before), islice(items, limit), note(after)), 2, undo)

    def _all_unread(self) -> Iterator[Message | Event]:
        return chain.from_iterable([self._items_of(*found) for found in self._lane.inbox.unread()])
