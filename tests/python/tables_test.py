"""A period of a journal as a table. Debian has no pyarrow, so the class Arrow runs only through on_version.sh."""

import contextlib
import datetime
import importlib.util
import io
import os
import pathlib
import runpy
import struct
import subprocess
import sys
import time
import unittest
import unittest.mock
import warnings

import bowline
from nodes import PATIENCE, Case, poll_until

ROOT = pathlib.Path(__file__).resolve().parents[2]
leave_out = runpy.run_path(str(ROOT / "tests/left_out.py"))["leave_out"]

COLUMNS = ["time", "has_send_time", "topic", "publisher", "number", "key", "retires_key", "data", "gap", "missing"]
LONG_AGO = datetime.datetime(2000, 1, 1)


def moment():
    """Later than all that has been sent, and not later than all that follows, although it has only microseconds."""
    last = time.time_ns()
    while (now := time.time_ns() // 1000) * 1000 <= last:
        pass
    return datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc) + datetime.timedelta(microseconds=now)


class Tables:
    """The same for both libraries. rows_of() gives a dict for each row, with nanoseconds, and None for a null."""

    def setUp(self):
        if importlib.util.find_spec(self.module) is None:
            leave_out(self, f"needs {self.module}")
        super().setUp()
        self.enterContext(warnings.catch_warnings())
        warnings.filterwarnings("error", module="bowline")  # such as numpy's about what it is going to remove
        self.journal = pathlib.Path(self.folder, "journal")

    def writer(self, **keys):
        return self.node("feed", journal=self.journal, journal_segment_bytes="64KiB", **keys)

    def rows(self, *columns, pattern=None, **keywords):
        rows = self.rows_of(self.read(self.journal, pattern, **keywords))
        return [tuple(row[column] for column in columns) for row in rows] if columns else rows

    def test_each_column_has_what_a_reader_gives(self):
        with self.writer() as feed:
            stamped, plain = feed.publish("md.a", timestamps=True), feed.publish("md.b")
            stamped.send(b"\0\xff\n", key=2**64 - 1), stamped.send(b""), stamped.retire_key(0, b"zeros\0\0")
            plain.send(b"plain", key="ACME"), feed.publish("other").send(b"")
        expected = [dict(zip(COLUMNS, (it.send_time_ns or it.time_ns, it.log.topic == "md.a", it.log.topic, "feed",
                                       it.number, it.key, it.retires_key, it.data, None, 0)))
                    for it in bowline.MergedJournalReader(self.journal, "md.*")]
        self.assertEqual([(it["key"], it["retires_key"]) for it in expected],
                         [(2**64 - 1, False), (None, False), (0, True), (bowline.symbol_key("ACME"), False)])
        self.assertEqual(self.rows(pattern="md.*"), expected)
        self.assertEqual([*self.rows()[0]], COLUMNS)
        self.assertEqual(self.rows("data", pattern="md.*", keys=["ACME"]), [(b"",), (b"plain",)])
        logs = [log for log in bowline.list_journal(self.journal) if log.topic == "md.b"]
        self.assertEqual(self.rows_of(self.read(logs)), expected[3:])

    def test_both_ends_are_send_times_although_the_journal_was_written_later(self):
        with self.writer(journal_write_delay="1h", journal_sync_delay="1h") as feed:
            topics, moments = [feed.publish(name, timestamps=True) for name in "ab"], []
            for count in 3, 5000, 2:  # the period spans batches
                moments.append(moment())
                for topic in topics:
                    topic.send_all([b"x"] * count, PATIENCE)
        _, start, end = moments
        self.assertGreater([*bowline.JournalReader(self.journal, "a")][2].time, start)
        self.assertEqual(self.rows("topic", "number", start=start, end=end),
                         [(topic, number) for topic in "ab" for number in range(4, 5004)])
        self.assertEqual(self.rows(end=start) + self.rows(start=start, end=end) + self.rows(start=end), self.rows())
        self.assertEqual(self.rows("number", start=end.astimezone().replace(tzinfo=None)), [(5004,), (5005,)] * 2)

    def publish_out_of_order(self, lag):
        """Message 2 is sent before the returned time, and message 1 is sent `lag` seconds after it."""
        with self.writer() as feed:
            topic = feed.publish("t", timestamps=True)
            sender = topic.open_sender()
            sender.send(b"sent first")
            between = moment()
            time.sleep(lag)
            topic.send(b"sent second")
            poll_until(feed, lambda _: topic.status().sent == 2)
        self.assertEqual(self.rows("data"), [(b"sent second",), (b"sent first",)])
        return between

    def test_a_message_that_another_has_overtaken_is_in_the_period_of_its_send_time(self):
        between = self.publish_out_of_order(0)
        self.assertEqual(self.rows("number", "data", end=between), [(2, b"sent first")])
        self.assertEqual(self.rows("number", "data", start=between), [(1, b"sent second")])

    def test_one_that_is_overtaken_by_more_than_the_margin_is_in_a_later_period(self):
        between = self.publish_out_of_order(0.02)
        with unittest.mock.patch("bowline._journal_table._MARGIN_NS", 10**7):
            self.assertEqual([self.rows("number", end=between), self.rows("number", start=between)], [[], [(1,), (2,)]])

    def test_an_empty_period_has_the_same_columns(self):
        with self.writer() as feed:
            feed.publish("t").send(b"")
        whole = self.read(self.journal)
        for period in {"end": LONG_AGO}, {"start": datetime.datetime.max}, {"start": LONG_AGO, "end": LONG_AGO}:
            empty = self.read(self.journal, **period)
            self.assertEqual((len(empty), self.types_of(empty)), (0, self.types_of(whole)))

    def numbers_in(self, rows):
        return [number for first, missing in rows for number in range(first, first + max(missing, 1))]

    def test_a_gap_is_a_row_in_its_place(self):
        with self.writer() as feed:
            topic = feed.publish("t", timestamps=True)
            for _ in range(10):
                topic.wait_for_sync(topic.send_all([bytes(1000)] * 30), PATIENCE)
        os.remove(sorted(self.journal.glob("*/*.seg"))[2])
        gap, = [it for it in bowline.JournalReader(self.journal, "t") if isinstance(it, bowline.JournalGap)]
        self.assertEqual([row for row in self.rows() if row["gap"]], [dict(zip(COLUMNS, (
            None, False, "t", "feed", gap.first, None, False, None, "missing", gap.last + 1 - gap.first)))])
        self.assertEqual(self.numbers_in(self.rows("number", "missing")), [*range(1, 301)])
        times = {it.number: it.send_time for it in bowline.JournalReader(self.journal, "t") if it != gap}
        self.assertEqual({*self.rows("gap", end=times[1] + datetime.timedelta(microseconds=1))}, {(None,)})
        self.assertEqual({*self.rows("gap", start=times[300])}, {(None,)})
        inside = times[gap.first - 1] + (times[gap.last + 1] - times[gap.first - 1]) / 2
        self.assertEqual(self.rows("gap", start=inside, end=times[gap.last + 1]), [("missing",)])

    def test_a_period_that_begins_before_the_oldest_kept_message_says_so(self):
        with self.writer(journal_retain_bytes="64KiB") as feed:
            topic = feed.publish("t", timestamps=True)
            for _ in range(10):
                topic.wait_for_sync(topic.send_all([bytes(1000)] * 30), PATIENCE)
            poll_until(feed, lambda _: bowline.list_journal(self.journal)[0].oldest > 1)
            late = moment()
            topic.send(b"")
        rows = self.rows("number", "missing", "gap", start=LONG_AGO)
        self.assertEqual((rows[0][2], self.numbers_in(row[:2] for row in rows)), ("expired", [*range(1, 302)]))
        self.assertEqual(self.rows("number", "gap", start=late), [(301, None)])

    def test_what_an_ingest_has_missed_is_a_row(self):
        def packet(number):
            udp = struct.pack(">4H", 5000, 5000, 10, 0) + struct.pack(">H", number)
            ip = struct.pack(">BBHHHBBH4B4B", 0x45, 0, 20 + len(udp), 0, 0, 64, 17, 0, 10, 0, 0, 1, 233, 1, 1, 1)
            frame = bytes(12) + b"\x08\0" + ip + udp
            return struct.pack("<4I", 1, number, len(frame), len(frame)) + frame

        capture = pathlib.Path(self.folder, "feed.pcap")
        capture.write_bytes(struct.pack("<IHHiIII", 0xa1b2c3d4, 2, 4, 0, 0, 65535, 1) + packet(11) + packet(15))
        with self.writer(ingest=f"x format=custom number=0:2:big lines=233.1.1.1:5000 capture={capture}") as feed:
            poll_until(feed, lambda _: [log.newest for log in bowline.list_journal(self.journal)] == [2])
        self.assertEqual(self.rows("number", "gap", "missing"), [(1, None, 0), (12, "ingest", 3), (2, None, 0)])

    def test_mistakes_are_explained(self):
        with self.writer() as feed:
            feed.publish("t").send(b"")
        self.assertRaisesRegex(TypeError, "end must be a datetime", self.read, self.journal, end="12:00")
        self.assertRaisesRegex(ValueError, "before its start", self.read, self.journal, start=moment(), end=LONG_AGO)
        self.assertRaises(bowline.ConfigurationError, self.read, self.journal, "nothing")
        with unittest.mock.patch.dict(sys.modules, {self.module: None}):
            self.assertRaisesRegex(bowline.Error, f"pip install {self.module}", self.read, self.journal)


class Pandas(Tables, Case):
    module, read = "pandas", staticmethod(bowline.journal_to_pandas)

    def rows_of(self, frame):
        import pandas
        columns = [[None if pandas.isna(it) else it.value if name == "time" else it for it in frame[name].tolist()]
                   for name in frame]
        return [dict(zip(frame, row)) for row in zip(*columns)]

    def types_of(self, frame):
        return [*map(str, frame.dtypes)]

    def test_a_time_of_the_table_selects_exactly_its_row(self):
        with self.writer() as feed:
            feed.publish("t", timestamps=True).send_all([b""] * 100)
        times = self.read(self.journal)["time"].drop_duplicates()
        for start, end in zip(times.index[:20], times.index[1:]):
            self.assertEqual(self.rows("number", start=times[start], end=times[end]),
                             [(it + 1,) for it in range(start, end)])

    def test_the_example_of_the_reference_counts_the_last_minute(self):
        with self.writer() as feed:
            feed.publish("md.x", timestamps=True).send_all([b""] * 3)
        section = (ROOT / "docs/reference/PYTHON.md").read_text().split("### A period as a table")[1]
        self.change_directory(self.folder)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            exec(section.split("```python")[1].split("```")[0], {})
        self.assertEqual(output.getvalue(), "3 rows, 0 messages are missing\n")

    def test_the_package_imports_none_of_these_libraries_by_itself(self):
        program = "import bowline, sys; sys.exit(bool({'numpy', 'pandas', 'pyarrow'} & {*sys.modules}))"
        self.assertEqual(subprocess.run([sys.executable, "-c", program], timeout=PATIENCE).returncode, 0)


class Arrow(Tables, Case):
    module, read = "pyarrow", staticmethod(bowline.journal_to_arrow)

    def rows_of(self, table):
        table.validate(full=True)
        return table.set_column(0, "time", table["time"].cast("int64")).to_pylist()

    def types_of(self, table):
        return table.schema


if __name__ == "__main__":
    unittest.main()
