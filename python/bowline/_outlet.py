"""What a peer and a topic have in common: many messages are sent to both in the same ways."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator
from functools import partial
from itertools import islice
from typing import TypeVar

from . import _waiting
from ._deadline import Deadline
from ._lane import Lane
from ._library import Data
from ._node import Node
from ._source import Sources

T = TypeVar("T")

_CHUNK = 512  # messages that send_all() copies for one call


class Shared:
    """What an Engine, its peers and topics have in common. Only they refer to it, and the engine ends when it goes."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.sources = Sources()


class Outlet:
    _is_topic = False

    def __init__(self, shared: Shared, handle: int, name: str) -> None:
        self._shared = shared
        self._node = shared.node
        self._native = shared.node.native
        self._handle = handle
        self.name = name

    def send_many(self, messages: Iterable[Data]) -> range:
        """Sends messages until one is refused, and returns their numbers. Raises as send() if the first is refused.

        What is not sent stays in an iterator. The one message that was drawn from it and refused goes first when that
        iterator is passed again.
        """
        if isinstance(messages, (list, tuple)) or _is_collection(messages):
            return range(*self._native.send_many(self._handle, self._is_topic, messages))
        self._node.enter_peer(self._handle)
        return self._shared.sources.send(self._drawn_sender(), messages)

    def send_all(self, messages: Iterable[Data], timeout: float | None = None) -> int:
        """Like send_many(), but waits for room until all are sent. Returns the number of the last one, or 0.

        If it raises, `status().sent` tells how far it got.
        """
        deadline, last, send = Deadline(timeout), 0, self._for_waiting(_Rest(self, messages).send)
        while numbers := _waiting.with_room(self._lane(), send, deadline):
            last = numbers[-1]
        return last

    async def send_all_async(self, messages: Iterable[Data], timeout: float | None = None) -> int:
        """The same, while other tasks run. Their messages may come in between."""
        deadline, last, send = Deadline(timeout), 0, self._for_waiting(_Rest(self, messages).send)
        while numbers := await self._lane().drive().with_room(self._handle, send, deadline):
            last = numbers[-1]
        return last

    def _lane(self) -> Lane:
        return self._node.groups.get(self._handle, self._node)

    def _for_waiting(self, send: Callable[[], T]) -> Callable[[], T]:
        """What a wait for room, which begins now, is to call for each try."""
        return send

    def _drawn_sender(self) -> Callable[[list[Data]], int]:
        """What sends a message that has been drawn from an iterator."""
        return partial(self._native.send_drawn, self._handle, self._is_topic)


def _is_collection(messages: Iterable[Data]) -> bool:
    return isinstance(messages, Collection) and not isinstance(messages, Iterator)


class _Rest:
    """What send_all() has yet to send."""

    def __init__(self, outlet: Outlet, messages: Iterable[Data]) -> None:
        self._outlet, self._iterator = outlet, iter(messages)
        # Drawing ahead from the caller's iterator would lose those messages if the sending ends early.
        self._chunk: list[Data] | None = [] if _is_collection(messages) else None

    def send(self) -> range:
        """Empty at the end."""
        if self._chunk is None:
            return self._outlet.send_many(self._iterator)
        self._chunk = self._chunk or [*islice(self._iterator, _CHUNK)]
        numbers = self._outlet.send_many(self._chunk) if self._chunk else range(0)
        del self._chunk[:len(numbers)]
        return numbers
