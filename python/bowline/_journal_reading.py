"""What the readers of a journal share: no item is lost, wherever a signal handler raises."""

from __future__ import annotations

import abc
import ctypes
from collections.abc import Callable, Iterator
from ctypes import c_void_p
from datetime import datetime
from typing import Generic, TypeVar

from ._deadline import Deadline
from ._errors import Closed, Error
from ._interrupts import Lock
from ._journal_batch import BatchStruct, JournalBatch, batch_of_one
from ._journal_items import END, MESSAGE, EntryStruct
from ._library import as_ns, as_number, as_unsigned, check
from ._times import ns_of

_LONGEST_WAIT = 0.05  # seconds in the library, after which a signal or a close() is noticed at the latest

T = TypeVar("T")
M = TypeVar("M")  # a message
R = TypeVar("R")  # any other item
S = TypeVar("S")


class Reading(abc.ABC, Generic[M, R]):
    def __init__(self, handle: c_void_p) -> None:
        self._handle: c_void_p | None = handle
        self._entry = EntryStruct()  # END, or what the program has yet to be given
        self._batch = BatchStruct(ctypes.sizeof(BatchStruct))  # belongs to an entry that is a message numbered 0
        self._lock = Lock()  # the library's calls run without the interpreter's

    def __enter__(self: S) -> S:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Also from another thread, whose wait then raises Closed. The last reference to the reader closes it too."""
        self._handle = None

    @abc.abstractmethod
    def _fetch(self, handle: c_void_p, messages_max: int, timeout_ns: int) -> int:
        """Fills the entry, and the batch unless `messages_max` is 0. Returns the library's status."""

    @abc.abstractmethod
    def _message(self) -> M:
        """The entry, which is a message."""

    @abc.abstractmethod
    def _report(self, handle: c_void_p) -> R:
        """The entry, which is neither a message nor END."""

    def _enter(self) -> c_void_p:
        if (handle := self._handle) is None:
            raise Closed("the journal reader is closed: open a new one")
        return handle

    def _seek(self, start: int | datetime, to_number: Callable[..., int], to_time: Callable[..., int]) -> None:
        with self._lock:
            if isinstance(start, datetime):
                check(to_time(self._enter(), ns_of(start)))
            else:
                check(to_number(self._enter(), as_number("start", start)))
            self._entry.kind, self._entry.number = END, 0

    def _items(self, look: Callable[[int], T | None], timeout: float | None) -> Iterator[T]:
        while (item := self._peek(look, timeout)) is not None:
            self._entry.kind = END
            yield item

    def _batches(self, messages_max: int, timeout: float | None) -> Iterator[JournalBatch | R]:
        messages_max = as_unsigned("messages_max", messages_max, least=1)
        return self._items(lambda timeout_ns: self._look_at_batch(messages_max, timeout_ns), timeout)

    @staticmethod
    def _peek(look: Callable[[int], T], timeout: float | None) -> T:
        """Gives the same item until the entry is set to END.

        Only the yield or return may follow that: a signal handler can raise at any call, and where a loop goes round.
        """
        item = look(0)
        if item is None and timeout != 0:
            deadline = Deadline(timeout)
            while item is None and (left := deadline.left()):
                item = look(as_ns(min(left, _LONGEST_WAIT)))
        return item

    def _look(self, timeout_ns: int) -> M | R | None:
        with self._lock:
            entry, handle = self._entry, self._enter()  # which keeps the payload alive
            if entry.kind == END:
                check(self._fetch(handle, 0, timeout_ns))
            if entry.kind != MESSAGE:
                return None if entry.kind == END else self._report(handle)
            if entry.number == 0:
                raise Error("batches() was interrupted, and has read a batch: take it from batches(), or call seek()")
            return self._message()

    def _look_at_batch(self, messages_max: int, timeout_ns: int) -> JournalBatch | R | None:
        with self._lock:
            entry, handle = self._entry, self._enter()
            if entry.kind == END:
                check(self._fetch(handle, messages_max, timeout_ns))
            if entry.kind != MESSAGE:
                return None if entry.kind == END else self._report(handle)
            return self._batch.batch() if entry.number == 0 else batch_of_one(entry)
