"""One thread's way to the library: that of the engine's owner, or of a group.

The library takes a batch for handled when the next one is collected. So while the program waits for something else,
such as room, the lane puts unread messages back and turns the engine without reading. It reads ahead of the program
only for a reply, a flush or another task's loop, whose items may lie behind those messages. Whatever it has read ahead,
and the program then never takes, is named in the log.

A message that has been read ahead grows stale in the inbox. While a subscription conflates, the lane therefore reads
ahead only what belongs to no topic. The exception is for a loop that waits beside the loop of a subscription: it may
need any topic, so the inbox is then conflated too.
"""

from __future__ import annotations

import math
import threading
import time
import weakref
from collections.abc import Callable, Iterable, Mapping
from ctypes import addressof, byref, c_int, c_void_p
from operator import attrgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from . import _symbols
from ._deadline import TICK, clock
from ._errors import CLOSED_ADVICE, Closed, Error
from ._extension import extension
from ._inbox import Inbox, Note
from ._library import BACK_PRESSURED, EXCLUDED, MESSAGE, UNDELIVERED, as_ns, check, library
from ._log import warn
from ._symbols import Key

if TYPE_CHECKING:
    import logging

    from . import _native
    from ._driver import Driver

LOOP_LIMIT = 1024  # items that a turn collects at most
_AHEAD_MOST = 64 << 20  # bytes
_OVERSIZE = 1 << 40  # bytes, more than any claim can have


class Links(NamedTuple):
    """What the extension module uses of the package."""

    library: int  # from dlopen()
    notes: dict[int, Note]
    is_group: bool
    lane: Callable[[], Lane]
    claims: set[int]
    groups: Mapping[int, Lane]
    check: Callable[[int], None] = check
    as_key: Callable[[Key], int] = _symbols.as_key
    address_of: Callable[[c_void_p], int] = addressof


def _finder_of(lane: Lane) -> Callable[[], Lane]:
    """It keeps no lane alive. The collector clears its reference before it runs finalizers, which may still call."""
    reference, text = weakref.ref(lane), lane.has_ended_text + CLOSED_ADVICE

    def find() -> Lane:
        if (found := reference()) is None:
            raise Closed(text)
        return found

    return find


def _of_native(name: str) -> Any:
    return property(attrgetter("native." + name), lambda lane, value: setattr(lane.native, name, value))


class Lane:
    """Holds no Engine, Peer or Message, so that it outlives them and can end afterwards."""

    has_ended_text = "the engine has stopped"
    other_thread_text = "this engine belongs to another thread: use it on the one that started it"
    longest_sleep = math.inf
    handle: c_void_p | None = _of_native("handle")
    owner: int = _of_native("owner")

    def __init__(self, kind: str, names: dict[int, str], groups: Mapping[int, Lane]) -> None:
        """`kind` is what the library's functions call `handle`. `groups` has the peers that belong to other lanes."""
        self.library = library()
        self.now = clock.now
        self.inbox = Inbox()
        self.names = names  # of the peers, by handle
        self.logger: logging.Logger | None = None
        self.driver: Driver | None = None
        self.claims: set[int] = set()  # peers into whose packets the program is writing
        self.flushes = 0  # that are waiting
        self.waiting: dict[object, int] = {}  # the queue of each loop that waits for items
        self.turned_at = self._backlog_read_at = 0.0
        self.is_before_main_wait = False  # in a step of a simulated world that has not yet waited for items
        self._confirmed = 0  # the newest batch before the last turn
        self._limit = LOOP_LIMIT
        self._has_warned = False
        self._descriptor, self.open_waker = (
            getattr(self.library, f"bowline_{kind}_{name}") for name in ("descriptor", "open_waker"))
        self.native: _native.Lane = extension().Lane(Links(
            self.library._handle, self.inbox.notes, kind == "group", _finder_of(self), self.claims, groups))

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

    def read_notes(self) -> None:
        self.inbox.read_notes(self.native)

    def wake_tasks(self) -> None:
        if driver := self.driver:
            driver.wake_soon()

    def begin_loop(self) -> None:
        self.check_may_turn()

    def is_asked_to_stop(self) -> bool:
        return False

    def reads_ahead(self) -> bool:
        return bool(self.inbox.calls.open or self.flushes) or self.has_idle_loop()

    def has_idle_loop(self) -> bool:
        """Whether a loop waits for items, which may lie behind those of another queue."""
        return self.native.is_split and not all(map(self.native.has_unread, [*self.waiting.values()]))

    def conflates(self) -> bool:
        """Whether a subscription conflates by lag."""
        return False

    def conflate_unread(self) -> None:
        """Does that for the messages that were read ahead, if they have waited for long enough."""

    def make_room(self) -> bool:
        """Returns whether more may be read ahead."""
        if self.native.is_split:
            self.conflate_unread()
        return not self._is_full()

    def turn(self, catches_up: bool = False) -> bool:
        """Keeps the engine going. Returns whether the descriptor will tell when the next turn is due."""
        self.enter()
        native = self.native
        native.settle()
        self._leave_list()
        is_behind = native.holds_back or native.holds_topics or native.has_unread_messages
        native.holds_back = (is_behind and not (catches_up or self.reads_ahead())) or not self.make_room()
        native.holds_topics = is_behind and not native.holds_back and self.conflates() and not self.has_idle_loop()
        if not native.holds_back:
            self._limit = min(2 * self._limit, LOOP_LIMIT)
            if native.holds_topics and native.newest_has_topic_items:
                native.put_back()
        elif rest := native.put_back():
            self._limit = max(native.newest_count - rest, 1)  # the rest was copied in vain
        self._confirmed = native.newest
        native.collect(0 if native.holds_back else self._limit, not native.holds_topics)
        self.turned_at = self.now()
        return not (native.holds_back or native.holds_topics)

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
        while self._read_more():
            if self.native.newest_count < self._limit and not self.native.newest_has_events:
                break

    def catch_up(self) -> None:
        """Before a request: an old PEER_DOWN among what has been put back would end it."""
        while self.native.holds_back:
            while self._read_more():
                pass
            if self._is_full():
                break

    def pause(self, timeout: float) -> None:
        """For a caller who waits for something else than items: sleeps until a turn is due, and makes it."""
        if self.native.holds_back or self.native.holds_topics:
            time.sleep(min(timeout, TICK))
        else:
            self.sleep(timeout)
        self.turn()
        self.wake_tasks()

    def sleep(self, timeout: float) -> bool:
        timeout = min(timeout, self.longest_sleep)
        return self.native.wait(-1 if timeout == math.inf else as_ns(timeout))

    def sleep_for_items(self, timeout: float) -> bool:
        if self.native.is_split and not self.make_room():  # work waits, so no sleep would last
            time.sleep(min(max(timeout, 0), TICK))
        return self.sleep(timeout)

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
            self.native.is_driven = True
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
            self._leave_list()
        items = self.native.take_unfinished()
        if not is_finished and len(items) > 1:
            self._warn_of("the program may not have finished its last list", items)

    def warn_of_unread(self, are_all_confirmed: bool) -> None:
        """At an end that hands out nothing more."""
        newest = self.native.newest
        end = math.inf if are_all_confirmed or newest == self._confirmed else newest
        self._warn_of("the program has ended without reading all that it was given",
                      [item for item in self.native.describe_unread() if item[0] < end])

    def unread_peers(self) -> set[int]:
        return {item[1] for item in self.native.describe_unread()}

    def _read_more(self) -> bool:
        """Returns whether one more turn has collected something."""
        self.turn(catches_up=True)
        return not self.native.holds_back and self.native.newest != self._confirmed

    def _warn_of(self, what: str, items: Iterable[_native._Description]) -> None:
        spans: dict[tuple[int, bool, str], tuple[int, int]] = {}
        for _, peer, kind, first, last, topic, _, _ in items:
            if kind in (MESSAGE, UNDELIVERED):
                stream = peer, kind == MESSAGE, f"of {topic!r} " if topic else ""
                low, high = spans.get(stream, (first, last))
                spans[stream] = min(low, first), max(high, last)
        for (peer, is_message, of_topic), (first, last) in spans.items():
            name = self.name_of(peer)
            warn(self.logger,
                 f"{what}: messages {first} to {last} {of_topic}from {name!r}, which count as handled" if is_message
                 else f"{what}: reports that messages between {first} and {last} for {name!r} may not have arrived")

    def _leave_list(self) -> None:
        if self.native.is_listing:
            self.native.leave_list()
            self.native.is_listing = False

    def _is_full(self) -> bool:
        is_full = self.native.weight >= _AHEAD_MOST
        if is_full and not self._has_warned:
            self._has_warned = True
            warn(self.logger, f"{_AHEAD_MOST >> 20} MiB of items are unread, and " + (
                "all others wait behind them: loop over the engine, and cancel the subscriptions that no task reads"
                if self.native.is_split else
                "replies wait behind them: loop over the engine, in a task that does not wait for replies"))
        return is_full
