"""Turns an engine or a group from asyncio's event loop, and wakes the tasks that wait for it."""

from __future__ import annotations

import asyncio
import math
from collections import OrderedDict
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, Protocol, TypeVar

from ._deadline import TICK, Deadline
from ._errors import CLOSED_ADVICE, BackPressured, Closed, Held

if TYPE_CHECKING:
    from . import _native

T = TypeVar("T")


class DrivenLane(Protocol):
    """What a Driver needs of the Lane that owns it."""

    native: _native.Lane
    claims: set[int]
    has_ended_text: str
    longest_sleep: float

    def turn(self, catches_up: bool = False) -> bool: ...
    def reads_ahead(self) -> bool: ...
    def heed_stop(self) -> None: ...
    def name_of(self, peer: int) -> str: ...


class Sleeper:
    """Nothing is ever handed over through it, so a task that is cancelled as it wakes loses nothing."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._future: asyncio.Future[None] | None = None
        self._is_woken = False

    def wake(self) -> None:
        self._is_woken = True
        if self._future is not None and not self._future.done() and not self._loop.is_closed():
            try:
                self._future.set_result(None)
            except asyncio.InvalidStateError:  # a signal handler has woken it since the check
                pass

    async def sleep(self, timeout: float) -> None:
        self._future = self._loop.create_future()
        if self._is_woken:  # by a signal handler, after the task had decided to sleep
            self.wake()
        timer = None if timeout == math.inf else self._loop.call_later(timeout, self.wake)
        try:
            await self._future
        finally:
            self._is_woken = False
            if timer is not None:
                timer.cancel()


class Driver:
    """Watches the descriptor. While messages are left unread that is always readable, so a timer takes its place."""

    def __init__(self, lane: DrivenLane, descriptor: int) -> None:
        self._lane, self._descriptor = lane, descriptor
        self._loop = asyncio.get_running_loop()
        self.is_watching = self._is_closed = self._is_wake_due = False
        self._timer: asyncio.TimerHandle | None = None
        self._readers: set[Sleeper] = set()  # tasks that are about to take items
        self._onlookers: set[Sleeper] = set()  # tasks that wait for what a turn may bring
        self._lines: dict[int, OrderedDict[Sleeper, None]] = {}  # by peer, the tasks that wait for room
        if lane.longest_sleep != math.inf:
            self._loop.call_later(lane.longest_sleep, self._look_for_stop)

    def is_current(self) -> bool:
        return self._loop is asyncio.get_running_loop()

    def is_running(self) -> bool:
        return self._loop.is_running()

    def sleeper(self) -> Sleeper:
        return Sleeper(self._loop)

    def close(self) -> None:
        self._is_closed = True
        self._stop_watching()
        self._stop_timer()
        self.wake_soon()

    def turn(self) -> None:
        is_watchable = False
        try:
            is_watchable = not self._lane.claims and self._lane.turn()
        finally:
            if is_watchable:
                self.watch()
            else:
                self._tick()
            self.wake()

    def watch(self) -> None:
        if not self.is_watching and not self._is_closed:
            self._stop_timer()
            try:
                self._loop.add_reader(self._descriptor, self._on_readable)
                self.is_watching = True
            except OSError:
                if self._lane.native.handle is not None:
                    raise
            if self._lane.native.handle is None:  # a signal handler has stopped the engine meanwhile
                self.close()

    def wake(self) -> None:
        for sleeper in *self._readers, *self._onlookers:
            sleeper.wake()
        for line in self._lines.values():
            next(iter(line)).wake()

    def wake_soon(self) -> None:
        """wake() for calls that a signal handler may make: the event loop may be asleep, or a task about to sleep."""
        if not self._is_wake_due and not self._loop.is_closed():
            self._loop.call_soon_threadsafe(self._on_wake_due)
            self._is_wake_due = True

    async def await_items(self, timeout: float, queue: int) -> None:
        """Returns after the next turn. With items unread in `queue` it only lets the other tasks run."""
        reader = self.sleeper()
        self._readers.add(reader)
        try:
            if self._lane.native.has_unread(queue):
                await asyncio.sleep(0)
            else:
                await reader.sleep(timeout)
        finally:
            self._readers.discard(reader)

    async def await_turn(self, timeout: float) -> None:
        """Returns after the next turn, for a task that takes no items."""
        onlooker = self.sleeper()
        self._onlookers.add(onlooker)
        try:
            await onlooker.sleep(timeout)
        finally:
            self._onlookers.discard(onlooker)

    async def with_room(self, peer: int, send: Callable[[], T], deadline: Deadline) -> T:
        """Calls `send` until it does not raise BackPressured. Tasks get room in the order in which they came."""
        sleeper, line = self.sleeper(), self._lines.setdefault(peer, OrderedDict())
        line[sleeper] = None
        try:
            while True:
                if next(iter(line)) is sleeper:
                    try:
                        return send()
                    except Held:
                        raise
                    except BackPressured:
                        pass
                    if self._is_closed:
                        raise Closed(self._lane.has_ended_text + CLOSED_ADVICE)
                if not (left := deadline.left()):
                    raise BackPressured(f"there was no room for {self._lane.name_of(peer)!r} before the timeout: "
                                        "send again later, or give a longer one")
                await sleeper.sleep(left)
        finally:
            del line[sleeper]
            if line:
                next(iter(line)).wake()
            else:
                del self._lines[peer]

    def has_line(self, peer: int) -> bool:
        return peer in self._lines

    def _on_wake_due(self) -> None:
        self._is_wake_due = False
        self.wake()

    def _turn_unless_stopped(self) -> None:
        with suppress(Closed):  # by a signal handler
            self.turn()

    def _on_readable(self) -> None:
        if self._lane.reads_ahead() or not self._lane.native.has_unread_messages:
            self._turn_unless_stopped()
        elif self._readers:
            self.wake()
        else:  # a task awaits something in the middle of a batch. Most likely it is back before the timer
            self._tick()

    def _look_for_stop(self) -> None:
        if not self._is_closed:
            self._loop.call_later(self._lane.longest_sleep, self._look_for_stop)
            if self._readers:  # they close it themselves, and get what it has left
                self.wake()
            else:
                self._lane.heed_stop()

    def _tick(self) -> None:
        self._stop_watching()
        if self._timer is None and not self._is_closed:
            self._timer = self._loop.call_later(TICK, self._on_timer)

    def _on_timer(self) -> None:
        self._timer = None
        self._turn_unless_stopped()

    def _stop_watching(self) -> None:
        if self.is_watching:
            self.is_watching = False
            self._loop.remove_reader(self._descriptor)

    def _stop_timer(self) -> None:
        if timer := self._timer:
            timer.cancel()
            self._timer = None
