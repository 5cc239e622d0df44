"""An engine and its peers."""

from __future__ import annotations

import array
import ctypes
import enum
import math
import operator
import os
import sys
import time
from collections.abc import Collection, Iterable, Iterator, Mapping
from ctypes import byref, c_size_t, c_uint64
from itertools import chain, islice
from typing import Any, NamedTuple

from ._errors import Closed
from ._inbox import Cursor, Parcel
from ._keys import Value, make_config
from ._library import BATCH_ITEM, PEER_STATUS, c_string, check, new_handle
from ._node import Node
from ._source import Sources


class EventKind(enum.Enum):
    PEER_UP = 0
    PEER_DOWN = 1
    UNDELIVERED = 2
    GAP = 3
    VIEW_CHANGED = 4
    UNKNOWN = -1  # from a library that is newer than this package

    @classmethod
    def _missing_(cls, value: object) -> EventKind:
        return cls.UNKNOWN


class Down(enum.Enum):
    NONE = 0
    STOPPED = 1
    SILENT = 2
    RESTARTED = 3
    GAVE_UP = 4
    EXCLUDED = 5


class Message(NamedTuple):
    peer: Peer
    number: int
    data: bytes


class Event(NamedTuple):
    """`first` to `last` are the messages of UNDELIVERED and GAP. `uncertain` ones may have been delivered."""

    peer: Peer
    kind: EventKind
    first: int
    last: int
    uncertain: bool
    down: Down


class _StatusFields(NamedTuple):
    up: bool
    sent: int
    acknowledged: int
    delivered: int
    queued_packets: int
    in_flight_packets: int
    packets_sent: int
    retransmits: int
    acks_received: int
    srtt_ns: int


class PeerStatus(_StatusFields):
    """As of the last poll. `sent`, `acknowledged`, `handled` and `delivered` are message numbers; 0 means none yet.

    `handled` is no element of the tuple, whose length programs rely on.
    """

    _handled = 0

    @property
    def handled(self) -> int:
        """Every message up to this one was handed to the peer's application, or has been reported to this one."""
        return self._handled

    def __repr__(self) -> str:
        return f"{super().__repr__()[:-1]}, handled={self._handled})"

    def _replace(self, **fields: Any) -> PeerStatus:
        changed = super()._replace(**fields)
        changed._handled = self._handled
        return changed


def _as_bytes(data: bytes | bytearray | memoryview) -> bytes:
    return data if isinstance(data, bytes) else memoryview(data).tobytes()


def _as_ns(seconds: float) -> int:
    return int(min(max(seconds, 0), 1e9) * 1e9)


def _as_limit(limit: int) -> c_size_t:
    if operator.index(limit) < 1:
        raise ValueError(f"limit must be at least 1, not {limit}")
    return c_size_t(min(limit, sys.maxsize))


_USUAL_LIMIT = _as_limit(256)


class _Shared:
    """What an Engine and its peers have in common. Only they refer to it, and the engine ends when it goes."""

    def __init__(self) -> None:
        self.node = Node()
        self.sources = Sources()


class Peer:
    """Another node. Engine.peer() and every message and event give the same object for it."""

    def __init__(self, shared: _Shared, handle: int, name: str) -> None:
        self._shared = shared
        self._node = shared.node
        self._handle = handle
        self.name = name

    def __repr__(self) -> str:
        return f"Peer({self.name!r})"

    def send(self, data: bytes | bytearray | memoryview) -> int:
        """Returns the message's number, or raises BackPressured, Excluded, TooLarge or Closed. Never blocks."""
        node, payload, number = self._node, data if isinstance(data, bytes) else _as_bytes(data), c_uint64()
        if status := node.library.bowline_peer_send(
                node.enter_peer(self._handle), payload, len(payload), byref(number)):
            check(status)
        return number.value

    def send_many(self, messages: Iterable[bytes | bytearray | memoryview]) -> range:
        """Sends messages until one is refused, and returns their numbers. Raises as send() if the first is refused.

        What is not sent stays in an iterator. The one message that was drawn from it and refused goes first when that
        iterator is passed again.
        """
        if not isinstance(messages, (list, tuple)) and (
                isinstance(messages, Iterator) or not isinstance(messages, Collection)):
            return self._shared.sources.send(self._node.enter_peer(self._handle), messages)
        payloads = list(map(_as_bytes, messages))
        lengths, accepted, last = array.array("Q", map(len, payloads)), c_size_t(), c_uint64()
        status = self._node.library.bowline_peer_send_batch(
            self._node.enter_peer(self._handle), b"".join(payloads), *lengths.buffer_info(), byref(accepted),
            byref(last))
        if accepted.value == 0:
            check(status)
        return range(last.value + 1 - accepted.value, last.value + 1)

    def withdraw(self, number: int) -> bool:
        """True if that message has not left, and never will. UNDELIVERED follows, and from then on this is False."""
        handle, withdrawn = self._node.enter_peer(self._handle), ctypes.c_int()
        if 0 < operator.index(number) < 2**64:  # ctypes would wrap any other into the number of another message
            check(self._node.library.bowline_peer_withdraw(handle, operator.index(number), byref(withdrawn)))
        return bool(withdrawn.value)

    def status(self) -> PeerStatus:
        filled = (c_size_t * (PEER_STATUS.size // 8))(PEER_STATUS.size)
        check(self._node.library.bowline_peer_get_status(self._node.enter_peer(self._handle), filled))
        _, up, sent, acknowledged, delivered, *numbers, handled = PEER_STATUS.unpack(bytes(filled))
        if self._node.inbox.oldest():  # the library counts what an interrupted poll() has yet to return
            for peer, first, kind in self._node.inbox.unread_items():
                if peer == self._handle and kind < 0:
                    delivered = min(delivered, first - 1)
                elif peer == self._handle and kind == EventKind.UNDELIVERED.value:
                    acknowledged, handled = min(acknowledged, first - 1), min(handled, first - 1)
        status = PeerStatus._make((bool(up), sent, acknowledged, delivered, *numbers))
        status._handled = handled
        return status


class Engine:
    """A running node. Only the thread that made it may use it and its peers.

    It ends with stop() or `with`, with its thread, or with the last reference to it or to one of its peers.
    """

    def __init__(self, file: str | os.PathLike[str] | None = None, /, *, peers: Mapping[str, str] | None = None,
                 public_keys: Mapping[str, str | None] | None = None, **keys: Value) -> None:
        """`keys` are configuration keys, and win over the TOML `file`. None leaves a key as it is.

        `peers` maps names to addresses, and `public_keys` maps names to what `bowline key show` prints.
        """
        config = make_config(file, peers, public_keys, keys)
        self._shared = _Shared()
        self._node = node = self._shared.node
        self._handler = ctypes.c_void_p(node.library.bowline_batch_handler(node.inbox.batch))
        self._count = byref(node.inbox.in_batch)
        self._heeds_stop = False
        self._peers: dict[int, Peer] = {}
        try:
            node.start(config, self._shared)
        except BaseException:
            node.end()  # the traceback refers to this object, and the program may start again while it has that
            raise

    def __enter__(self) -> Engine:
        return self

    def __exit__(self, *exception: object) -> None:
        self._node.end(is_finished=not any(exception[:1]))

    def peer(self, name: str) -> Peer:
        handle, engine = c_size_t(), self._node.enter()
        check(self._node.library.bowline_engine_peer(engine, c_string(name), byref(handle)))
        return self._peer_at(handle.value)

    def poll(self, timeout: float | None = 0, limit: int = 256) -> list[Message | Event]:
        """Moves packets, and returns up to `limit` messages and events in order.

        Sleeps for up to `timeout` seconds until there is one; None means for ever. If a signal handler raises, the next
        poll() or stop() returns what this one had. The messages count as handled at the next poll(), wait() or stop().
        """
        at_most = _USUAL_LIMIT if limit == 256 else _as_limit(limit)
        end = None if timeout == 0 else time.monotonic() + (math.inf if timeout is None else timeout)
        node = self._node
        inbox = node.inbox
        while True:
            if not ((inbox.parcels or inbox.in_batch) and (found := node.come_back())):
                # This also confirms what was collected before.
                if status := node.library.bowline_engine_collect(node.enter(), inbox.batch, at_most, self._count):
                    check(status)
                found = inbox.oldest() if inbox.in_batch else None
            if found:
                # One bytecode takes the items, and Python runs no signal handler between that and the caller.
                return [*islice(self._items_of(*found), at_most.value)]
            left = 0 if end is None else end - time.monotonic()
            if left <= 0 or (self._heeds_stop and self.stop_requested()):
                return []
            self.wait(left)

    def wait(self, timeout: float | None = None) -> bool:
        """Sleeps until poll() has work, which includes room after BackPressured. False on a timeout or a signal."""
        node, ready, timeout_ns = self._node, ctypes.c_int(), -1 if timeout is None else _as_ns(timeout)
        if node.come_back():
            return True
        check(node.library.bowline_engine_confirm(node.enter()))
        check(node.library.bowline_engine_wait(node.enter(), timeout_ns, byref(ready)))
        return bool(ready.value)

    def fileno(self) -> int:
        """A descriptor for select and asyncio that is readable when poll() has work. Do not read or close it.

        After a stop it is -1, like that of a closed socket.
        """
        descriptor = ctypes.c_int()
        try:
            check(self._node.library.bowline_engine_descriptor(self._node.enter(), byref(descriptor)))
        except Closed:
            return -1
        return descriptor.value

    def stop_requested(self) -> bool:
        """Whether an operator has said `bowline ctl stop`, which is refused until this has been called once."""
        self._heeds_stop = True
        return bool(self._node.library.bowline_engine_stop_requested(self._node.enter()))

    def install_view(self, names: Iterable[str]) -> None:
        """With views="external": sets the members. VIEW_CHANGED follows."""
        encoded = list(map(c_string, names))
        pointers = (ctypes.c_char_p * len(encoded))(*encoded)
        check(self._node.library.bowline_engine_install_view(self._node.enter(), pointers, len(encoded)))

    def counters(self) -> dict[str, int]:
        lib, counters = self._node.library, new_handle("counters_free")
        check(lib.bowline_engine_counters(self._node.enter(), byref(counters)))
        return {lib.bowline_counters_name(counters, i).decode(): lib.bowline_counters_value(counters, i)
                for i in range(lib.bowline_counters_count(counters))}

    def stop(self, linger: float = 1.0) -> list[Message | Event]:
        """Waits up to `linger` seconds for acks, and ends. Returns what is unread, and what is UNDELIVERED.

        If a signal handler raises, the next stop() returns them.
        """
        node = self._node
        node.stop(self._handler, _as_ns(linger))
        return [*chain.from_iterable([self._items_of(*found) for found in node.inbox.unread()])]

    def _peer_at(self, handle: int) -> Peer:
        return self._peers.get(handle) or self._peers.setdefault(
            handle, Peer(self._shared, handle, self._node.name_of(handle)))

    def _items_of(self, cursor: Cursor, parcel: Parcel) -> Iterator[Message | Event]:
        """Drawing an item from the result marks it as read."""
        packed, payloads = parcel
        items: list[Message | Event] = []
        at = 0
        for handle, first, last, length, kind, certainty, down in BATCH_ITEM.iter_unpack(packed):
            peer = self._peers.get(handle) or self._peer_at(handle)
            if kind < 0:
                items.append(tuple.__new__(Message, (peer, first, payloads[at:at + length])))
                at += length
            else:
                items.append(Event(peer, EventKind(kind), first, last, bool(certainty), Down(down)))
        return map(items.__getitem__, cursor)
