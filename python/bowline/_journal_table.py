"""A period of a journal as a table of pandas or Arrow. Those and numpy are imported only by these calls."""

from __future__ import annotations

import importlib
import os
from collections.abc import Iterable, Iterator
from datetime import datetime
from itertools import chain, pairwise
from typing import Any, NamedTuple

from ._errors import Error
from ._journal_batch import JournalBatch
from ._journal_items import GapCause, JournalIngestGap, JournalMessage
from ._journal_logs import JournalLog
from ._journal_merge import MergedGap, MergedJournalReader, MergedRewound
from ._journal_reader import JournalReader
from ._symbols import Key
from ._times import datetime_of, ns_of

_Source = str | os.PathLike[str] | Iterable[JournalLog]

_GAPS = (*(cause.name.lower() for cause in GapCause if cause is not GapCause.NONE), "rewound", "ingest")
# A topic's send times can decrease, as when several threads publish. So this much more is read on both sides.
_MARGIN_NS = 10**9
_NEVER = 2**63 - 1


class _Part(NamedTuple):
    """Consecutive rows, as one numpy array for each column."""

    times_ns: Any
    logs: Any
    numbers: Any
    keys: Any
    flags: Any  # as in a JournalBatch
    lengths: Any  # of the payloads
    gaps: Any  # places in _GAPS; -1 for a message
    missing: Any


_TYPES = _Part("int64", "uint32", "uint64", "uint64", "uint8", "int64", "int8", "uint64")


def _require(module: str, extra: str) -> Any:
    try:
        return importlib.import_module(module)
    except ImportError as error:
        raise Error(f"journal_to_{extra}() needs {module}, which cannot be imported ({error}): run "
                    f"`pip install {module}`") from error


def _check_period(start: datetime | None, end: datetime | None) -> None:
    for name, time in ("start", start), ("end", end):
        if time is not None and not isinstance(time, datetime):
            raise TypeError(f"{name} must be a datetime or None, not {type(time).__name__}")
    if start is not None and end is not None and ns_of(end) < ns_of(start):
        raise ValueError(f"the period ends at {end}, which is before its start at {start}")


def _expired(log: JournalLog, start: datetime) -> Iterator[MergedGap]:
    """A reader that seeks a time before the oldest kept message goes there without a gap."""
    first = log.epochs[0].first if log.epochs else 1
    if first < log.oldest:
        with JournalReader(log, start=start) as reader:
            item = reader.read()
        if (item is None and log.newest < log.oldest) or (
                isinstance(item, JournalMessage) and item.number == log.oldest):
            yield MergedGap(first, log.oldest - 1, GapCause.EXPIRED, None, log)


class _Period:
    """Reads the rows. `rows` has them all, and `payloads` the bytes of the messages in a few pieces."""

    def __init__(self, numpy: Any, source: _Source, pattern: str | None, start: datetime | None, end: datetime | None,
                 keys: Iterable[Key] | None) -> None:
        _check_period(start, end)
        self._numpy = numpy
        self._start_ns, self._end_ns = 0 if start is None else ns_of(start), _NEVER if end is None else ns_of(end)
        self._latest_ns = -1  # of the messages that have been read
        self._no_rows = _Part(*(numpy.empty(0, kind) for kind in _TYPES))
        self._parts = [self._no_rows]
        self._early_gaps: dict[int, list[int]] = {}  # by log, the places in `_parts` of gaps met before the start
        self.payloads: list[bytes] = []
        earlier = None if start is None else datetime_of(self._start_ns - _MARGIN_NS)
        with MergedJournalReader(source, pattern, keys=keys, start=earlier, report_ingest_events=True) as reader:
            self.logs = reader.logs
            self._places = {log.path: place for place, log in enumerate(self.logs)}
            expired = [] if start is None else [gap for log in self.logs for gap in _expired(log, start)]
            for item in chain(expired, reader.batches()):
                if isinstance(item, JournalBatch):
                    self._add_messages(item)
                elif self._latest_ns < self._end_ns:
                    self._add_report(item)
                if self._latest_ns - _MARGIN_NS >= self._end_ns:
                    break
        self.rows = _Part(*map(numpy.concatenate, zip(*self._parts)))
        self._parts.clear()
        self.is_gap = self.rows.gaps >= 0

    def has_flag(self, flag: int) -> Any:
        return self.rows.flags & flag != 0

    def names(self, field: str) -> tuple[Any, list[str]]:
        """Each row's place in a sorted list of the topics or the publishers, and that list."""
        of_logs = [getattr(log, field) for log in self.logs]
        places = {name: place for place, name in enumerate(sorted({*of_logs}))}
        return self._numpy.array([places[name] for name in of_logs], "int32")[self.rows.logs], [*places]

    def offsets(self) -> Any:
        """Where each row begins in the joined payloads, and then where the last one ends."""
        return self._numpy.concatenate([self._numpy.zeros(1, "int64"), self.rows.lengths.cumsum()])

    def _add_messages(self, batch: JournalBatch) -> None:
        """A message counts as at most the margin older than those before it, so that it is in some period."""
        numpy = self._numpy
        columns = batch.times_ns, batch.log_indices, batch.numbers, batch.keys, batch.flags
        times_ns, logs, numbers, keys, flags = map(numpy.asarray, columns)
        latest_ns = numpy.maximum(numpy.maximum.accumulate(times_ns), self._latest_ns)
        self._latest_ns = int(latest_ns[-1])
        if self._early_gaps:  # one that is followed by a message from before the start lies before it too
            for log in numpy.unique(logs[latest_ns < self._start_ns]).tolist():
                for place in self._early_gaps.pop(log, []):
                    self._parts[place] = self._no_rows
        counted_ns = numpy.maximum(times_ns, latest_ns - _MARGIN_NS)
        is_inside = (counted_ns >= self._start_ns) & (counted_ns < self._end_ns)
        lengths = numpy.diff(numpy.asarray(batch.offsets).astype("int64"))
        part = _Part(times_ns, logs, numbers, keys, flags, lengths, numpy.full(len(batch), -1, "int8"),
                     numpy.zeros(len(batch), "uint64"))
        if is_inside.all():
            self._parts.append(part)
            self.payloads.append(batch.payloads)
        elif is_inside.any():
            self._parts.append(_Part(*(column[is_inside] for column in part)))
            self.payloads.append(numpy.frombuffer(batch.payloads, "uint8")[is_inside.repeat(lengths)].tobytes())

    def _add_report(self, report: object) -> None:
        if isinstance(report, MergedGap):
            gap = report.cause.name.lower()
        elif isinstance(report, (MergedRewound, JournalIngestGap)):
            gap = "rewound" if isinstance(report, MergedRewound) else "ingest"
        else:
            return
        row = _Part(0, self._places[report.log.path], report.first, 0, 0, 0, _GAPS.index(gap),
                    report.last + 1 - report.first)
        if self._latest_ns < self._start_ns:
            self._early_gaps.setdefault(row.logs, []).append(len(self._parts))
        self._parts.append(_Part(*(self._numpy.array([value], kind) for value, kind in zip(row, _TYPES))))


def journal_to_pandas(source: _Source, pattern: str | None = None, /, *, start: datetime | None = None,
                      end: datetime | None = None, keys: Iterable[Key] | None = None) -> Any:
    """Returns a pandas.DataFrame of the messages from `start` up to, but not including, `end`.

    The other arguments and the order are those of MergedJournalReader. Both ends are compared with the column `time`,
    which is a message's send time, or else the time at which it was journaled. A time without a zone is local.

    The columns are time, has_send_time, topic, publisher, number, key, retires_key, data, gap and missing. A gap that
    may lie in the period is a row too: `gap` has its cause, and `missing` messages are lacking from `number` on.
    """
    pandas, numpy = _require("pandas", "pandas"), _require("numpy", "pandas")
    period = _Period(numpy, source, pattern, start, end, keys)
    rows, payloads = period.rows, b"".join(period.payloads)
    period.payloads.clear()
    times = rows.times_ns.view("datetime64[ns]")
    times[period.is_gap] = numpy.datetime64("NaT", "ns")
    data = numpy.empty(len(times), object)
    data[:] = [payloads[begin:stop] for begin, stop in pairwise(period.offsets().tolist())]
    data[period.is_gap] = None
    return pandas.DataFrame({
        "time": pandas.DatetimeIndex(times).tz_localize("UTC"),
        "has_send_time": period.has_flag(JournalBatch.HAS_SEND_TIME),
        "topic": pandas.Categorical.from_codes(*period.names("topic")),
        "publisher": pandas.Categorical.from_codes(*period.names("publisher")),
        "number": rows.numbers,
        "key": pandas.arrays.IntegerArray(rows.keys, ~period.has_flag(JournalBatch.HAS_KEY)),
        "retires_key": period.has_flag(JournalBatch.RETIRES_KEY),
        "data": data,
        "gap": pandas.Categorical.from_codes(rows.gaps, _GAPS),
        "missing": rows.missing})


def journal_to_arrow(source: _Source, pattern: str | None = None, /, *, start: datetime | None = None,
                     end: datetime | None = None, keys: Iterable[Key] | None = None) -> Any:
    """Like journal_to_pandas(), but returns a pyarrow.Table, and makes no object for each message."""
    arrow, numpy = _require("pyarrow", "arrow"), _require("numpy", "arrow")
    period = _Period(numpy, source, pattern, start, end, keys)
    rows = period.rows

    def coded(places: Any, names: Iterable[str]) -> Any:
        return arrow.DictionaryArray.from_arrays(arrow.array(places, mask=places < 0),
                                                 arrow.array([*names], arrow.string()))

    buffers = numpy.packbits(~period.is_gap, bitorder="little"), period.offsets(), b"".join(period.payloads)
    return arrow.table({
        "time": arrow.array(rows.times_ns, arrow.timestamp("ns", "UTC"), mask=period.is_gap),
        "has_send_time": period.has_flag(JournalBatch.HAS_SEND_TIME),
        "topic": coded(*period.names("topic")),
        "publisher": coded(*period.names("publisher")),
        "number": rows.numbers,
        "key": arrow.array(rows.keys, mask=~period.has_flag(JournalBatch.HAS_KEY)),
        "retires_key": period.has_flag(JournalBatch.RETIRES_KEY),
        "data": arrow.Array.from_buffers(arrow.large_binary(), len(rows.numbers), [*map(arrow.py_buffer, buffers)]),
        "gap": coded(rows.gaps, _GAPS),
        "missing": rows.missing})
