"""How far a topic and its journal, or a submitter, have got."""

from __future__ import annotations

import ctypes
from ctypes import byref, c_char_p, c_size_t, c_uint32, c_uint64, c_void_p
from typing import NamedTuple

from ._grown import Grown
from ._library import check, library


class PublisherStatus(NamedTuple):
    oldest: int  # the number of the oldest message that is kept
    sent: int  # that of the last; 0: none yet
    written: int  # all up to this one outlast the process
    synced: int  # all up to this one outlast a power cut. Both also pass what JOURNAL_GAP reports
    is_journaled: bool  # otherwise those two stay 0
    has_journal_failed: bool  # `synced` will never move again


class _SubmitterFields(NamedTuple):
    first: int  # that of this process's first message; 0 until SUBMITTER_READY
    committed: int  # all up to this one are committed, except those that an event reports as uncertain or dropped
    leader: str | None  # the one that it submits to, if that is up


class SubmitterStatus(Grown, _SubmitterFields):
    """The numbers are the submitter's own, which go on from one of its processes to the next.

    If `is_first_uncertain`, the topic may have forgotten this node, so `first` does not tell what its earlier processes
    have submitted.
    """

    is_first_uncertain = False


class SubmitterStatusStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("first", c_uint64), ("committed", c_uint64), ("leader", c_char_p),
                ("is_first_uncertain", c_uint64), ("reserved", c_uint64)]


class StatusStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("oldest", c_uint64), ("sent", c_uint64), ("written", c_uint64),
                ("synced", c_uint64), ("is_journaled", c_uint32), ("has_journal_failed", c_uint32)]


def read_status(publisher: c_void_p) -> PublisherStatus:
    known = StatusStruct(ctypes.sizeof(StatusStruct))
    check(library().bowline_publisher_get_status(publisher, byref(known)))
    return PublisherStatus(known.oldest, known.sent, known.written, known.synced, bool(known.is_journaled),
                           bool(known.has_journal_failed))


def read_submitter_status(publisher: c_void_p) -> SubmitterStatus:
    known = SubmitterStatusStruct(ctypes.sizeof(SubmitterStatusStruct))
    check(library().bowline_publisher_get_submitter_status(publisher, byref(known)))
    status = SubmitterStatus(known.first, known.committed, known.leader.decode() if known.leader else None)
    status.is_first_uncertain = bool(known.is_first_uncertain)
    return status


def read_journal_error(publisher: c_void_p) -> str:
    length = c_size_t()
    while True:  # the text may change between two calls
        text = ctypes.create_string_buffer(length.value + 1)
        status = library().bowline_publisher_journal_error(publisher, text, len(text), byref(length))
        if length.value < len(text):
            check(status)
            return text.value.decode(errors="replace")
