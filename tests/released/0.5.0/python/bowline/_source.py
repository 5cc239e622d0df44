"""Sends from iterators, which cannot take back a message that is refused."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Iterator
from ctypes import byref, c_uint64, c_void_p
from itertools import chain

from ._errors import TooLarge
from ._library import Data, check


class _Source:
    def __init__(self, iterator: Iterator[Data]) -> None:
        self.iterator = iterator
        self.drawn: list[Data] = []  # at most one message
        self.number = c_uint64()  # the library writes it as it accepts that message, so no signal comes in between

    def settle(self) -> None:
        if self.number:
            self.drawn.clear()
            self.number.value = 0

    def is_abandoned(self) -> bool:
        return sys.getrefcount(self.iterator) <= 2  # this object's reference, and the argument


class Sources:
    """The iterators that an engine has drawn a message from and not sent it."""

    def __init__(self) -> None:
        self._by_id: dict[int, _Source] = {}

    def send(self, send: Callable[..., int], to: c_void_p, messages: Iterable[Data]) -> range:
        iterator = iter(messages)
        self._by_id = {key: source for key, source in self._by_id.items() if not source.is_abandoned()}
        source = self._by_id.setdefault(id(iterator), _Source(iterator))
        source.settle()
        drawn, number, to_number = source.drawn, source.number, byref(source.number)
        count = last = 0
        # One bytecode draws a message and keeps it.
        for _ in chain([None] * len(drawn), map(drawn.append, iterator)):
            if not isinstance(drawn[0], bytes):
                try:
                    drawn[0] = memoryview(drawn[0]).tobytes()
                except (TypeError, ValueError):
                    drawn.clear()
                    raise
            if status := send(to, drawn[0], len(drawn[0]), to_number):
                if count == 0:
                    self._refuse(source, status)
                break
            count, last = count + 1, number.value
            drawn.clear()
            number.value = 0
        else:
            self._by_id.pop(id(iterator), None)
        return range(last + 1 - count, last + 1)

    @staticmethod
    def _refuse(source: _Source, status: int) -> None:
        try:
            check(status)
        except TooLarge:
            source.drawn.clear()  # it would be refused for ever
            raise
