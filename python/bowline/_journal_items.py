"""What a JournalReader hands to the program."""

from __future__ import annotations

import ctypes
import enum
import os
from ctypes import c_char_p, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from datetime import datetime
from typing import NamedTuple

from ._items import EventKind
from ._journal_logs import JournalLog
from ._library import bytes_at
from ._times import datetime_of

END, MESSAGE, GAP, RESTARTED, INGEST_GAP, INGEST_RESTARTED = 0, 1, 2, 4, 5, 6  # kinds of entries
_FEED_EVENTS = {7: EventKind.FEED_STARTED, 8: EventKind.FEED_OVERLAP, 9: EventKind.FEED_INCOMPLETE,
                10: EventKind.INGEST_FAILED}
INGEST_EVENTS = INGEST_GAP, INGEST_RESTARTED, *_FEED_EVENTS


class GapCause(enum.Enum):
    NONE = 0
    EXPIRED = 1  # the messages are older than what is kept
    NOT_RECORDED = 2  # the disk was full, or a recorder missed them
    DAMAGED = 3  # their bytes are not those that were written
    TRUNCATED = 4  # their file is cut short
    MISSING = 5  # their file is gone
    FOREIGN = 6  # another file stands in its place


class _TimeOfStamped(int):
    """A `time_ns` that carries the send time and the submitter, because programs unpack a message into its fields."""

    send_time_ns: int
    submitter: str | None = None
    submission_number: int | None = None
    submission_time_ns: int | None = None
    retires_key = False


class JournalMessage(NamedTuple):
    """It has passed its checksum."""

    number: int
    data: bytes
    epoch: int
    key: int | None
    time_ns: int  # since 1970: when the journal took the batch that has it

    @property
    def time(self) -> datetime:
        """`time_ns` in UTC."""
        return datetime_of(self.time_ns)

    @property
    def send_time_ns(self) -> int | None:
        """When it was sent, by the publisher's clock, if its topic has timestamps."""
        return self.time_ns.send_time_ns if isinstance(self.time_ns, _TimeOfStamped) else None

    @property
    def send_time(self) -> datetime | None:
        """`send_time_ns` in UTC."""
        return None if self.send_time_ns is None else datetime_of(self.send_time_ns)

    @property
    def submitter(self) -> str | None:
        """In a replicated topic, who has submitted it."""
        return getattr(self.time_ns, "submitter", None)

    @property
    def submission_number(self) -> int | None:
        """The number that its submitter has given it."""
        return getattr(self.time_ns, "submission_number", None)

    @property
    def submission_time_ns(self) -> int | None:
        """When its submitter has sent it, if that has `timestamps` or `expire_after`."""
        return getattr(self.time_ns, "submission_time_ns", None)

    @property
    def retires_key(self) -> bool:
        """Whether it is the last of its key: see Publisher.retire_key()."""
        return getattr(self.time_ns, "retires_key", False)


class JournalGap(NamedTuple):
    """Messages `first` to `last` cannot be read."""

    first: int
    last: int
    cause: GapCause
    file: str | None  # that is to blame


class JournalRewound(NamedTuple):
    """Messages `first` to `last`, which were read, are lost with their publisher's crash. Their numbers come again."""

    first: int
    last: int


class JournalRestarted(NamedTuple):
    """The publisher's sequence numbers have started over. The reader continues in the recorder's next journal log."""

    first: int  # the first number of the new journal log
    last: int  # the last number of the old one
    epoch: int  # the epoch of `first`


class JournalIngestGap(NamedTuple):
    """The topic's ingest has missed the exchange's numbers `first` to `last`. Only with `report_ingest_events`."""

    first: int
    last: int
    log: JournalLog


class JournalIngestRestarted(NamedTuple):
    """The exchange's numbers begin anew with `first`, after `last`. Only with `report_ingest_events`."""

    first: int
    last: int
    log: JournalLog


class JournalFeedEvent(NamedTuple):
    """The ingest's FEED_STARTED, FEED_OVERLAP, FEED_INCOMPLETE or INGEST_FAILED. Only with `report_feed_events`."""

    kind: EventKind
    first: int
    last: int
    log: JournalLog


IngestEvent = JournalIngestGap | JournalIngestRestarted | JournalFeedEvent
JournalItem = JournalMessage | JournalGap | JournalRewound | JournalRestarted | IngestEvent


class EntryStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("kind", c_uint32), ("cause", c_uint32), ("number", c_uint64), ("last", c_uint64),
                ("epoch", c_uint64), ("time_ns", c_int64), ("data", c_void_p), ("length", c_size_t),
                ("file", c_char_p), ("key", c_uint64), ("has_key", c_uint32), ("reserved", c_uint32),
                ("send_time_ns", c_int64), ("has_send_time", c_uint32), ("log_index", c_uint32),
                ("submitter", c_void_p), ("submitter_length", c_size_t), ("submission_number", c_uint64),
                ("retires_key", c_uint64), ("submission_time_ns", c_int64), ("has_submission_time", c_uint64)]

    def __init__(self) -> None:
        super().__init__(ctypes.sizeof(EntryStruct))
        self._payload = (c_void_p.from_buffer(self, EntryStruct.data.offset),
                         c_size_t.from_buffer(self, EntryStruct.length.offset))

    def payload(self) -> bytes:
        content: bytes = bytes_at(*self._payload)
        return content

    def stamped_time(self) -> int:
        time_ns = _TimeOfStamped(self.time_ns)
        time_ns.send_time_ns = self.send_time_ns
        if self.retires_key:
            time_ns.retires_key = True
        if self.submitter_length:
            time_ns.submitter = ctypes.string_at(self.submitter, self.submitter_length).decode(errors="replace")
            time_ns.submission_number = self.submission_number
        if self.has_submission_time:
            time_ns.submission_time_ns = self.submission_time_ns
        return time_ns

    def message(self) -> JournalMessage:
        return JournalMessage(self.number, bytes_at(*self._payload), self.epoch, self.key if self.has_key else None,
                              self.stamped_time() if self.has_send_time else self.time_ns)

    def ingest_event(self, log: JournalLog) -> IngestEvent:
        if self.kind in _FEED_EVENTS:
            return JournalFeedEvent(_FEED_EVENTS[self.kind], self.number, self.last, log)
        if self.kind == INGEST_GAP:
            return JournalIngestGap(self.number, self.last, log)
        return JournalIngestRestarted(self.number, self.last, log)

    def gap(self) -> JournalGap:
        return JournalGap(self.number, self.last, GapCause(self.cause), self.file and os.fsdecode(self.file))
