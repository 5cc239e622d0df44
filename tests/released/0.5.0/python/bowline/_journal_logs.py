"""What a journal's folder holds."""

from __future__ import annotations

import ctypes
import enum
import os
from ctypes import c_char_p, c_int64, c_size_t, c_uint32, c_uint64
from datetime import datetime
from typing import NamedTuple

from ._gather import gather
from ._library import c_string, library
from ._times import datetime_of


class JournalState(enum.Enum):
    CLOSED = 0  # the log's last writer has stopped in order
    WRITING = 1  # it is open, and a process has the folder
    CRASHED = 2  # its writer has ended without closing it; the next one recovers it
    UNREADABLE = 3  # `error` says why, and apart from that only `path` is set


class JournalEpoch(NamedTuple):
    """A run of a log that only a crash of its publisher ends."""

    epoch: int
    first: int  # the number with which it begins, whether that message is still kept or not


class JournalLog(NamedTuple):
    """What a journal has of one publisher's topic. A recorder begins another log when the numbers start over."""

    publisher: str
    topic: str
    id: int  # tells logs of one name apart
    state: JournalState
    oldest: int  # the number of the oldest message that is kept
    newest: int  # that of the last; below `oldest` if there is none
    synced: int  # all up to this one are known to outlast a power cut
    oldest_time: datetime | None
    newest_time: datetime | None
    bytes: int  # of its files, with the room that they reserve
    epochs: tuple[JournalEpoch, ...]  # the oldest first
    path: str
    error: str | None


class _EpochStruct(ctypes.Structure):
    _fields_ = [("epoch", c_uint64), ("first", c_uint64)]


class LogStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("publisher", c_char_p), ("topic", c_char_p), ("id", c_uint64),
                ("oldest", c_uint64), ("newest", c_uint64), ("synced", c_uint64), ("oldest_time_ns", c_int64),
                ("newest_time_ns", c_int64), ("bytes", c_uint64), ("epochs", ctypes.POINTER(_EpochStruct)),
                ("epoch_count", c_size_t), ("path", c_char_p), ("error", c_char_p), ("state", c_uint32),
                ("reserved", c_uint32)]


def log_of(log: LogStruct) -> JournalLog:
    oldest_time, newest_time = (datetime_of(ns) if ns else None for ns in (log.oldest_time_ns, log.newest_time_ns))
    epochs = tuple(JournalEpoch(log.epochs[i].epoch, log.epochs[i].first) for i in range(log.epoch_count))
    return JournalLog(os.fsdecode(log.publisher), os.fsdecode(log.topic), log.id, JournalState(log.state), log.oldest,
                      log.newest, log.synced, oldest_time, newest_time, log.bytes, epochs, os.fsdecode(log.path),
                      log.error.decode(errors="replace") if log.error else None)


def list_journal(folder: str | os.PathLike[str]) -> list[JournalLog]:
    """By topic, publisher and age. Needs no engine. Raises ConfigurationError if there is no such folder."""
    return gather(library().bowline_journal_list, c_string(folder), LogStruct, log_of)
