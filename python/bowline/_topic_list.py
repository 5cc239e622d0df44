"""The topics of all nodes, as their publishers list them."""

from __future__ import annotations

import ctypes
import enum
from ctypes import POINTER, c_char_p, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from typing import NamedTuple

from ._gather import gather
from ._grown import Grown
from ._library import library


class ListedJournal(enum.Enum):
    """The state of a listed topic's journal."""

    NONE = 0  # the topic has no journal
    WRITING = 1
    FULL = 2  # the disk refuses messages for now
    FAILED = 3


class ListedRole(enum.Enum):
    """What a node is to a listed topic. Each replica of a replicated topic lists it."""

    PUBLISHER = 0  # the topic is an ordinary one
    REPLICA = 1  # it does not lead, or runs version 0.4.0, which does not say
    LEADER = 2


class ListedState(enum.Enum):
    """How far a node has answered."""

    ANSWERED = 0
    PENDING = 1  # it is up, but its answer has not arrived, or only a part of it has
    DOWN = 2
    TOO_OLD = 3  # it runs version 0.3.0, which cannot be asked
    INVALID = 4  # its answer was malformed or too long, and was discarded


class _SubscriberFields(NamedTuple):
    name: str
    handled: int  # it has received every message up to this one, or a gap event for it
    lag: int  # how many messages have been published after `handled`
    up: bool
    holds: bool  # it applies back-pressure instead of missing messages
    blocks: bool  # the publisher is waiting for it now
    replays: bool  # it is being served from the journal


class ListedSubscriber(Grown, _SubscriberFields):
    """A subscriber of a listed topic, as the publisher sees it."""

    missed = 0  # messages in gaps, since it began to read the topic


class _TopicFields(NamedTuple):
    name: str
    epoch: int
    oldest: int  # the sequence number of the oldest message that is still kept
    sent: int  # the sequence number of the last message; 0: none yet
    age: float  # the seconds for which the publisher's process had had the topic when it read `sent`
    journal: ListedJournal
    synced: int  # the disk has confirmed all messages up to this one
    journal_bytes: int
    subscribers: list[ListedSubscriber]  # sorted by name


class ListedTopic(Grown, _TopicFields):
    """One topic of one publisher. For a rate, divide the difference of `sent` in two lists by that of `age`."""

    role = ListedRole.PUBLISHER


class ListedNode(NamedTuple):
    """What one node has answered to Engine.request_topic_list()."""

    name: str
    incarnation: int  # of a peer's process, if it is known; otherwise 0
    state: ListedState
    topics: list[ListedTopic]  # sorted by name


class ListedSubscriberStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("handled", c_uint64), ("lag", c_uint64), ("up", c_uint32),
                ("holds", c_uint32), ("blocks", c_uint32), ("replays", c_uint32), ("missed", c_uint64)]


class ListedTopicStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("epoch", c_uint64), ("oldest", c_uint64), ("sent", c_uint64),
                ("age_ns", c_int64), ("synced", c_uint64), ("journal_bytes", c_uint64),
                ("subscribers", POINTER(POINTER(ListedSubscriberStruct))), ("subscriber_count", c_size_t),
                ("journal", c_uint32), ("reserved", c_uint32), ("role", c_uint64)]


class ListedNodeStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("incarnation", c_uint64),
                ("topics", POINTER(POINTER(ListedTopicStruct))), ("topic_count", c_size_t), ("state", c_uint32),
                ("reserved", c_uint32)]


def _subscriber_of(found: ListedSubscriberStruct) -> ListedSubscriber:
    listed = ListedSubscriber(found.name.decode(), found.handled, found.lag, bool(found.up), bool(found.holds),
                              bool(found.blocks), bool(found.replays))
    if found.size > ListedSubscriberStruct.missed.offset:
        listed.missed = found.missed
    return listed


def _topic_of(found: ListedTopicStruct) -> ListedTopic:
    subscribers = [_subscriber_of(found.subscribers[i].contents) for i in range(found.subscriber_count)]
    topic = ListedTopic(found.name.decode(), found.epoch, found.oldest, found.sent, found.age_ns / 1e9,
                        ListedJournal(found.journal), found.synced, found.journal_bytes, subscribers)
    if found.size > ListedTopicStruct.role.offset:
        topic.role = ListedRole(found.role)
    return topic


def _node_of(found: ListedNodeStruct) -> ListedNode:
    topics = [_topic_of(found.topics[i].contents) for i in range(found.topic_count)]
    return ListedNode(found.name.decode(), found.incarnation, ListedState(found.state), topics)


def read_topic_list(engine: c_void_p) -> list[ListedNode]:
    return gather(library().bowline_engine_topic_list, engine, ListedNodeStruct, _node_of)
