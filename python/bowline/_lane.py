"""One thread's way to the library: that of the engine's owner, or of a group.

The library takes a batch for handled when the next one is collected. So while the program waits for something else,
such as room, the lane puts unread messages back and turns the engine without reading. It reads ahead of the program
only for a reply or a flush, which may lie behind those messages. Whatever it has read ahead, and the program then never
takes, is named in the log.

Only the library conflates, so a message that has been read ahead would grow stale in the inbox. While a subscription
conflates, the lane therefore reads ahead only what belongs to no topic.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Iterable
from ctypes import byref, c_int, c_size_t, c_void_p
from functools import partial
from operator import length_hint
from typing import TYPE_CHECKING

from ._deadline import TICK, clock
from ._errors import CLOSED_ADVICE, Closed, Error
from ._inbox import Found, Inbox, Parcel, has_no_events, has_topic_items, item_at, kinds_of
from ._library import BACK_PRESSURED, EXCLUDED, LATER_FRAGMENT, UNDELIVERED, as_ns, check, library
from ._log import warn

if TYPE_CHECKING:
    import logging

    from ._driver import Driver

LOOP_LIMIT = 1024  # items that a turn collects at most
_AHEAD_MOST = 64 << 20  # bytes
_OVERSIZE = 1 << 40  # bytes, more than any claim can have


class Lane:
    """Holds no Engine, Peer or Message, so that it outlives them and can end afterwards."""

    has_ended_text = "the engine has stopped"
    other_thread_text = "this engine belongs to another thread: use it on the one that started it"
    longest_sleep = math.inf

    def __init__(self, kind: str, names: dict[int, str]) -> None:
        """`kind` is what the library's functions call `handle`."""
        self.library = library()
        self.now = clock.now
        self.inbox = Inbox()
        self.names = names  # of the peers, by handle
        self.handle: c_void_p | None = None
        self.owner: int | None = None
        self.logger: logging.Logger | None = None
        self.driver: Driver | None = None
        self.claims: set[int] = set()  # peers into whose packets the program is writing
        self.flushes = 0  # that are waiting
        self.turned_at = self._backlog_read_at = 0.0
        self.holds_back = False  # messages have been put back, and the program has not asked for more since
        self.holds_topics = False  # the same, for the items of topics alone
        self.is_listing = False  # the program takes its items as lists, so nobody knows how far it has got
        self.is_before_main_wait = False  # in a step of a simulated world that has not yet waited for items
        self._unfinished: list[tuple[Parcel, int]] = []  # such lists and their lengths, confirmed before it came back
        self._confirmed: Found | None = None
        self._limit = LOOP_LIMIT
        self._has_warned = False
        self.count = byref(self.inbox.in_batch)
        self.collect, self.confirm, self._put_back, self._wait, self._descriptor, self.open_waker = (
            getattr(self.library, f"bowline_{kind}_{name}")
            for name in ("collect", "confirm", "put_back", "wait", "descriptor", "open_waker"))

    def enter(self) -> c_void_p:
        handle = self.handle
        if handle is None:
            raise Closed(self.has_ended_text + CLOSED_ADVICE)
        if threading.get_ident() != self.owner or self.claims:
            self.check_may_turn()
        return handle

    def check_may_turn(self) -> None:
        if self.handle is not None and threading.get_ident() != self.owner:
            raise Error(self.other_thread_text)
        if self.claims:
            raise Error("a claim is open, and this call would end it: leave its `with` first")

    def come_back(self) -> Found | None:
        """The program asks for more. Returns what it has yet to read; only if that is nothing may one collect."""
        inbox = self.inbox
        if threading.get_ident() != self.owner:
            self.check_may_turn()
        self.holds_back = self.holds_topics = False
        if self._unfinished:
            self._unfinished = []
        if inbox.parcels:
            inbox.drop_read()
        return inbox.oldest() if inbox.parcels or inbox.in_batch or inbox.fresh else None

    def is_in_list(self, found: Found) -> bool:
        """Whether the program may still be going through a list of that parcel's items."""
        cursor, parcel = found
        return (self.is_listing and cursor in self.inbox.parcels) or any(
            listed[0] is parcel[0] for listed, _ in self._unfinished)

    def reads_ahead(self) -> bool:
        return bool(self.inbox.calls.open or self.flushes)

    def conflates(self) -> bool:
        """Whether a subscription conflates by lag."""
        return False

    def turn(self, catches_up: bool = False) -> bool:
        """Keeps the engine going. Returns whether the descriptor will tell when the next turn is due."""
        handle, inbox = self.enter(), self.inbox
        inbox.oldest()
        self._leave_lists()
        is_behind = self.holds_back or self.holds_topics or inbox.has_unread_messages()
        self.holds_back = (is_behind and not (catches_up or self.reads_ahead())) or self._is_full()
        self.holds_topics = is_behind and not self.holds_back and self.conflates()
        if not self.holds_back:
            self._limit = min(2 * self._limit, LOOP_LIMIT)
            if self.holds_topics and inbox.newest and has_topic_items(inbox.newest[1]):
                self.put_back()
        elif inbox.newest:
            had = len(inbox.newest[1][2])
            if rest := self.put_back():
                self._limit = max(had - rest, 1)  # the rest was copied in vain
        self._confirmed = inbox.newest
        collect = self.library.bowline_engine_collect_unicast if self.holds_topics else self.collect
        check(collect(handle, inbox.batch, c_size_t(0 if self.holds_back else self._limit), self.count))
        inbox.oldest()
        self.turned_at = self.now()
        return not (self.holds_back or self.holds_topics)

    def heed_stop(self) -> None:
        """For a lane that must end before the engine can. It is called at least every `longest_sleep` of a wait."""

    def read_backlog(self) -> None:
        """Before a request: an old PEER_DOWN that has arrived since the last turn would end it."""
        inbox, now = self.inbox, self.now()
        if inbox.calls.open and now - self._backlog_read_at < TICK:
            return  # a burst of requests shares one look, and so leaves in few packets
        self._backlog_read_at = now
        self.catch_up()
        # A turn that has neither reached its limit nor met an event has left nothing behind.
        while newest := self._read_more():
            packed = newest[1][0]
            if len(kinds_of(packed)) < self._limit and has_no_events(packed):
                break

    def catch_up(self) -> None:
        """Before a request: an old PEER_DOWN among what has been put back would end it."""
        while self.holds_back:
            while self._read_more():
                pass
            if self._is_full():
                break

    def pause(self, timeout: float) -> None:
        """For a caller who waits for something else than items: sleeps until a turn is due, and makes it."""
        if self.holds_back or self.holds_topics:
            time.sleep(min(timeout, TICK))
        else:
            self.sleep(timeout)
        self.turn()
        if driver := self.driver:
            driver.wake_soon()

    def sleep(self, timeout: float) -> bool:
        ready, timeout = c_int(), min(timeout, self.longest_sleep)
        check(self._wait(self.enter(), -1 if timeout == math.inf else as_ns(timeout), byref(ready)))
        return bool(ready.value)

    def put_back(self) -> int:
        return self.inbox.put_back(partial(self._put_back, self.handle))

    def probe_hold(self, peer: int) -> int:
        """BACK_PRESSURED if the library holds the peer's sends, EXCLUDED if it may do so, and otherwise 0.

        For a claim, the library looks at the hold, then at the size, and only then at the room.
        """
        handle = self.handle  # which keeps the peer alive
        status: int = self.library.bowline_peer_try_claim(peer, _OVERSIZE, byref(c_void_p())) if handle else 0
        return status if status in (BACK_PRESSURED, EXCLUDED) else 0

    def descriptor(self) -> int:
        descriptor = c_int()
        check(self._descriptor(self.enter(), byref(descriptor)))
        return descriptor.value

    def drive(self) -> Driver:
        """Has the running event loop turn the engine."""
        driver = self.driver
        if driver is None or not driver.is_current():
            from ._driver import Driver  # asyncio takes long to import
            descriptor = self.descriptor()
            self.end_driver()
            driver = self.driver = Driver(self, descriptor)
            driver.watch()
        return driver

    def end_driver(self) -> None:
        driver, self.driver = self.driver, None
        if driver is not None:
            driver.close()

    def name_of(self, peer: int) -> str:
        if peer not in self.names:
            self.names[peer] = self.library.bowline_peer_name(peer).decode()
        return self.names[peer]

    def warn_of_lists(self, is_finished: bool, with_last: bool = False) -> None:
        """At the end. `with_last`: the last list is about to be confirmed too."""
        if with_last:
            self._leave_lists()
        lists, self._unfinished = self._unfinished, []
        if not is_finished and sum(length for _, length in lists) > 1:
            self._warn_of("the program may not have finished its last list",
                          [(parcel, parcel[2][:length]) for parcel, length in lists])

    def warn_of_unread(self, are_all_confirmed: bool) -> None:
        """At an end that hands out nothing more."""
        inbox = self.inbox
        skipped = None if are_all_confirmed or inbox.newest is self._confirmed else inbox.newest
        self._warn_of("the program has ended without reading all that it was given", [
            (parcel, parcel[2][len(parcel[2]) - length_hint(cursor):]) for cursor, parcel in inbox.unread()
            if skipped is None or cursor is not skipped[0]])

    def _read_more(self) -> Found | None:
        """Returns what one more turn has collected."""
        self.turn(catches_up=True)
        newest = self.inbox.newest
        return None if self.holds_back or newest is self._confirmed else newest

    def _warn_of(self, what: str, parts: Iterable[tuple[Parcel, list[int]]]) -> None:
        spans: dict[tuple[int, bool, str], tuple[int, int]] = {}
        for parcel, positions in parts:
            for peer, first, last, _, kind, _, _ in map(partial(item_at, parcel), positions):
                if kind < 0 or kind == UNDELIVERED:
                    last = first if kind < 0 else last
                    stream = peer, kind < 0, f"of {self.inbox.topics[kind]!r} " if kind < LATER_FRAGMENT else ""
                    low, high = spans.get(stream, (first, last))
                    spans[stream] = min(low, first), max(high, last)
        for (peer, is_message, of_topic), (first, last) in spans.items():
            name = self.name_of(peer)
            warn(self.logger,
                 f"{what}: messages {first} to {last} {of_topic}from {name!r}, which count as handled" if is_message
                 else f"{what}: reports that messages between {first} and {last} for {name!r} may not have arrived")

    def _leave_lists(self) -> None:
        if self.is_listing:
            for cursor, parcel in self.inbox.parcels.copy().items():
                if not (length := len(parcel[2]) - length_hint(cursor)):
                    break
                self._unfinished.append(((*parcel[:2], parcel[2].copy(), parcel[3]), length))
            self.is_listing = False
        self.inbox.drop_read()

    def _is_full(self) -> bool:
        is_full = self.inbox.weight >= _AHEAD_MOST
        if is_full and not self._has_warned:
            self._has_warned = True
            warn(self.logger, f"{_AHEAD_MOST >> 20} MiB of items are unread, and replies wait behind them: loop over "
                 "the engine, in a task that does not wait for replies")
        return is_full
