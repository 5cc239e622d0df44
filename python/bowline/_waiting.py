"""A peer's calls that wait: for room, for a reply, for the peer's application. They block, or are awaited."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import Protocol, TypeVar

from ._calls import Call
from ._deadline import TICK, Deadline
from ._errors import BackPressured, Error, Excluded, Held, RequestFailed, RequestTimedOut
from ._lane import Lane
from ._status import PeerStatus

T = TypeVar("T")


class Addressee(Protocol):
    """What requests and flushes need of a Peer."""

    name: str

    def send(self, data: bytes) -> int: ...
    def withdraw(self, number: int) -> bool: ...
    def _for_waiting(self, send: Callable[[], T]) -> Callable[[], T]: ...
    def _lane(self) -> Lane: ...
    def _library_status(self) -> PeerStatus: ...


def with_room(lane: Lane, send: Callable[[], T], deadline: Deadline) -> T:
    while True:
        try:
            return send()
        except Held:
            raise
        except BackPressured:
            if not (left := deadline.left()):
                raise
        lane.pause(left)


def _send_request(peer: Addressee, call: Call) -> None:
    lane = peer._lane()
    lane.catch_up()
    call.number = peer.send(call.message)
    lane.native.takes_replies = True
    lane.inbox.calls.open[call.id] = call


@contextmanager
def _asking(peer: Addressee, call: Call) -> Iterator[None]:
    """However the wait ends, the request does too."""
    lane = peer._lane()
    try:
        yield
    except Held as held:
        call.failure = str(held)
    except BackPressured:
        pass  # until the deadline
    except Excluded:
        call.failure = "the peer is down"
    finally:
        lane.inbox.calls.open.pop(call.id, None)
        if call.reply is None and call.number and not call.is_undelivered:
            with suppress(Error):  # the engine has stopped
                call.is_undelivered = peer.withdraw(call.number)


def _reply_to(call: Call) -> bytes:
    if call.reply is not None:
        return call.reply
    if call.failure is not None:
        raise call.error(RequestFailed, call.failure)
    raise call.error(RequestTimedOut, "no reply has come in time")


def request(peer: Addressee, call: Call, deadline: Deadline) -> bytes:
    lane = peer._lane()
    lane.enter()
    lane.read_backlog()
    with _asking(peer, call):
        with_room(lane, peer._for_waiting(partial(_send_request, peer, call)), deadline)
        lane.turn()
        while not call.has_ended() and (left := deadline.left()):
            lane.pause(left)
    return _reply_to(call)


async def request_async(peer: Addressee, call: Call, deadline: Deadline) -> bytes:
    driver = peer._lane().drive()
    sleeper = driver.sleeper()
    call.on_end = sleeper.wake
    peer._lane().read_backlog()
    driver.wake()
    with _asking(peer, call):
        await driver.with_room(call.peer, peer._for_waiting(partial(_send_request, peer, call)), deadline)
        driver.watch()
        driver.wake()  # catching up may have brought items
        while not call.has_ended() and (left := deadline.left()):
            await sleeper.sleep(left)
    return _reply_to(call)


@contextmanager
def reading_ahead(lane: Lane) -> Iterator[None]:
    """The watermarks pass no report that is unread."""
    lane.flushes += 1
    try:
        yield
    finally:
        lane.flushes -= 1


def until(lane: Lane, condition: Callable[[], bool], deadline: Deadline) -> bool:
    """For what a poll changes. False after the deadline."""
    with reading_ahead(lane):
        while not (holds := condition()) and (left := deadline.left()):
            lane.pause(left)
    return holds


async def until_async(lane: Lane, condition: Callable[[], bool], deadline: Deadline) -> bool:
    sleeper = lane.drive().sleeper()
    with reading_ahead(lane):
        while not (holds := condition()) and (left := deadline.left()):
            await sleeper.sleep(min(left, TICK))
    return holds


def _next_look(peer: Addressee, last: int, deadline: Deadline) -> float:
    """In how many seconds, or 0 if all up to `last` is handled. Nothing wakes the program when a watermark moves."""
    handled = peer._library_status().handled
    if handled >= last:
        return 0
    if not (left := deadline.left()):
        raise TimeoutError(f"{peer.name!r} has not handled messages {handled + 1} to {last} in time")
    return min(left, TICK)


def flush(peer: Addressee, deadline: Deadline) -> int:
    """Returns the last number that it has waited for."""
    lane, last = peer._lane(), peer._library_status().sent
    with reading_ahead(lane):
        while pause := _next_look(peer, last, deadline):
            lane.pause(pause)
    return last


async def flush_async(peer: Addressee, deadline: Deadline) -> int:
    lane, last = peer._lane(), peer._library_status().sent
    sleeper = lane.drive().sleeper()
    with reading_ahead(lane):
        while pause := _next_look(peer, last, deadline):
            await sleeper.sleep(pause)
    return last
