"""Sends from iterators, which cannot take back a message that is refused."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Iterator
from itertools import chain

from ._errors import Error, TooLarge
from ._library import Data


class _Source:
    def __init__(self, iterator: Iterator[Data]) -> None:
        self.iterator = iterator
        self.drawn: list[Data] = []  # at most one message

    def is_abandoned(self) -> bool:
        return sys.getrefcount(self.iterator) <= 2  # this object's reference, and the argument


class Sources:
    """The iterators that an engine has drawn a message from and not sent it."""

    def __init__(self) -> None:
        self._by_id: dict[int, _Source] = {}

    def send(self, send: Callable[[list[Data]], int], messages: Iterable[Data]) -> range:
        """`send` removes the message from its list as that is accepted, so no signal handler comes in between."""
        iterator = iter(messages)
        self._by_id = {key: source for key, source in self._by_id.items() if not source.is_abandoned()}
        drawn = self._by_id.setdefault(id(iterator), _Source(iterator)).drawn
        count = last = 0
        # One bytecode draws a message and keeps it.
        for _ in chain([None] * len(drawn), map(drawn.append, iterator)):
            if not isinstance(drawn[0], bytes):
                try:
                    drawn[0] = memoryview(drawn[0]).tobytes()
                except (TypeError, ValueError):
                    drawn.clear()
                    raise
            try:
                last = send(drawn)
            except Error as refusal:
                if count != 0:
                    break
                if isinstance(refusal, TooLarge):
                    drawn.clear()  # it would be refused for ever
                raise
            count += 1
        else:
            self._by_id.pop(id(iterator), None)
        return range(last + 1 - count, last + 1)
