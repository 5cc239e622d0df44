"""Keeps what the library has handed over until the program has it.

A signal handler may run between any two bytecodes, and then raise, poll or stop. So each step that moves items is one
bytecode, in which iterators that are written in C do all the work, and everything between the steps may be done twice.
"""

from __future__ import annotations

import copy
import ctypes
from collections.abc import Iterator
from ctypes import byref, c_size_t, c_void_p
from itertools import islice, repeat
from operator import attrgetter, itemgetter, length_hint, mul

from ._library import BATCH_ITEM, BatchContent, bytes_at, check, library, new_handle

# The positions of a parcel's unread items. Drawing one marks that item as read.
Cursor = Iterator[int]
# Items and their payloads. Nothing in it refers to a Peer, which would keep the engine from ending.
Parcel = tuple[bytes, bytes]


class Inbox:
    def __init__(self) -> None:
        lib, content = library(), BatchContent(ctypes.sizeof(BatchContent))
        self.batch = new_handle("batch_destroy")
        check(lib.bowline_batch_create(byref(self.batch)))
        self.in_batch = c_size_t()  # not 0 while the batch may hold something
        self.parcels: dict[Cursor, Parcel] = {}  # until the program has read them and come back

        # Each step of `_arrivals` takes the batch, copies it, and notes that it is empty.
        counts = map(attrgetter("count"), repeat(content))
        items, payloads = (c_void_p.from_buffer(content, field.offset)
                           for field in (BatchContent.items, BatchContent.payloads))
        length = c_size_t.from_buffer(content, BatchContent.length.offset)

        taken = map(lib.bowline_batch_take, repeat(self.batch), repeat(byref(content)))
        cursors = map(range.__iter__, map(range, counts))
        copies = zip(map(bytes_at, repeat(items), map(c_size_t, map(mul, counts, repeat(BATCH_ITEM.size)))),
                     map(bytes_at, repeat(payloads), repeat(length)))
        noted = map(setattr, repeat(self.in_batch), repeat("value"), repeat(0))
        self._arrivals = map(itemgetter(1, 2), zip(taken, cursors, copies, noted))

    def oldest(self) -> tuple[Cursor, Parcel] | None:
        """The first parcel that has unread items."""
        if self.in_batch:
            self.parcels.update(islice(self._arrivals, 1))
        for found in [*self.parcels.items()]:
            if length_hint(found[0]):
                return found
        return None

    def count(self) -> int:
        """Of the items that are not confirmed, read or not."""
        return sum(len(packed) for packed, _ in [*self.parcels.values()]) // BATCH_ITEM.size

    def unread(self) -> list[tuple[Cursor, Parcel]]:
        """All parcels, if any of them has unread items."""
        return [*self.parcels.items()] if self.oldest() else []

    def unread_items(self) -> Iterator[tuple[int, int, int]]:
        """The peer, the first number and the kind of each."""
        for cursor, (packed, _) in self.unread():
            for position in copy.copy(cursor):
                peer, first, _, _, kind, _, _ = BATCH_ITEM.unpack_from(packed, position * BATCH_ITEM.size)
                yield peer, first, kind
