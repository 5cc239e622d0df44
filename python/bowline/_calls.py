"""The requests that wait for a reply. include/bowline/request.hpp defines their messages and how they end."""

from __future__ import annotations

from collections.abc import Callable

from ._errors import RequestFailed

REQUEST_MARK = b"\xffBLQ"
HEADER_BYTES = 12


def id_in(message: bytes, mark: bytes) -> int | None:
    if message.startswith(mark) and len(message) >= HEADER_BYTES:
        return int.from_bytes(message[len(mark):HEADER_BYTES], "little")
    return None


class Call:
    def __init__(self, peer: int, name: str, call_id: int, body: bytes) -> None:
        self.peer, self.name = peer, name
        self.id = call_id
        self.message = REQUEST_MARK + self.id.to_bytes(8, "little") + body
        self.number = 0  # of that message, once it has been accepted
        self.reply: bytes | None = None
        self.failure: str | None = None
        self.is_undelivered = False
        self.on_end: Callable[[], None] | None = None

    def has_ended(self) -> bool:
        return self.reply is not None or self.failure is not None

    def error(self, kind: type[RequestFailed], why: str) -> RequestFailed:
        uncertain = self.number != 0 and not self.is_undelivered
        fate = "it may have been acted on" if uncertain else "it was not delivered, so asking again is safe"
        return kind(f"the request to {self.name!r} has failed: {why}; {fate}", uncertain)


class Calls:
    """Of one polling thread. It may be shown an item twice."""

    def __init__(self) -> None:
        self.open: dict[int, Call] = {}

    def on_reply(self, peer: int, call_id: int, body: bytes) -> None:
        if (call := self.open.get(call_id)) and call.peer == peer:
            call.reply = body
            self._end(call)

    def on_undelivered(self, peer: int, first: int, last: int, uncertain: bool) -> None:
        for call in [*self.open.values()]:
            if call.peer == peer and first <= call.number <= last:
                call.is_undelivered, call.failure = not uncertain, "the engine has given it up"
                self._end(call)

    def fail(self, why: str, peer: int | None = None) -> None:
        """Ends those to `peer`, or all."""
        for call in [*self.open.values()]:
            if peer in (None, call.peer):
                call.failure = why
                self._end(call)

    def _end(self, call: Call) -> None:
        self.open.pop(call.id, None)
        if call.on_end is not None:
            call.on_end()
