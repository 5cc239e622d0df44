"""Another node, and the ways to send to it."""

from __future__ import annotations

import array
import ctypes
import operator
from collections.abc import Collection, Iterable, Iterator
from ctypes import byref, c_size_t, c_uint64
from functools import partial
from itertools import islice
from typing import Any, NoReturn

from . import _waiting
from ._calls import Call
from ._claim import Claim
from ._deadline import Deadline
from ._errors import BackPressured, Closed
from ._lane import Lane
from ._library import BACK_PRESSURED, PEER_STATUS, UNDELIVERED, Data, as_bytes, check
from ._node import Node
from ._sender import Sender
from ._source import Sources
from ._status import PeerStatus

_CHUNK = 512  # messages that send_all() copies for one call


class Shared:
    """What an Engine and its peers have in common. Only they refer to it, and the engine ends when it goes."""

    def __init__(self) -> None:
        self.node = Node()
        self.sources = Sources()


class Peer:
    """Another node. Engine.peer() and every message and event give the same object for it.

    A timeout is in seconds, and None means for ever. While a call waits, the engine goes on.
    """

    def __init__(self, shared: Shared, handle: int, name: str) -> None:
        self._shared = shared
        self._node = shared.node
        self._handle = handle
        self._flushed = 0
        self.name = name

    def __repr__(self) -> str:
        return f"Peer({self.name!r})"

    def __hash__(self) -> int:
        return hash(self.name)

    def __reduce__(self) -> tuple[Any, ...]:
        return UnpickledPeer, (self.name,)

    def __copy__(self) -> Peer:
        return self

    def __deepcopy__(self, _: object) -> Peer:
        return self

    def send(self, data: Data, timeout: float | None = 0) -> int:
        """Returns the message's number, or raises BackPressured, Excluded, TooLarge or Closed.

        With a timeout it waits that long for room.
        """
        node, payload, number = self._node, data if isinstance(data, bytes) else as_bytes(data), c_uint64()
        if status := node.library.bowline_peer_send(
                node.enter_peer(self._handle), payload, len(payload), byref(number)):
            if status == BACK_PRESSURED and timeout != 0:
                return _waiting.with_room(self._lane(), partial(self.send, payload), Deadline(timeout))
            check(status)
        return number.value

    def send_now(self, data: Data, timeout: float | None = 0) -> int:
        """send() and transmit()."""
        number = self.send(data, timeout)
        self.transmit()
        return number

    def transmit(self) -> None:
        """Puts what has been sent to this peer on the device at once, as far as the windows allow.

        Like warm(), it raises as send() does on another thread, inside a claim and after the stop.
        """
        check(self._node.library.bowline_peer_transmit(self._node.enter_peer(self._handle)))

    def warm(self, data: Data = b"") -> None:
        """A dry run of send(), which brings its code and data into the cache. Nothing is sent or counted."""
        payload = as_bytes(data)
        check(self._node.library.bowline_peer_warm(self._node.enter_peer(self._handle), payload, len(payload)))

    async def send_async(self, data: Data, timeout: float | None = None) -> int:
        """Waits for room, after the tasks that came earlier. If it is cancelled, it has sent nothing."""
        driver, payload = self._lane().drive(), as_bytes(data)
        if not driver.has_line(self._handle):
            try:
                return self.send(payload)
            except BackPressured:
                pass
        return await driver.with_room(self._handle, partial(self.send, payload), Deadline(timeout))

    def send_pieces(self, pieces: Iterable[Data], timeout: float | None = 0) -> int:
        """Like send(), with the pieces as one message."""
        return self.send(b"".join(pieces), timeout)

    def send_many(self, messages: Iterable[Data]) -> range:
        """Sends messages until one is refused, and returns their numbers. Raises as send() if the first is refused.

        What is not sent stays in an iterator. The one message that was drawn from it and refused goes first when that
        iterator is passed again.
        """
        if not isinstance(messages, (list, tuple)) and not _is_collection(messages):
            return self._shared.sources.send(self._node.enter_peer(self._handle), messages)
        payloads: Collection[Data] = messages  # type: ignore[assignment]
        if {*map(type, payloads)} != {bytes}:
            payloads = list(map(as_bytes, payloads))
        lengths, accepted, last = array.array("Q", [*map(len, payloads)]), c_size_t(), c_uint64()
        status = self._node.library.bowline_peer_send_batch(
            self._node.enter_peer(self._handle), b"".join(payloads), *lengths.buffer_info(), byref(accepted),
            byref(last))
        if accepted.value == 0:
            check(status)
        return range(last.value + 1 - accepted.value, last.value + 1)

    def send_all(self, messages: Iterable[Data], timeout: float | None = None) -> int:
        """Like send_many(), but waits for room until all are sent. Returns the number of the last one, or 0.

        If it raises, `status().sent` tells how far it got.
        """
        deadline, last, send = Deadline(timeout), 0, _Rest(self, messages).send
        while numbers := _waiting.with_room(self._lane(), send, deadline):
            last = numbers[-1]
        return last

    async def send_all_async(self, messages: Iterable[Data], timeout: float | None = None) -> int:
        """The same, while other tasks run. Their messages may come in between."""
        deadline, last, send = Deadline(timeout), 0, _Rest(self, messages).send
        while numbers := await self._lane().drive().with_room(self._handle, send, deadline):
            last = numbers[-1]
        return last

    def claim(self, size: int) -> Claim:
        """For `with`: `size` bytes of the outgoing packet, to be filled in place. They are sent at its end."""
        return Claim(self, size)

    def claim_max(self) -> int:
        """The largest claim that is granted at present."""
        return int(self._node.library.bowline_peer_claim_max(self._node.enter_peer(self._handle)))

    async def request(self, data: Data, timeout: float | None = None) -> bytes:
        """Returns the reply, or raises RequestFailed. One that ends or is cancelled before it has left is withdrawn."""
        return await _waiting.request_async(self, Call(self._handle, self.name, as_bytes(data)), Deadline(timeout))

    def call(self, data: Data, timeout: float | None = None) -> bytes:
        """request() for programs without asyncio."""
        return _waiting.request(self, Call(self._handle, self.name, as_bytes(data)), Deadline(timeout))

    def flush(self, timeout: float | None = None) -> bool:
        """Waits until all that has been sent is handled or reported, or raises TimeoutError.

        Returns whether the peer has handled all since the last flush. If not, UNDELIVERED tells the numbers.
        """
        return self._after_flush(_waiting.flush(self, Deadline(timeout)))

    async def flush_async(self, timeout: float | None = None) -> bool:
        """The same, while other tasks run."""
        return self._after_flush(await _waiting.flush_async(self, Deadline(timeout)))

    def open_sender(self, queue_bytes: int = 1 << 20) -> Sender:
        """For another thread. `queue_bytes` is a power of two from 4 KiB to 1 GiB; a message may fill a quarter."""
        return Sender(self._node.enter_peer(self._handle), queue_bytes)

    def withdraw(self, number: int) -> bool:
        """True if that message has not left, and never will. UNDELIVERED follows, and from then on this is False."""
        handle, withdrawn = self._node.enter_peer(self._handle), ctypes.c_int()
        if 0 < operator.index(number) < 2**64:  # ctypes would wrap any other into the number of another message
            check(self._node.library.bowline_peer_withdraw(handle, operator.index(number), byref(withdrawn)))
        return bool(withdrawn.value)

    def status(self) -> PeerStatus:
        status, inbox = self._library_status(), self._lane().inbox
        if not inbox.oldest():
            return status
        # The library counts what the program has yet to read.
        delivered, acknowledged, handled = status.delivered, status.acknowledged, status.handled
        has_events = inbox.has_unread_events()
        for peer, first, kind in inbox.unread_items():
            if peer == self._handle and kind < 0:
                delivered = min(delivered, first - 1)
                if not has_events:
                    break
            elif peer == self._handle and kind == UNDELIVERED:
                acknowledged, handled = min(acknowledged, first - 1), min(handled, first - 1)
        status._handled = handled
        return status._replace(delivered=delivered, acknowledged=acknowledged)

    def deliver_fragments(self, on: bool = True) -> None:
        """Has the peer's long messages handed out packet by packet, each as a Fragment. Not beside requests."""
        check(self._node.library.bowline_peer_deliver_fragments(self._node.enter_peer(self._handle), bool(on)))

    def close(self) -> None:
        """Closes the connections to and from the peer. Nothing is lost, and the next message opens a new one."""
        check(self._node.library.bowline_peer_close(self._node.enter_peer(self._handle)))

    def rotate(self) -> None:
        """Gives the connection a new id, and sends again what is not acknowledged."""
        check(self._node.library.bowline_peer_rotate(self._node.enter_peer(self._handle)))

    def forget(self) -> None:
        """Drops the association and all state of the peer's stream."""
        check(self._node.library.bowline_peer_forget(self._node.enter_peer(self._handle)))

    def _lane(self) -> Lane:
        return self._node.groups.get(self._handle, self._node)

    def _answer(self, request: int, data: Data) -> None:
        payload = as_bytes(data)
        check(self._node.library.bowline_peer_answer(
            self._node.enter_peer(self._handle), request, payload, len(payload)))

    def _library_status(self) -> PeerStatus:
        filled = (c_size_t * (PEER_STATUS.size // 8))(PEER_STATUS.size)
        check(self._node.library.bowline_peer_get_status(self._node.enter_peer(self._handle), filled))
        _, up, *numbers, handled = PEER_STATUS.unpack(bytes(filled))
        status = PeerStatus._make((bool(up), *numbers))
        status._handled = handled
        return status

    def _after_flush(self, last: int) -> bool:
        before, self._flushed = self._flushed, max(self._flushed, last)
        return self._lane().inbox.reported.get(self._handle, 0) <= before


class UnpickledPeer(Peer):
    """Has only its name, and equals any peer of that name."""

    def __init__(self, name: str) -> None:
        self.name = name

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Peer) and other.name == self.name

    __hash__ = Peer.__hash__

    def __getattr__(self, attribute: str) -> NoReturn:
        if attribute in ("_node", "_handle", "_shared"):
            raise Closed(f"{self!r} comes from a pickle and has no engine: use engine.peer({self.name!r})")
        raise AttributeError(attribute)


def _is_collection(messages: Iterable[Data]) -> bool:
    return isinstance(messages, Collection) and not isinstance(messages, Iterator)


class _Rest:
    """What send_all() has yet to send."""

    def __init__(self, peer: Peer, messages: Iterable[Data]) -> None:
        self._peer, self._iterator = peer, iter(messages)
        # Drawing ahead from the caller's iterator would lose those messages if the sending ends early.
        self._chunk: list[Data] | None = [] if _is_collection(messages) else None

    def send(self) -> range:
        """Empty at the end."""
        if self._chunk is None:
            return self._peer.send_many(self._iterator)
        self._chunk = self._chunk or [*islice(self._iterator, _CHUNK)]
        numbers = self._peer.send_many(self._chunk) if self._chunk else range(0)
        del self._chunk[:len(numbers)]
        return numbers
