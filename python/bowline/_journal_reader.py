"""Reads one log of a journal's folder, without an engine."""

from __future__ import annotations

import os
from collections.abc import AsyncIterator, Iterator
from ctypes import byref, c_void_p
from datetime import datetime
from functools import partial

from ._deadline import Deadline
from ._gather import gather
from ._interrupts import MAY_DROP_RESULTS, watched_tuple
from ._journal_batch import DEFAULT_MESSAGES, JournalBatch
from ._journal_items import (END, GAP, INGEST_EVENTS, RESTARTED, IngestEvent, JournalGap, JournalItem,
                             JournalMessage, JournalRestarted, JournalRewound)
from ._journal_logs import JournalLog, LogStruct, log_of
from ._journal_reading import Reading
from ._library import c_string, check, library, new_handle

_SHORTEST_NAP, _LONGEST_NAP = 0.001, 0.02  # seconds between two looks from an event loop
_ITEMS_A_TURN = 256  # of an event loop

_Report = JournalGap | JournalRewound | JournalRestarted | IngestEvent


class JournalReader(Reading[JournalMessage, _Report]):
    """A loop over it gives each number as a JournalMessage or within a JournalGap, up to the log's present end.

    Another loop goes on from there, as does one after a `break` or a Ctrl-C. It changes and locks nothing. If the
    topic delivers only synced messages, the reader sees a message once it is synced. Otherwise it sees a message as
    soon as it is written. One thread reads it at a time.
    """

    def __init__(self, source: str | os.PathLike[str] | JournalLog, topic: str | None = None, /, *,
                 publisher: str | None = None, start: int | datetime | None = None,
                 report_ingest_events: bool = False, report_feed_events: bool = False) -> None:
        """Takes a folder and a topic, of which it opens the newest log, or one of list_journal().

        Only a reader of a folder and a topic continues in a recorder's next log, after a JournalRestarted.
        `publisher` is needed if several have the topic. `start` is as for seek(), and None is the oldest message.
        With `report_ingest_events`, an exchange's feed also gives JournalIngestGap and JournalIngestRestarted.
        With `report_feed_events`, it gives those and JournalFeedEvent.
        Raises ConfigurationError if there is no such folder or log.
        """
        self._library, handle = library(), new_handle("journal_reader_close")
        if isinstance(source, JournalLog) and topic is None and publisher is None:
            check(self._library.bowline_journal_reader_open_log(c_string(source.path), byref(handle)))
        elif isinstance(source, JournalLog) or topic is None:
            raise TypeError("give a folder and a topic, or only a log from list_journal()")
        else:
            check(self._library.bowline_journal_reader_open(
                c_string(source), c_string(topic), c_string(publisher or ""), byref(handle)))
        super().__init__(handle)
        self.log = gather(self._library.bowline_journal_reader_log, handle, LogStruct, log_of)[0]  # as it was then
        if report_ingest_events:
            check(self._library.bowline_journal_reader_report_ingest_events(handle))
        if report_feed_events:
            check(self._library.bowline_journal_reader_report_feed_events(handle))
        if start is not None:
            self.seek(start)

    def __repr__(self) -> str:
        return f"JournalReader({self.log.path!r})"

    def __iter__(self) -> Iterator[JournalItem]:
        return self.follow(0)

    def read(self, timeout: float | None = 0) -> JournalItem | None:
        """The next item, or None if the log has not grown within `timeout` seconds. None waits for ever."""
        item = self._peek(self._look, timeout)
        if MAY_DROP_RESULTS and item is not None:
            item = watched_tuple(item, partial(self._unread, self._entry.kind, self._entry.number))
        self._entry.kind = END
        return item

    def follow(self, timeout: float | None = None) -> Iterator[JournalItem]:
        """Like a loop over the reader, but it ends only when the log has not grown for `timeout` seconds."""
        return self._items(self._look, timeout)

    def batches(self, messages_max: int = DEFAULT_MESSAGES,
                timeout: float | None = 0) -> Iterator[JournalBatch | _Report]:
        """Like follow(), but the messages come in batches of up to `messages_max`. By default it does not wait."""
        return self._batches(messages_max, timeout)

    async def follow_async(self, timeout: float | None = None) -> AsyncIterator[JournalItem]:
        """Like follow(), for `async for`. Other tasks run meanwhile, except while the disk is being read."""
        import asyncio  # takes long to import
        deadline, nap = Deadline(timeout), _SHORTEST_NAP
        while True:
            count = 0
            while count < _ITEMS_A_TURN and (item := self._look(0)) is not None:
                self._entry.kind = END
                yield item
                count += 1
            if count:
                deadline, nap = Deadline(timeout), _SHORTEST_NAP
                await asyncio.sleep(0)
            elif left := deadline.left():
                await asyncio.sleep(min(left, nap))
                nap = min(2 * nap, _LONGEST_NAP)
            else:
                return

    def seek(self, start: int | datetime) -> None:
        """Goes to that number, or to the first message that was sent, or else journaled, at or after that time.

        What is no longer kept comes as a gap. A time without a zone is local.
        """
        self._seek(start, self._library.bowline_journal_reader_seek, self._library.bowline_journal_reader_seek_time)

    def _unread(self, kind: int, number: int) -> None:
        if (self._entry.kind, self._entry.number) == (END, number):  # otherwise the signal handler has moved the reader
            self._entry.kind = kind

    def _fetch(self, handle: c_void_p, messages_max: int, timeout_ns: int) -> int:
        if messages_max == 0:
            return int(self._library.bowline_journal_reader_next(handle, timeout_ns, byref(self._entry)))
        return int(self._library.bowline_journal_reader_next_batch(
            handle, messages_max, timeout_ns, byref(self._batch), byref(self._entry)))

    def _message(self) -> JournalMessage:
        return self._entry.message()

    def _report(self, handle: c_void_p) -> _Report:
        entry = self._entry
        if entry.kind in INGEST_EVENTS:
            return entry.ingest_event(self.log)
        if entry.kind == RESTARTED:
            self.log = gather(self._library.bowline_journal_reader_log, handle, LogStruct, log_of)[0]
            return JournalRestarted(entry.number, entry.last, entry.epoch)
        return entry.gap() if entry.kind == GAP else JournalRewound(entry.number, entry.last)
