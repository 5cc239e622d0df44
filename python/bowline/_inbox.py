"""What the package keeps track of as items are collected, which may be long before the program gets them.

The items themselves are in the extension module. A signal handler may run between any two bytecodes, and then raise,
poll or stop. So a note may be read twice.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from ._calls import Calls
from ._library import MESSAGE, PEER_DOWN, TOPIC_STARTED, UNDELIVERED

if TYPE_CHECKING:
    from . import _native

# The peer, the kind, `first`, `last`, whether it is uncertain, and the topic. A reply has an id in `first`, and a body.
Note = tuple[int, int, int, int, bool, str, bytes]


class Inbox:
    def __init__(self) -> None:
        self.notes: dict[int, Note] = {}  # by serial, from the extension module, until they are read
        self.calls = Calls()
        self.reported: dict[int, int] = {}  # by peer, the highest number in an UNDELIVERED
        self.probe_hold: Callable[[int], int] | None = None  # the lane's, with on_undelivered="hold"
        self.holds: dict[int, tuple[_native.Lane, int]] = {}  # by peer, the lane and serial of a hold's last report
        self.starts: dict[tuple[int, str], list[tuple[int, int]]] = {}  # by peer and topic: each epoch and first number

    def read_notes(self, lane: _native.Lane) -> None:
        for serial, (peer, kind, first, last, uncertain, topic, body) in self.notes.copy().items():
            if kind == MESSAGE:
                self.calls.on_reply(peer, first, body)
            elif kind == UNDELIVERED:
                self.reported[peer] = max(last, self.reported.get(peer, 0))
                if self.probe_hold and self.probe_hold(peer):  # a withdrawn or expired message begins no hold
                    self.holds[peer] = lane, serial
                self.calls.on_undelivered(peer, first, last, uncertain)
            elif kind == PEER_DOWN:
                self.calls.fail("the peer is down", peer)
            elif kind == TOPIC_STARTED:
                starts = self.starts.setdefault((peer, topic), [])
                if starts[-1:] != [(last, first)]:  # an event that was put back comes again
                    starts.append((last, first))
            self.notes.pop(serial, None)
