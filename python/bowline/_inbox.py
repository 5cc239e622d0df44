"""Keeps what the library has handed over until the program has it.

A signal handler may run between any two bytecodes, and then raise, poll or stop. So each step that moves items is one
bytecode, in which iterators that are written in C do all the work, and everything between the steps may be done twice.
"""

from __future__ import annotations

import copy
import ctypes
from collections import OrderedDict
from collections.abc import Callable, Iterator
from ctypes import byref, c_size_t, c_void_p
from itertools import chain, compress, islice, repeat, tee
from operator import attrgetter, itemgetter, length_hint, mul, neg, not_
from typing import Any

from ._calls import HEADER_BYTES, REPLY_MARK, Calls
from ._library import (BATCH_ITEM, DETAIL_BYTES, DETAIL_WORDS, INITIAL_VALUE, LATER_FRAGMENT, MESSAGE, PEER_DOWN,
                       TOPIC_STARTED, UNDELIVERED, BatchContent, bytes_at, check, library, new_handle)

# Runs over a parcel's positions. Drawing one marks that item as read.
Cursor = Iterator[int]
# Items, their payloads, the positions of those that are for the program, and the items' details, if any has them.
# Nothing in it refers to a Peer, which would keep the engine from ending.
Parcel = tuple[bytes, bytes, list[int], bytes]
Found = tuple[Cursor, Parcel]

_map: Callable[..., Iterator[Any]] = map  # mypy cannot follow generic functions through it

_KIND_AT = 28  # in an item, of the low byte of its kind
UNKEYED, KEYED = 0xfc, 0xfb  # that byte for a topic's message
_NOTICES = bytes([0, 1, 4, 8, 9, 21])  # peer up and down, view changed, subscriber joined and left, topic closed
_ITEM_WEIGHT = 256  # bytes that an item is taken to cost beside its payload


def has_only_messages(packed: bytes) -> bool:
    return not packed[_KIND_AT::BATCH_ITEM.size].strip(b"\xff")


def kinds_of(packed: bytes) -> bytes:
    """The low byte of each."""
    return packed[_KIND_AT::BATCH_ITEM.size]


def has_no_events(packed: bytes) -> bool:
    return not packed[_KIND_AT::BATCH_ITEM.size].strip(b"\xff\xfe\xfd\xfc\xfb")


def has_only_notices(packed: bytes) -> bool:
    """Whether all are events for which it makes no difference when they count as handled."""
    return not packed[_KIND_AT::BATCH_ITEM.size].strip(_NOTICES)


def may_hold(parcel: Parcel, mark: bytes) -> bool:
    """Whether it is worth looking for messages that begin so. With long ones, that is quicker than a search."""
    return len(parcel[1]) > 8 * len(parcel[0]) or mark in parcel[1]


def item_at(parcel: Parcel, position: int) -> tuple[Any, ...]:
    return BATCH_ITEM.unpack_from(parcel[0], position * BATCH_ITEM.size)


def has_topic_items(parcel: Parcel) -> bool:
    """They come last."""
    return bool(parcel[0]) and not LATER_FRAGMENT <= item_at(parcel, -1)[4] < TOPIC_STARTED


def is_initial_value(parcel: Parcel, position: int) -> bool:
    return bool(parcel[3] and memoryview(parcel[3]).cast("Q")[DETAIL_WORDS * position + 2] & INITIAL_VALUE)


def _weight_of(parcel: Parcel) -> int:
    return len(parcel[1]) + len(parcel[0]) // BATCH_ITEM.size * _ITEM_WEIGHT


class Topics(dict[int, str]):
    """Their names, by the `down` of an event or the `kind` of a message. Submitters' names are among them."""

    def __init__(self, batch: c_void_p) -> None:
        self._batch = batch

    def __missing__(self, code: int) -> str:
        if len(self) >= 1 << 17:  # more than can be alive
            self.clear()
        return self.setdefault(code, library().bowline_batch_topic(self._batch, max(code, -code >> 8)).decode())


class Inbox:
    def __init__(self) -> None:
        self.batch = new_handle("batch_destroy")
        check(library().bowline_batch_create(byref(self.batch)))
        self.topics = Topics(self.batch)
        self.in_batch = c_size_t()  # not 0 while the batch may hold something
        self.fresh: dict[Cursor, Parcel] = {}  # until they are sorted
        self.parcels: OrderedDict[Cursor, Parcel] = OrderedDict()  # until the program has read them and come back
        self.newest: Found | None = None  # the only one that the library may not have confirmed
        self.weight = 0  # of the parcels, in bytes
        self.calls = Calls()
        self.reported: dict[int, int] = {}  # by peer, the highest number in an UNDELIVERED
        self.probe_hold: Callable[[int], int] | None = None  # the lane's, with on_undelivered="hold"
        self.holds: dict[int, tuple[Found, int]] = {}  # by peer, where the last report of a hold is, in any lane
        self.starts: dict[tuple[int, int], list[tuple[int, int]]] = {}  # by peer and topic: each epoch and first number
        self._with_messages: set[Cursor] = set()
        self._with_events: set[Cursor] = set()
        self._arrivals = self._parcels_from_batch(with_details=False)

    def enable_details(self) -> None:
        """From now on, parcels have the times of their messages, and say which are initial values."""
        self._arrivals = self._parcels_from_batch(with_details=True)
        check(library().bowline_batch_enable_details(self.batch))

    def _parcels_from_batch(self, with_details: bool) -> Iterator[Found]:
        """Each step takes the batch, copies it, and notes that it is empty."""
        content = BatchContent(ctypes.sizeof(BatchContent))
        counts = map(attrgetter("count"), repeat(content))
        items, payloads, details = (c_void_p.from_buffer(content, field.offset)
                                    for field in (BatchContent.items, BatchContent.payloads, BatchContent.details))
        length = c_size_t.from_buffer(content, BatchContent.length.offset)
        detail_bytes = map(c_size_t, map(mul, map(attrgetter("detail_count"), repeat(content)), repeat(DETAIL_BYTES)))

        taken = map(library().bowline_batch_take, repeat(self.batch), repeat(byref(content)))
        positions, for_cursors = tee(_map(list, map(range, counts)))
        copies = zip(map(bytes_at, repeat(items), map(c_size_t, map(mul, counts, repeat(BATCH_ITEM.size)))),
                     map(bytes_at, repeat(payloads), repeat(length)), positions,
                     map(bytes_at, repeat(details), detail_bytes) if with_details else repeat(b""))
        noted = map(setattr, repeat(self.in_batch), repeat("value"), repeat(0))
        return map(itemgetter(1, 2), zip(taken, _map(list.__iter__, for_cursors), copies, noted))

    def oldest(self) -> Found | None:
        """The first parcel that has unread items."""
        if self.in_batch:
            self.fresh.update(islice(self._arrivals, 1))
        if self.fresh:
            for found in [*self.fresh.items()]:
                self._sort(found)
                if len(self.parcels) == 1 and length_hint(found[0]):  # the usual case
                    return found
        if not self.parcels:
            return None
        # chain() puts off iter(), so that nothing changes the parcels between that and next().
        return next(compress(chain(self.parcels.items()), map(length_hint, chain(self.parcels))), None)

    def drop_read(self) -> None:
        while self.parcels and (front := next(chain(self.parcels), None)) and not length_hint(front):
            self._drop(front)

    def has_unread_messages(self) -> bool:
        return any(map(length_hint, chain(self._with_messages)))

    def has_unread_events(self) -> bool:
        return any(map(length_hint, chain(self._with_events)))

    def put_back(self, function: Callable[[int], int]) -> int:
        """Gives the newest parcel's unread items back to the library, if `function` takes them. Returns how many."""
        self.oldest()
        if self.newest is None:
            return 0
        cursor, (_, _, positions, _) = self.newest
        unread = length_hint(cursor)
        first_unread = _map(positions.__getitem__, _map(neg, filter(None, map(length_hint, [cursor]))))
        if not [*map(positions.__imul__, map(not_, filter(None, map(function, first_unread))))]:
            return 0
        self._drop(cursor)
        return unread

    def count(self) -> int:
        """Of the items that the program has not come back from, read or not."""
        return sum(len(positions) for _, _, positions, _ in [*chain(self.parcels.values())])

    def unread(self) -> list[Found]:
        """All parcels, if any of them has unread items."""
        return [*chain(self.parcels.items())] if self.oldest() else []

    def unread_items(self) -> Iterator[tuple[int, int, int]]:
        """The peer, the first number and the kind of each."""
        for cursor, parcel in self.unread():
            for position in copy.copy(cursor):
                peer, first, _, _, kind, _, _ = item_at(parcel, position)
                yield peer, first, kind

    def forget(self) -> None:
        """Also ends the loops that are drawing items."""
        self.in_batch.value = 0
        for _, _, positions, _ in [*self.fresh.values(), *self.parcels.values()]:
            positions.clear()
        self.fresh.clear()
        self.parcels.clear()

    def _drop(self, cursor: Cursor) -> None:
        self._with_messages.discard(cursor)
        self._with_events.discard(cursor)
        if parcel := self.parcels.pop(cursor, None):
            self.weight = self.weight - _weight_of(parcel) if self.parcels else 0

    def _sort(self, found: Found) -> None:
        cursor, parcel = self.newest = found
        if has_no_events(parcel[0]) and not (self.calls.is_used and may_hold(parcel, REPLY_MARK)):
            self._with_messages.add(cursor)
        else:
            parcel[2][:] = self._pass_to_calls(cursor, parcel)
        if parcel[2]:
            self.parcels[cursor] = parcel
            self.weight += _weight_of(parcel)
        else:
            self._drop(cursor)
        self.fresh.pop(cursor, None)

    def _pass_to_calls(self, cursor: Cursor, parcel: Parcel) -> list[int]:
        """Returns the positions of all but the replies."""
        packed, payloads, _, _ = parcel
        calls, positions, end = self.calls, [], 0
        for position, (peer, first, last, length, kind, certainty, down) in enumerate(BATCH_ITEM.iter_unpack(packed)):
            at, end = end, end + length
            if kind == MESSAGE and calls.is_used and calls.on_message(
                    peer, payloads[at:min(at + HEADER_BYTES, end)], lambda: payloads[at + HEADER_BYTES:end]):
                continue
            positions.append(position)
            (self._with_messages if kind < 0 else self._with_events).add(cursor)
            if kind == UNDELIVERED:
                self.reported[peer] = max(last, self.reported.get(peer, 0))
                if self.probe_hold and self.probe_hold(peer):  # a withdrawn or expired message begins no hold
                    self.holds[peer] = (cursor, parcel), position
                calls.on_undelivered(peer, first, last, bool(certainty))
            elif kind == PEER_DOWN:
                calls.fail("the peer is down", peer)
            elif kind == TOPIC_STARTED:
                starts = self.starts.setdefault((peer, down), [])
                if starts[-1:] != [(last, first)]:  # an event that was put back comes again
                    starts.append((last, first))
        return positions
