"""What an engine hands to the program. The extension module makes these objects, without their __new__."""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from ._calls import HEADER_BYTES, REQUEST_MARK, id_in
from ._library import Data

if TYPE_CHECKING:
    from ._peer import Peer


class EventKind(enum.Enum):
    PEER_UP = 0
    PEER_DOWN = 1
    UNDELIVERED = 2
    GAP = 3
    VIEW_CHANGED = 4
    TOPIC_STARTED = 5  # reading of the peer's log begins with message `first`; `last` is its epoch
    TOPIC_GAP = 6  # its messages `first` to `last` are skipped
    TOPIC_REFUSED = 7  # until there is room; `first` is its `subscribers_max`, or if `last` is 1 this node's limit
    SUBSCRIBER_JOINED = 8  # the peer reads this node's topic from message `first`
    SUBSCRIBER_LEFT = 9  # it has cancelled or is down, and had handled all up to `last`
    HOLD_EXPIRED = 10  # it has blocked the topic for `hold_limit`, and had handled all up to `last`
    TOPIC_REWOUND = 11  # a crash or a restore has taken back messages `first` to `last`; their numbers come again
    TOPIC_DEFERRED = 12  # it has stopped; messages `first` to `last` come from its journal when it is back
    JOURNAL_FULL = 13  # the disk has no room for message `first` of this node's topic
    JOURNAL_GAP = 14  # messages `first` to `last` of this node's topic are left out of the journal
    JOURNAL_FAILED = 15  # none of them from `first` on is synced; see Publisher.journal_error()
    SUBSCRIPTION_DENIED = 16  # this node may not read the peer's topic, from message `first` on; 0: it had not started
    PUBLISHER_DENIED = 17  # the peer may not publish the topic, so this node does not read it from that peer
    SUBSCRIBER_DENIED = 18  # the peer wants to read this node's topic, and may not
    PUBLICATION_DENIED = 19  # the rules of the peer, which may be this node, do not let this node publish the topic
    TOPIC_ENDED = 20  # the peer has closed its topic, whose last message was `last`; nothing more of it comes
    TOPIC_CLOSED = 21  # this node's topic is closed after message `last`, and its name and memory are free
    TOPIC_KEYS_ADDED = 22  # the keys of the add_keys() that returned `last` are delivered from message `first` on
    LEADERSHIP_GAINED = 23  # this node leads the replicated topic, in epoch `last`; all before `first` are committed
    LEADERSHIP_LOST = 24  # it has stopped leading the replicated topic, which it led in epoch `last`
    SUBMITTER_READY = 25  # it can submit, from the number `first` on; `uncertain` if the topic may have forgotten it
    SUBMISSIONS_UNCERTAIN = 26  # its submissions `first` to `last` may be missing, and are not submitted again
    LEADER_DOWN = 27  # this node reads the replicated topic or submits to it, and has reached no leader for a second
    LEADER_UP = 28  # the replicated topic has a leader again, which is the peer
    INITIAL_VALUES_COMPLETE = 29  # those of add_keys() call `last`, or 0 at the start; `uncertain`: some may be missing
    INGEST_GAP = 30  # no line of the topic's ingest has brought the exchange's numbers `first` to `last`
    INGEST_RESTARTED = 31  # the exchange's numbers begin anew with `first`, after `last`
    SUBMISSIONS_DROPPED = 32  # its submissions `first` to `last` have expired or were withdrawn, and are not in it
    RESULTS_MISSING = 33  # the topic may lack the service's results for causes `first` to `last`, after a forced leader
    RESULTS_DIFFER = 34  # two instances have sent different results for the cause `first`; the topic keeps the earlier
    INGEST_FAILED = 35  # the capture that the topic's ingest has played is incomplete; the publisher's log says why
    TOPIC_INCOMPLETE = 36  # messages `first` to `last` will not come; if uncertain, any from `first` on
    SNAPSHOT_STORED = 37  # the program's snapshot at the number `first` in the epoch `last` is on the disk
    SNAPSHOT_DISCARDED = 38  # such a snapshot is not going to be stored; if uncertain, it is written during the stop
    FEED_STARTED = 39  # the topic's ingest begins with the exchange's number `first`, and has no earlier ones
    FEED_OVERLAP = 40  # the next message begins with the exchange's messages `first` to `last`, which are not new
    FEED_INCOMPLETE = 41  # numbers from `first` on may be missing; if that is 0, `last` datagrams were dropped
    FEED_SILENT = 42  # the ingest's lines have fallen silent; `first` is the exchange's next number, or 0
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


KINDS, DOWNS = ({member.value: member for member in members} for members in (EventKind, Down))


class Message(NamedTuple):
    peer: Peer
    number: int
    data: bytes

    @property
    def topic(self) -> str | None:
        """None unless this is a TopicMessage."""
        return None

    @property
    def arrival_time_ns(self) -> int | None:
        """When it arrived, as time.time_ns() would have said. None without the setting `arrival_times`."""
        return None


_DETAILS = ("is_initial_value", "retires_key", "send_time_ns", "arrival_time_ns", "submitter", "submission_number",
            "submission_time_ns")


class _Detailed:
    """What only some messages have. It is no element of the tuple, and comparisons ignore it."""

    arrival_time_ns: int | None = None

    def _details(self) -> dict[str, Any]:
        return {name: value for name in _DETAILS if (value := getattr(self, name, None))}

    def __repr__(self) -> str:
        return super().__repr__()[:-1] + "".join(f", {name}={it!r}" for name, it in self._details().items()) + ")"

    def _asdict(self: Any) -> dict[str, Any]:
        return {**super()._asdict(), **self._details()}  # type: ignore[misc]

    def _replace(self: Any, /, **fields: Any) -> Any:
        details = {**self._details(), **{name: fields.pop(name) for name in _DETAILS if name in fields}}
        changed = super()._replace(**fields)  # type: ignore[misc]
        vars(changed).update(details)
        return changed


class TimedMessage(_Detailed, Message):
    """A plain Message has no room for its arrival time."""


class Fragment(_Detailed, Message):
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

    @property
    def topic(self) -> str | None:
        """None unless this is a TopicEvent."""
        return None


_Self = TypeVar("_Self")


class _OfTopic:
    """What a topic adds is no element of the tuple, whose length programs rely on. It counts all the same."""

    _added: tuple[str, ...] = ()

    def _additions(self) -> dict[str, Any]:
        return {name: getattr(self, name) for name in self._added}

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _OfTopic) and super().__eq__(other) and self._additions() == other._additions()

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash((super().__hash__(), *self._additions().values()))

    def __repr__(self) -> str:
        return super().__repr__()[:-1] + "".join(f", {name}={it!r}" for name, it in self._additions().items()) + ")"

    def _asdict(self: Any) -> dict[str, Any]:
        return {**dict(zip(self._fields, self)), **self._additions()}

    def _replace(self: _Self, /, **fields: Any) -> _Self:
        return type(self)(**{**_OfTopic._asdict(self), **fields})


class TopicMessage(_Detailed, _OfTopic, Message):  # type: ignore[misc]
    """`peer` is the publisher, and `number` counts in its log of that `epoch`. `key` is None if it has none.

    `send_time_ns` is the publisher's time.time_ns() at the send, or None unless the topic has `timestamps`. A message
    that `is_initial_value` is the newest of its key from before this node began to read that key, so its number may be
    lower than that of the previous message.

    In a replicated topic, `peer` is this node. `submitter` names the node that has submitted the message,
    `submission_number` is the number that its send() has returned, and `send_time_ns` is the leader's.
    """

    _added = "topic", "epoch", "key"
    topic: str = ""
    epoch: int = 0
    key: int | None = None
    send_time_ns: int | None = None
    is_initial_value = False
    retires_key = False  # it is the last of its key: see Publisher.retire_key()
    submitter: str | None = None
    submission_number: int | None = None
    submission_time_ns: int | None = None  # by the submitter's clock, if it has `timestamps` or `expire_after`

    def __new__(cls, peer: Peer, number: int, data: bytes, topic: str = "", epoch: int = 0,
                key: int | None = None) -> TopicMessage:
        message: TopicMessage = _new_tuple(cls, (peer, number, data))
        message.topic, message.epoch, message.key = topic, epoch, key
        return message


class TopicEvent(_OfTopic, Event):  # type: ignore[misc]
    """Of a kind from TOPIC_STARTED on. `peer` is the publisher, or the subscriber of this node's topic."""

    _added = ("topic",)
    topic: str = ""

    def __new__(cls, peer: Peer, kind: EventKind, first: int, last: int, uncertain: bool = False,
                down: Down = Down.NONE, topic: str = "") -> TopicEvent:
        event: TopicEvent = _new_tuple(cls, (peer, kind, first, last, uncertain, down))
        event.topic = topic
        return event


class Request(NamedTuple):
    """A message whose sender waits for a reply."""

    peer: Peer
    id: int
    data: bytes

    @property
    def arrival_time_ns(self) -> int | None:
        """As in a Message."""
        return None

    @staticmethod
    def of(item: Message | Event) -> Request | None:
        """Recognises a request in a list from poll() or stop(). A loop over the engine does that itself."""
        if type(item) is Message and (number := id_in(item.data, REQUEST_MARK)) is not None:
            return Request(item.peer, number, item.data[HEADER_BYTES:])
        if type(item) is TimedMessage and (number := id_in(item.data, REQUEST_MARK)) is not None:
            request = TimedRequest(item.peer, number, item.data[HEADER_BYTES:])
            request.arrival_time_ns = item.arrival_time_ns
            return request
        return None

    def reply(self, data: Data) -> None:
        """At once or later. If there is no room, the engine keeps the reply until there is, up to 64 MiB a peer."""
        self.peer._answer(self.id, data)


class TimedRequest(_Detailed, Request):
    """A plain Request has no room for its arrival time."""


Item = Message | Request | Event

_new_tuple: Any = tuple.__new__
