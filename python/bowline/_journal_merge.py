"""Reads many logs of a journal in the order of time, without an engine."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from ctypes import byref, c_char_p, c_uint64, c_void_p
from datetime import datetime
from typing import NamedTuple

from ._gather import gather
from ._journal_batch import DEFAULT_MESSAGES, JournalBatch
from ._journal_items import GAP, INGEST_EVENTS, GapCause, IngestEvent
from ._journal_logs import JournalLog, LogStruct, log_of
from ._journal_reading import Reading
from ._library import c_string, check, library, new_handle
from ._symbols import Key, as_key, several_keys
from ._times import datetime_of


class MergedMessage(NamedTuple):
    """A message from a MergedJournalReader. It has passed its checksum."""

    number: int
    data: bytes
    epoch: int
    key: int | None
    time_ns: int  # since 1970: when the journal took the batch that has it
    send_time_ns: int | None  # when it was sent, if its topic has timestamps
    log: JournalLog  # which has its `topic` and `publisher`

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

    @property
    def time(self) -> datetime:
        """`time_ns` in UTC."""
        return datetime_of(self.time_ns)

    @property
    def send_time(self) -> datetime | None:
        """`send_time_ns` in UTC."""
        return None if self.send_time_ns is None else datetime_of(self.send_time_ns)


class MergedGap(NamedTuple):
    """Messages `first` to `last` of `log` cannot be read."""

    first: int
    last: int
    cause: GapCause
    file: str | None  # that is to blame
    log: JournalLog


class MergedRewound(NamedTuple):
    """A crash has rolled back messages `first` to `last` since the reader was opened. It reads no more of `log`."""

    first: int
    last: int
    log: JournalLog


_Report = MergedGap | MergedRewound | IngestEvent


class MergedJournalReader(Reading[MergedMessage, _Report]):
    """A loop over it gives the messages of many journal logs, ordered by time and always in the same order.

    A message's time is its send time, or else the time at which it was journaled. Each topic stays in its own order.
    Equal times are ordered by topic, and then by publisher. The reader ends where the logs ended when it was opened.
    Another loop goes on after a `break` or a Ctrl-C. One thread reads it at a time.
    """

    def __init__(self, source: str | os.PathLike[str] | Iterable[JournalLog], pattern: str | None = None, /, *,
                 keys: Iterable[Key] | None = None, start: int | datetime | None = None,
                 report_ingest_events: bool = False, report_feed_events: bool = False) -> None:
        """Takes a folder and a pattern of topics, by default all of them, or some logs of list_journal().

        With `keys`, which are numbers or symbols, messages that have another message key are passed over. `start` is
        as for seek(). Raises ConfigurationError if there is no such folder, or if no topic matches.
        With `report_ingest_events`, an exchange's feed also gives JournalIngestGap and JournalIngestRestarted.
        With `report_feed_events`, it gives those and JournalFeedEvent.
        """
        wanted = [] if keys is None else [*map(as_key, several_keys(keys))]
        array = None if keys is None else (c_uint64 * (len(wanted) + 1))(*wanted)  # an empty one is not NULL
        self._library, handle = library(), new_handle("merged_reader_close")
        if isinstance(source, (str, os.PathLike)):
            check(self._library.bowline_merged_reader_open(
                c_string(source), c_string(">" if pattern is None else pattern), array, len(wanted), byref(handle)))
        else:
            logs = list(source)
            if pattern is not None or not all(isinstance(log, JournalLog) for log in logs):
                raise TypeError("give a folder and a pattern, or only a list of logs from list_journal()")
            paths = (c_char_p * len(logs))(*(c_string(log.path) for log in logs))
            check(self._library.bowline_merged_reader_open_logs(paths, len(logs), array, len(wanted), byref(handle)))
        super().__init__(handle)
        # Sorted by topic, publisher and age.
        self.logs = tuple(gather(self._library.bowline_merged_reader_logs, handle, LogStruct, log_of))
        if report_ingest_events:
            check(self._library.bowline_merged_reader_report_ingest_events(handle))
        if report_feed_events:
            check(self._library.bowline_merged_reader_report_feed_events(handle))
        if start is not None:
            self.seek(start)

    def __repr__(self) -> str:
        return f"<MergedJournalReader of {len(self.logs)} journal logs>"

    def __iter__(self) -> Iterator[MergedMessage | _Report]:
        return self._items(self._look, 0)

    def batches(self, messages_max: int = DEFAULT_MESSAGES) -> Iterator[JournalBatch | _Report]:
        """Like a loop over the reader, but the messages come in batches of up to `messages_max`."""
        return self._batches(messages_max, 0)

    def seek(self, start: int | datetime) -> None:
        """Moves every log to its first message at or after that time, or to that number.

        A time without a zone is local.
        """
        self._seek(start, self._library.bowline_merged_reader_seek, self._library.bowline_merged_reader_seek_time)

    def _fetch(self, handle: c_void_p, messages_max: int, timeout_ns: int) -> int:
        if messages_max == 0:
            return int(self._library.bowline_merged_reader_next(handle, byref(self._entry)))
        return int(self._library.bowline_merged_reader_next_batch(
            handle, messages_max, byref(self._batch), byref(self._entry)))

    def _message(self) -> MergedMessage:
        entry = self._entry
        return MergedMessage(entry.number, entry.payload(), entry.epoch, entry.key if entry.has_key else None,
                             entry.stamped_time() if entry.submitter_length or entry.retires_key else entry.time_ns,
                             entry.send_time_ns if entry.has_send_time else None, self.logs[entry.log_index])

    def _report(self, handle: c_void_p) -> _Report:
        entry, log = self._entry, self.logs[self._entry.log_index]
        if entry.kind in INGEST_EVENTS:
            return entry.ingest_event(log)
        return MergedGap(*entry.gap(), log) if entry.kind == GAP else MergedRewound(entry.number, entry.last, log)
