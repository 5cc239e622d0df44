"""The ways in which a program takes items from an engine or a group: as lists, or one by one."""

from __future__ import annotations

import math
import operator
from collections.abc import Iterator
from ctypes import byref
from itertools import chain

from ._deadline import Deadline
from ._errors import Closed
from ._holding_peer import HoldingPeer
from ._items import Event, Item, Message
from ._lane import Lane
from ._library import check, new_handle
from ._loop import Loop
from ._outlet import Shared
from ._peer import Peer
from ._waker import WakeFlag, Waker


def _check_limit(limit: int) -> None:
    if operator.index(limit) < 1:
        raise ValueError(f"limit must be at least 1, not {limit}")


class Peers(dict[int, Peer]):
    """By handle."""

    def __init__(self, shared: Shared) -> None:
        self._shared = shared

    def __missing__(self, handle: int) -> Peer:
        kind = HoldingPeer if self._shared.node.inbox.probe_hold else Peer
        return self.setdefault(handle, kind(self._shared, handle, self._shared.node.name_of(handle)))


class Receiver(Loop):
    def __init__(self, lane: Lane, peers: Peers) -> None:
        super().__init__(lane, peers)
        self._peers = peers
        self._woken = WakeFlag()

    def poll(self, timeout: float | None = 0, limit: int = 256) -> list[Message | Event]:
        """Moves packets, and returns up to `limit` messages and events in order.

        Sleeps for up to `timeout` seconds until there is one; None means for ever. If a signal handler raises, the next
        poll() or stop() returns what this one had. The messages count as handled at the next poll(), wait() or stop().
        """
        if self._native.fill_list(limit) if timeout == 0 else self._fill_list_within(timeout, limit):
            # One bytecode takes the items, and Python runs no signal handler between that and the caller.
            return self._reader[limit]
        return []

    def _fill_list_within(self, timeout: float | None, limit: int) -> bool:
        if self._lane.is_before_main_wait:  # the world waits, between two steps
            _check_limit(limit)
            self.wait(timeout)
            return self._native.fill_list(limit)
        deadline = Deadline(timeout)
        while not self._native.fill_list(limit):
            if not (left := deadline.left()) or self._woken.take() or self._lane.is_asked_to_stop():
                return False
            self._wait(left)
        return True

    async def poll_async(self, timeout: float | None = None, limit: int = 256) -> list[Message | Event]:
        """Like poll(), while other tasks run. If it is cancelled, it has taken nothing."""
        _check_limit(limit)
        if await self._await_items(Deadline(timeout), self._woken):
            self._native.is_listing = True
            return self._reader[limit]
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
        if self._come_back():
            return True
        self._native.confirm()
        return self._lane.sleep_for_items(math.inf if timeout is None else timeout)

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
        self._lane.begin_loop()
        # No bytecode runs between drawing an item and the loop's variable, so no signal handler can come in between.
        return chain.from_iterable(iter(self._next_slice, None))
