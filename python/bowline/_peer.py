"""Another node, and the ways to send to it."""

from __future__ import annotations

import ctypes
import operator
from collections.abc import Iterable
from ctypes import byref, c_size_t
from functools import partial
from typing import Any, NoReturn

from . import _waiting
from ._calls import Call
from ._claim import Claim
from ._deadline import Deadline
from ._errors import BackPressured, Closed
from ._library import PEER_STATUS, Data, as_bytes, check
from ._outlet import Outlet, Shared
from ._sender import Sender
from ._status import PeerStatus


class Peer(Outlet):
    """Another node. Engine.peer() and every message and event give the same object for it.

    A timeout is in seconds, and None means for ever. While a call waits, the engine goes on.
    """

    def __init__(self, shared: Shared, handle: int, name: str) -> None:
        super().__init__(shared, handle, name)
        self._flushed = 0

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
        try:
            return self._native.send_to_peer(self._handle, data)
        except BackPressured:
            if timeout == 0:
                raise
        send = self._for_waiting(partial(self.send, as_bytes(data)))
        return _waiting.with_room(self._lane(), send, Deadline(timeout))

    def send_now(self, data: Data, timeout: float | None = 0) -> int:
        """send() and transmit()."""
        number = self.send(data, timeout)
        self.transmit()
        return number

    def transmit(self) -> None:
        """Puts what has been sent to this peer on the device at once, as far as the windows allow.

        Like warm(), it raises as send() does on another thread, inside a claim and after the stop.
        """
        self._native.transmit(self._handle, False)

    def warm(self, data: Data = b"") -> None:
        """A dry run of send(), which brings its code and data into the cache. Nothing is sent or counted."""
        self._native.warm(self._handle, data)

    async def send_async(self, data: Data, timeout: float | None = None) -> int:
        """Waits for room, after the tasks that came earlier. If it is cancelled, it has sent nothing."""
        driver, payload = self._lane().drive(), as_bytes(data)
        if not driver.has_line(self._handle):
            try:
                return self.send(payload)
            except BackPressured:
                pass
        return await driver.with_room(self._handle, self._for_waiting(partial(self.send, payload)), Deadline(timeout))

    def send_pieces(self, pieces: Iterable[Data], timeout: float | None = 0) -> int:
        """Like send(), with the pieces as one message."""
        return self.send(b"".join(pieces), timeout)

    def claim(self, size: int) -> Claim:
        """For `with`: `size` bytes of the outgoing packet, to be filled in place. They are sent at its end."""
        lib = self._node.library
        return Claim(self, size, lib.bowline_peer_try_claim, lib.bowline_peer_commit, lib.bowline_peer_abandon)

    def claim_max(self) -> int:
        """The largest claim that is granted at present."""
        return int(self._node.library.bowline_peer_claim_max(self._node.enter_peer(self._handle)))

    async def request(self, data: Data, timeout: float | None = None) -> bytes:
        """Returns the reply, or raises RequestFailed. One that ends or is cancelled before it has left is withdrawn."""
        call = Call(self._handle, self.name, next(self._node.call_ids), as_bytes(data))
        return await _waiting.request_async(self, call, Deadline(timeout))

    def call(self, data: Data, timeout: float | None = None) -> bytes:
        """request() for programs without asyncio."""
        call = Call(self._handle, self.name, next(self._node.call_ids), as_bytes(data))
        return _waiting.request(self, call, Deadline(timeout))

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
        return Sender(self._native, self._node.enter_peer(self._handle), queue_bytes)

    def withdraw(self, number: int) -> bool:
        """True if that message has not left, and never will. UNDELIVERED follows, and from then on this is False."""
        handle, withdrawn = self._node.enter_peer(self._handle), ctypes.c_int()
        if 0 < operator.index(number) < 2**64:  # ctypes would wrap any other into the number of another message
            check(self._node.library.bowline_peer_withdraw(handle, operator.index(number), byref(withdrawn)))
        return bool(withdrawn.value)

    def status(self) -> PeerStatus:
        status = self._library_status()
        # The library counts what the program has yet to read.
        message, reported = self._lane().native.first_unread(self._handle)
        if reported:
            status._handled = min(status.handled, reported - 1)
            status = status._replace(acknowledged=min(status.acknowledged, reported - 1))
        return status._replace(delivered=min(status.delivered, message - 1)) if message else status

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

    def _answer(self, request: int, data: Data) -> None:
        self._native.answer(self._handle, request, data)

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
        if attribute in ("_node", "_native", "_handle", "_shared"):
            raise Closed(f"{self!r} comes from a pickle and has no engine: use engine.peer({self.name!r})")
        raise AttributeError(attribute)
