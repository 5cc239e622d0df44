"""Sending from a thread that does not poll."""

from __future__ import annotations

import operator
import threading
import time
from ctypes import byref, c_int, c_uint64, c_void_p
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from ._deadline import TICK, Deadline
from ._errors import BackPressured, Closed
from ._interrupts import MAY_DROP_RESULTS, Lock, watched_tuple
from ._library import Data, as_bytes, as_ns, check, library, new_handle
from ._symbols import Key, as_key

if TYPE_CHECKING:
    from . import _native

_LONGEST_SLEEP = 0.02  # seconds, after which signal handlers and other threads get their turn


class Report(NamedTuple):
    """A sender's messages `first` to `last` were given up. `uncertain` ones may have been delivered."""

    first: int
    last: int
    uncertain: bool


class Sender:
    """A queue to one peer or topic, for any threads. It numbers its messages from 1, and may outlive the engine.

    They leave with the next turn of the engine, also after close(). A topic's message counts as acknowledged once it
    is in the topic log, and as handled once the journal, if there is one, has synced it. A submission counts as handled
    once it is committed.
    """

    def __init__(self, native: _native.Lane, outlet: c_void_p, queue_bytes: int, is_topic: bool = False) -> None:
        if not 0 < operator.index(queue_bytes) < 2**63:
            raise ValueError(f"queue_bytes must be a power of two from 4 KiB to 1 GiB, not {queue_bytes}")
        self._library, self._native = library(), native
        self._owner = threading.get_ident()
        self._users: set[int] = set()  # the first two threads
        self._lock = Lock()  # the library allows one thread at a time
        handle = new_handle("sender_close")
        open_it = self._library.bowline_publisher_open_sender if is_topic else self._library.bowline_peer_open_sender
        check(open_it(outlet, queue_bytes, byref(handle)))
        self._peer = None if is_topic else self._library.bowline_peer_name(outlet).decode()
        self._handle: c_void_p | None = handle
        self._report = c_uint64(), c_uint64(), c_int()  # the library writes it here, where an interrupt leaves it
        self._fetched: dict[Report, None] = {}  # reports that have left the library, until a caller has them

    def __enter__(self) -> Sender:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def send(self, data: Data, timeout: float | None = 0, *, key: Key | None = None) -> int:
        """Like Peer.send() or Publisher.send(). The engine's own thread never waits here, since only it can make room.

        If a topic has no room for a new `key`, the message is accepted, and take_report() names it later.
        """
        if key is not None and self._peer is not None:
            raise TypeError(f"a message with a key cannot be sent to peer {self._peer!r}, because only the messages of "
                            "a topic have keys: leave out `key`, or use Publisher.open_sender()")
        return self._queue(data, key, False, timeout)

    def retire_key(self, key: Key, last_message: Data, timeout: float | None = 0) -> int:
        """Like Publisher.retire_key(). Peers have no keys, so a sender to a peer raises TooManyKeys."""
        return self._queue(last_message, as_key(key), True, timeout)

    def _queue(self, data: Data, key: Key | None, retires_key: bool, timeout: float | None) -> int:
        try:
            return self._try_to_queue(data, key, retires_key, 0)
        except BackPressured:
            if timeout == 0 or threading.get_ident() == self._owner:
                raise
        payload, deadline = as_bytes(data), Deadline(timeout)
        while True:
            left = deadline.left()
            is_shared = len(self._users) > 1  # sleeping in the library would then lock the others out
            sleep_ns = 0 if is_shared else as_ns(min(left, _LONGEST_SLEEP))
            halfway_ns = sleep_ns and time.monotonic_ns() + sleep_ns // 2
            try:
                return self._try_to_queue(payload, key, retires_key, sleep_ns)
            except BackPressured:
                # The library returns early if no wait can help, because the sender is held until take_report().
                if not left or time.monotonic_ns() < halfway_ns:
                    raise
            if is_shared:
                time.sleep(min(left, TICK))

    def _try_to_queue(self, data: Data, key: Key | None, retires_key: bool, sleep_ns: int) -> int:
        with self._turn():
            handle = self._open()  # which keeps the sender alive
            return self._native.send_to_sender(handle.value or 0, data, key, retires_key, sleep_ns)

    def take_report(self) -> Report | None:
        """The next range that was given up, if there is one."""
        while report := self._oldest_report():
            result = watched_tuple(report, partial(self._fetched.setdefault, report)) if MAY_DROP_RESULTS else report
            try:
                del self._fetched[report]  # no call may follow, since a signal handler can raise after each
            except KeyError:  # another thread has taken it
                continue
            return result
        return None

    def acknowledged(self) -> int:
        """Like that of PeerStatus. It passes no report that has not been taken."""
        with self._turn():
            return int(self._library.bowline_sender_acknowledged(self._open()))

    def handled(self) -> int:
        """Like that of PeerStatus. It passes no report that has not been taken."""
        with self._turn():
            return int(self._library.bowline_sender_handled(self._open()))

    def close(self) -> None:
        self._handle = None  # the last call that uses it frees it

    def _oldest_report(self) -> Report | None:
        first, last, certainty = self._report
        with self._turn():
            if not first and not self._fetched:
                check(self._library.bowline_sender_take_report(self._open(), *map(byref, self._report)))
            if first:
                self._fetched[Report(first.value, last.value, bool(certainty.value))] = None
                first.value = 0
            return min(self._fetched, default=None)

    def _turn(self) -> Lock:
        if len(self._users) < 2:
            self._users.add(threading.get_ident())
        return self._lock

    def _open(self) -> c_void_p:
        handle = self._handle
        if handle is None:
            raise Closed("the sender is closed: open another with open_sender()")
        return handle
