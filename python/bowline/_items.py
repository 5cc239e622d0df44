"""What an engine hands to the program, and how a parcel becomes that."""

from __future__ import annotations

import enum
from collections.abc import Mapping
from io import BytesIO
from itertools import repeat
from typing import TYPE_CHECKING, Any, NamedTuple

from ._calls import HEADER_BYTES, REQUEST_MARK, id_in
from ._inbox import Parcel, has_only_messages
from ._library import BATCH_ITEM, FIRST_FRAGMENT, MESSAGE, Data

if TYPE_CHECKING:
    from ._peer import Peer


class EventKind(enum.Enum):
    PEER_UP = 0
    PEER_DOWN = 1
    UNDELIVERED = 2
    GAP = 3
    VIEW_CHANGED = 4
    UNKNOWN = -1  # from a library that is newer than this package

    @classmethod
    def _missing_(cls, value: object) -> EventKind:
        return cls.UNKNOWN


class Down(enum.Enum):
    NONE = 0
    STOPPED = 1
    SILENT = 2
    RESTARTED = 3
    GAVE_UP = 4
    EXCLUDED = 5


class Message(NamedTuple):
    peer: Peer
    number: int
    data: bytes


class Fragment(Message):
    """A part of a long message, after Peer.deliver_fragments(). It has arrived only once `remaining` is 0."""

    is_first = True
    remaining = 0


class Event(NamedTuple):
    """`first` to `last` are the messages of UNDELIVERED and GAP. `uncertain` ones may have been delivered."""

    peer: Peer
    kind: EventKind
    first: int
    last: int
    uncertain: bool
    down: Down

    @property
    def restarted(self) -> bool:
        """Whether this is a PEER_UP of another process than the peer's previous one."""
        return self.kind is EventKind.PEER_UP and self.last != 0


class Request(NamedTuple):
    """A message whose sender waits for a reply."""

    peer: Peer
    id: int
    data: bytes

    @staticmethod
    def of(item: Message | Event) -> Request | None:
        """Recognises a request in a list from poll() or stop(). A loop over the engine does that itself."""
        if type(item) is Message and (number := id_in(item.data, REQUEST_MARK)) is not None:
            return Request(item.peer, number, item.data[HEADER_BYTES:])
        return None

    def reply(self, data: Data) -> None:
        """At once or later. If there is no room, the engine keeps the reply until there is, up to 64 MiB a peer."""
        self.peer._answer(self.id, data)


Item = Message | Request | Event

_new_tuple: Any = tuple.__new__  # Message() runs bytecode
_FEW = 6  # items, for which a loop is quicker than setting up the columns


def unpack(parcel: Parcel, peers: Mapping[int, Peer]) -> list[Any]:
    """One item for each position."""
    packed, payloads, _ = parcel
    read = BytesIO(payloads).read
    if len(packed) > _FEW * BATCH_ITEM.size and has_only_messages(packed):
        # Column by column, so that no bytecode runs for each message.
        words, halves = memoryview(packed).cast("Q"), memoryview(packed).cast("I")
        rows = zip(map(peers.__getitem__, words[0::5].tolist()), words[1::5].tolist(),
                   map(read, halves[6::10].tolist()))
        return [*map(_new_tuple, repeat(Message), rows)]
    items: list[Message | Event] = []
    for handle, first, last, length, kind, certainty, down in BATCH_ITEM.iter_unpack(packed):
        if kind == MESSAGE:
            items.append(_new_tuple(Message, (peers[handle], first, read(length))))
        elif kind < 0:
            fragment = Fragment(peers[handle], first, read(length))
            fragment.is_first, fragment.remaining = kind == FIRST_FRAGMENT, last
            items.append(fragment)
        else:
            items.append(Event(peers[handle], EventKind(kind), first, last, bool(certainty), Down(down)))
    return items
