"""How far the program has got in each log. The library is ahead of it by what a lane has read ahead."""

from __future__ import annotations

import ctypes
import os
from collections.abc import Mapping
from ctypes import c_char_p, c_uint64, c_void_p
from itertools import dropwhile
from typing import NamedTuple

from ._conflation import Conflation
from ._gather import gather
from ._lane import Lane
from ._library import MESSAGE, TOPIC_GAP, TOPIC_REWOUND, TOPIC_STARTED, library
from ._subscription_status import SubscriptionStatus, read_subscription_status

_SAME_EPOCH = -1  # as the library has reached
_REWOUND_EPOCH = -2  # the same, but the library may have gone back in it
_GIVEN_EPOCH = -3  # as in the position with which the subscription has begun


class TopicPosition(NamedTuple):
    """A place in one publisher's log, to go on from after a restart. JSON and pickle can hold it."""

    publisher: str  # the node's name
    topic: str
    epoch: int  # a log that has never had this epoch is read from its beginning
    next: int  # the number of the first message that is wanted


class _BeforeRewind(TopicPosition):
    """The program's next item of this log is a TOPIC_REWOUND."""


class PositionStruct(ctypes.Structure):
    _fields_ = [("publisher", c_char_p), ("topic", c_char_p), ("epoch", c_uint64), ("next", c_uint64)]


def position_of(known: PositionStruct) -> TopicPosition:
    return TopicPosition(os.fsdecode(known.publisher), os.fsdecode(known.topic), known.epoch, known.next)


def _epoch_before(start: tuple[int, int], starts: list[tuple[int, int]]) -> int:
    """An epoch can start twice, if a publisher returns to its original journal. The later start is meant."""
    earlier = [*dropwhile(start.__ne__, reversed(starts))][1:]
    return earlier[0][0] if earlier else _GIVEN_EPOCH


def first_unread(lane: Lane) -> list[TopicPosition]:
    """Of each log that has items in the inbox."""
    lane.native.settle()
    places, rewound = dict[tuple[int, str], tuple[int, int]](), set[tuple[int, str]]()
    for _, peer, kind, first, last, topic, epoch, is_initial_value in lane.native.describe_unread():
        # An initial value lies before the position.
        if not topic or is_initial_value or kind not in (MESSAGE, TOPIC_STARTED, TOPIC_GAP, TOPIC_REWOUND):
            continue
        log = peer, topic
        if kind == TOPIC_REWOUND:
            epoch, first = _REWOUND_EPOCH, last + 1
            if log not in places:
                rewound.add(log)
        elif kind != MESSAGE:
            epoch = last if kind == TOPIC_STARTED else _SAME_EPOCH
        known, number = places.setdefault(log, (epoch, first))
        # These events do not say their epoch. It is that of a later message, or the one before a new start.
        if known in (_SAME_EPOCH, _REWOUND_EPOCH) and kind == TOPIC_STARTED:
            places[log] = _epoch_before((last, first), lane.inbox.starts[log]), number
        elif known == _SAME_EPOCH:
            places[log] = epoch, number
    return [(_BeforeRewind if (peer, topic) in rewound else TopicPosition)(lane.name_of(peer), topic, *place)
            for (peer, topic), place in places.items()]


class Reading(c_void_p):
    """The library's subscription; NULL once that has ended. Refers to no Peer, so that a Node may hold it."""

    __hash__ = object.__hash__
    engine: c_void_p | None = None  # keeps it from being freed
    given: Mapping[tuple[str, str], TopicPosition] = {}  # the positions with which it has begun
    last: tuple[TopicPosition, ...] = ()  # at the stop
    last_status = SubscriptionStatus()  # at the stop
    conflation: Conflation | None = None  # by lag
    pattern = ""
    loop_queue = 0  # in the inbox, once the subscription has had a loop of its own

    def positions(self, unread: list[TopicPosition]) -> list[TopicPosition]:
        behind = {position[:2]: position for position in unread}
        return [_as_read(reached, behind.get(reached[:2], reached), self.given.get(reached[:2]))
                for reached in gather(library().bowline_subscription_positions, self, PositionStruct, position_of)]

    def status(self) -> SubscriptionStatus:
        status = read_subscription_status(self)
        return status._replace(conflated=status.conflated + self.conflation.count) if self.conflation else status

    def outlive(self, unread: list[TopicPosition]) -> None:
        """After the stop: keeps the positions and the status, and lets the engine go."""
        if self:
            self.last, self.last_status = tuple(self.positions(unread)), self.status()
        self.value = self.engine = None


def _as_read(reached: TopicPosition, unread: TopicPosition, given: TopicPosition | None) -> TopicPosition:
    if isinstance(unread, _BeforeRewind) and given and given.next == unread.next:
        return given
    if unread.epoch == _GIVEN_EPOCH:
        return (given or reached)._replace(next=unread.next)
    if unread.epoch == _REWOUND_EPOCH:
        return reached._replace(next=unread.next)
    if isinstance(unread, _BeforeRewind):
        return TopicPosition(*unread)
    if unread.epoch in (reached.epoch, _SAME_EPOCH):
        return reached._replace(next=min(reached.next, unread.next))
    return unread
