"""Checks tshark's output with wireshark/bowline.lua, in one-pass and two-pass mode.

    dissector_test.py [--write]     --write: save the current output as expected.txt
"""

import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import unittest

import packets

HERE = os.path.dirname(os.path.abspath(__file__))
EXPECTED = os.path.join(HERE, "expected.txt")
SUMMARY = ("frame.number", "_ws.col.Protocol", "_ws.col.Info", "_ws.expert.message")
DISSECT = pathlib.Path(__file__).with_name("dissect.sh")


def tshark(capture, *args):
    # Wireshark does not check UDP checksums unless asked.
    done = subprocess.run([DISSECT, "-r", capture, "-o", "udp.check_checksum:TRUE",
                           *args], capture_output=True, text=True, timeout=60, check=False)
    if done.returncode != 0 or "Lua" in done.stderr:
        raise AssertionError(f"tshark {args} ended with {done.returncode}: {done.stderr}")
    return done.stdout


def fields(capture, names, *args):
    wanted = [word for name in names for word in ("-e", name)]
    text = tshark(capture, "-T", "fields", "-E", "separator=|", *wanted, *args)
    return re.sub(r"\b(True|False)\b", lambda flag: "1" if flag[0] == "True" else "0", text)  # as tshark 4.0 prints flags


class DissectorTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.capture = os.path.join(folder.name, "golden.pcap")
        with open(self.capture, "wb") as out:
            out.write(packets.golden_capture())

    def one(self, number, *names):
        return fields(self.capture, names, "-Y", f"frame.number=={number}").rstrip("\n").split("|")

    def test_summaries_and_findings(self):
        with open(EXPECTED, encoding="utf-8") as file:
            expected = file.read()
        self.maxDiff = None
        for passes in ((), ("-2",)):
            with self.subTest(passes=passes):
                self.assertEqual(fields(self.capture, SUMMARY, *passes), expected)

    def test_every_field_of_the_golden_header(self):
        names = ("slot", "tag", "conn_id", "seqno", "ack_conn_id", "cum_ack", "timestamp", "echo", "window", "flags",
                 "flags.ack", "flags.first", "flags.echo", "flags.boundary")
        # The values of golden_header() in tests/protocol/wire/header_test.cpp.
        self.assertEqual(self.one(1, *("bowline." + name for name in names)), [
            str(0x0201), "0x14131211", str(0x24232221), str(0x34333231), str(0x44434241), str(0x54535251),
            str(0x64636261), str(0x74737271), str(0x8281), "0x29", "1", "0", "1", "1"])

    def test_extensions_and_frames(self):
        names = ("first.seqno", "first.message", "frame.kind", "frame.length", "frame.total", "frame.message", "sack.word",
                 "ack_delay")
        lines = fields(self.capture, ["bowline." + name for name in names]).splitlines()

        def shown(number, *wanted):
            return [lines[number - 1].split("|")[names.index(name)] for name in wanted]
        self.assertEqual(shown(5, "first.seqno", "first.message"),
                         [str(0x0807060504030201), str(0x1817161514131211)])
        self.assertEqual(shown(6, "frame.kind", "frame.length", "frame.total"),
                         ["3,0,0,1", "5,0,7,2", "100"])
        self.assertEqual(shown(8, "sack.word", "ack_delay"),
                         ["0x0123456789abcdef,0x8000000000000001", "3"])
        # Message numbers in the conversation: its FIRST puts message 41 at the first seqno.
        self.assertEqual(shown(56, "frame.message"), ["41,42"])
        self.assertEqual(shown(57, "frame.message"), ["43,44"])

    def test_how_far_the_application_has_got(self):
        golden = packets.golden_capture()
        # The eight bytes of a NEED_FIRST become the extension of a heartbeat.
        old = packets.header(packets.NEED_FIRST, 0, ack_conn=9)
        with open(self.capture, "wb") as out:
            out.write(golden.replace(old, packets.header(packets.HEARTBEAT, 0xC1, ack_conn=9), 1))
        self.assertEqual(self.one(10, "bowline.flags.unhandled", "bowline.flags.handled", "bowline.handled"),
                         ["1", "1", "77"])

    def test_the_frames_and_records_of_topics(self):
        names = ("name", "epoch", "age_ns", "serial", "from", "flags.latest", "flags.shared", "first", "flags.snapshot",
                 "message", "key", "record.length", "data", "part.offset", "part.total", "handled",
                 "snapshot_end", "end")
        text = fields(self.capture, ["bowline.topic." + name for name in names], "-2",
                      "-Y", "frame.number in {82,83,84,86,89,91}")
        shown = [{name: value for name, value in zip(names, line.split("|")) if value} for line in text.splitlines()]
        name, first = 'md.{"%s"}', 2**53 + 1
        self.assertEqual(shown, [
            {"name": name, "epoch": "0x00000000000000e1", "age_ns": "500"},
            {"name": name, "serial": "9,10", "from": f"{2**64 - 1},0", "flags.latest": "1,0", "flags.shared": "0,1"},
            {"name": f"{name},{name}", "serial": "9,10", "first": f"{first},{first}", "flags.snapshot": "1",
             "message": f"{first},{first + 1},{first + 2}", "key": "77", "record.length": "3,0,5",
             "data": f"{b'one'.hex()},{b'three'.hex()}", "snapshot_end": str(first + 3)},
            {"name": name, "message": str(first + 3), "part.offset": "8", "part.total": "16"},
            {"name": ",".join([name] * 5), "first": str(first + 8), "end": ",".join([str(first + 8)] * 4)},
            {"name": f"{name},{name}", "serial": "9,9", "handled": "5,6"}])

    def shown(self, payloads, *names):
        """For each packet, the fields that it has."""
        with open(self.capture, "wb") as out:
            out.write(packets.pcap((1, frame) for frame in payloads))
        text = fields(self.capture, [name if name.startswith("_") else "bowline." + name for name in names])
        return [[value for value in line.split("|") if value] for line in text.splitlines()]

    def test_the_flags_and_bytes_of_a_journal(self):
        contents = (packets.topic_frame(packets.T_OFFER, 0, 0xE2, 0, b"x", flags=1),
                    packets.topic_frame(packets.T_OPEN, 0, 1, 50, struct.pack("<Q", 0xE1), flags=12),
                    packets.topic_frame(packets.T_OPEN, 0, 1, 2**64 - 3, struct.pack("<q", 2**60 + 1), flags=4),
                    packets.topic_frame(packets.T_OPEN, 0, 1, 2**64 - 2),
                    packets.topic_frame(packets.T_START, 0, 1, 40, flags=4),
                    packets.topic_frame(packets.T_OPEN, 0, 1, 50, bytes(7), flags=8))
        frames = [packets.ethernet(1, 2, packets.header(packets.TOPIC_DATA, packets.F_ACK, seqno=seqno, window=1) + it)
                  for seqno, it in enumerate(contents)]
        shown = self.shown(frames, "_ws.col.Info", "topic.flags.journaled", "topic.flags.replay", "topic.flags.rewound",
                           "topic.epoch", "topic.since_ns", "malformed.kind")
        self.assertEqual([[info.partition("win=1 ")[2], *rest] for info, *rest in shown], [
            ["offer x journaled", "1", "0x00000000000000e2"],
            ["open #0 from 50", "1", "0x00000000000000e1"],
            ["open #0 from time", "1", str(2**60 + 1)],
            ["open #0 from birth", "0"],
            ["start x rewound to 40", "1"],
            ["open #0 from 50 (malformed)", "0", "bad_topic_frame"]])

    def test_timestamps_and_submitters(self):
        stamped = struct.pack("<I4sq", 3 << 26 | 12, b"tick", 5)
        submitted = struct.pack("<IQ4sqQQ16s", 0x9C << 24 | 44, 77, b"sell", 6, 9, 1, b"gateway")
        contents = (packets.topic_frame(5, 0, 1, 0, stamped + submitted), packets.topic_frame(32, 0, 1, 2, bytes(64)),
                    packets.topic_frame(5, 0, 1, 0, struct.pack("<I32s", 0x18 << 24 | 32, b"")))
        frames = [packets.ethernet(1, 2, packets.header(packets.TOPIC_DATA, packets.F_ACK, seqno=seqno, window=1) + it)
                  for seqno, it in enumerate(contents)]
        shown = self.shown(frames, "topic.kind", "topic.record.length", "topic.record.time_ns", "topic.key",
                           "topic.record.submission", "topic.record.submitter", "malformed.kind")
        self.assertEqual(shown, [["5", "4,4", "5,6", "77", "9", "gateway"], ["32"], ["5", "bad_topic_frame"]])

    def test_a_list_of_epochs(self):
        contents = (packets.topic_frame(packets.T_OPEN, 0, 1, 1, flags=32),
                    packets.topic_frame(packets.T_EPOCHS, 0, 1, 7, struct.pack("<4Q", 0xE1, 1, 0xE2, 50)),
                    packets.topic_frame(packets.T_EPOCHS, 0, 1, 9, bytes(15)),
                    packets.topic_frame(packets.T_EPOCHS, 0, 1, 9, bytes(16)))
        frames = [packets.ethernet(1, 2, packets.header(packets.TOPIC_DATA, packets.F_ACK, seqno=seqno, window=1) + it)
                  for seqno, it in enumerate(contents)]
        shown = self.shown(frames, "topic.flags.epoch_list", "topic.epochs_before", "topic.first", "malformed.kind")
        self.assertEqual(shown, [["1"], ["7", "1,50"], ["9", "bad_topic_frame"], ["9", "0", "bad_topic_frame"]])

    def test_the_frames_of_order_flow(self):
        frame = packets.topic_frame
        contents = frame(packets.T_HELLO, flags=64), frame(48) + frame(49) + frame(50) + frame(51, 3, 0, 0, bytes(20))
        frames = [packets.ethernet(1, 2, packets.header(packets.TOPIC_DATA, packets.F_ACK, seqno=seqno, window=1) + it)
                  for seqno, it in enumerate(contents)]
        shown = self.shown(frames, "_ws.col.Info", "topic.flags.cause_epochs", "malformed.kind")
        self.assertEqual([[info.partition("win=1 ")[2], *rest] for info, *rest in shown],
                         [["hello", "1"], ["submitter_skip, submitter_stop, results_differ, recalled #3"]])

    def test_the_frames_of_closed_topics(self):
        contents = (b"".join(map(packets.topic_frame, kinds)) for kinds in (range(52, 56), range(56, 60)))
        frames = [packets.ethernet(1, 2, packets.header(packets.TOPIC_DATA, packets.F_ACK, seqno=seqno, window=1) + it)
                  for seqno, it in enumerate(contents)]
        self.assertEqual([info.partition("win=1 ")[2] for info, in self.shown(frames, "_ws.col.Info")],
                         ["clock_request, position, inquiry, serve", "clock, closed, answered, predecessor"])

    def test_a_packet_behind_padding(self):
        data = packets.header(packets.DATA, packets.F_BOUNDARY, seqno=5) + packets.whole(b"order")
        frames = [packets.ethernet(1, 2, it) for it in (bytes(3) + data, bytes(40))]
        padded, zeros = self.shown(frames, "padding", "seqno", "_ws.col.Info")
        self.assertEqual((padded[:2], padded[2].split()[0]), (["000000", "5"], "DATA"))
        self.assertEqual(zeros, ["Malformed (bad_magic): does not begin with Bowline's magic"])

    def test_a_list_of_topics(self):
        frame = packets.topic_frame
        contents = (frame(packets.T_HELLO, flags=2),
                    frame(20, 0, 7, 0, b"md.*"),
                    frame(21, 3, 7, 0xE1, b"md.x") + frame(22, 3, 7, 50, struct.pack("<4QB", 1, 2, 40, 4096, 2)),
                    frame(23, 3, 7, 45, struct.pack("<Q", 5) + b"screen", flags=5) + frame(24, 0, 7),
                    frame(20, 0, 7, 0, b"a b"), frame(21, 4, 7, 1, b"md.*"), frame(22, 3, 7, 1, bytes(32)),
                    frame(23, 3, 7, 1, bytes(8) + b"a\x1b"))
        frames = [packets.ethernet(1, 2, packets.header(packets.TOPIC_DATA, packets.F_ACK, seqno=seqno, window=1) + it)
                  for seqno, it in enumerate(contents)]
        shown = self.shown(frames, "_ws.col.Info", "topic.flags.lists", "topic.list.pattern", "topic.list.synced",
                           "topic.list.journal", "topic.flags.blocks", "malformed.kind")
        self.assertEqual([[info.partition("win=1 ")[2], *rest] for info, *rest in shown[:4]], [
            ["hello", "1"],
            ["list", "md.*"],
            ["list_topic md.x, list_figures md.x sent=50", "40", "2"],
            ["list_subscriber md.x screen lag=5, list_end", "1"]])
        self.assertEqual([line[-1] for line in shown[4:]], ["bad_topic_frame"] * 4)

    def test_a_channel_with_two_lines_a_loss_and_its_repair(self):
        source, frame = 2**63 + 5, packets.topic_frame

        def cast(kind, seqno, content=b"", **fields):
            header = packets.header(kind, conn=5, ack_conn=2**31, seqno=seqno, window=3, **fields)
            return packets.ethernet(1, 2, header + content, port=7726 if kind == packets.CAST_DATA else 7727)

        def message(number):
            return frame(packets.T_RECORDS, 3, number, 0, packets.record(b"m"))
        stream = b"".join([packets.header(packets.TOPIC_DATA, packets.F_ACK, seqno=1, window=1),
                           frame(packets.T_OFFER, 3, 1, 0, b"x"), frame(packets.T_SOURCE, 3, source, 65536),
                           frame(packets.T_CAST, 3, 2**32 - 1), frame(packets.T_UNCAST, 3)])
        shown = self.shown([
            packets.ethernet(1, 2, stream),
            cast(packets.CAST_DATA, 2**32 - 1, message(7)),
            cast(packets.CAST_DATA, 2**32 - 1, message(7), cum_ack=1),
            cast(packets.CAST_DATA, 1),
            cast(packets.CAST_REPORT, 0, struct.pack("<II", 0, 1), cum_ack=256, echo=1),
            cast(packets.CAST_REPAIR, 0, message(8)),
            cast(packets.CAST_REPAIR, 1),
            cast(packets.CAST_DATA, 0, message(8), timestamp=2),
            cast(packets.CAST_REPORT, 1, cum_ack=257, timestamp=2, echo=3),
            cast(packets.CAST_REPORT, 1, bytes(136))],
            "_ws.col.Info", "cast.source", "cast.copy_of", "_ws.expert.message")
        self.assertEqual({line.pop(1) for line in shown}, {hex(source)})
        self.assertEqual(shown, [
            ["TOPIC_DATA seq=1 ack=0 win=1 offer x, source x, cast x from packet 4294967295, uncast x",
             "A new association"],
            ["CAST_DATA line=A seq=4294967295 records x 7"],
            ["CAST_DATA line=B seq=4294967295 records x 7", "2"],
            ["CAST_DATA line=A seq=1 beat", "Gap: 1 packet is missing before this one"],
            ["CAST_REPORT seq=0 limit=256 on the channel, lacks 0+1", "The receiver is missing packets"],
            ["CAST_REPAIR seq=0 records x 8", "Repair"],
            ["CAST_REPAIR seq=1 probe"],
            ["CAST_DATA line=A seq=0 records x 8", "6", "Repair"],
            ["CAST_REPORT seq=1 limit=257 doubtful"],
            ["Malformed (bad_body): a report has up to 16 ranges of 8 bytes",
             "Malformed (bad_body): a report has up to 16 ranges of 8 bytes"]])

    def test_a_greeting(self):
        self.assertEqual(self.one(2, "bowline.hello.from", "bowline.hello.to", "bowline.hello.incarnation"),
                         ["alpha", "b2", "0x1817161514131211"])

    def test_a_greeting_that_accepts_topics(self):
        with open(self.capture, "wb") as out:
            out.write(packets.golden_capture().replace(packets.hexed("01020304 00000000 11"),
                                                       packets.hexed("04000000 00000000 11"), 1))
        shown = fields(self.capture, ("bowline.hello.features.topics",), "-Y", "frame.number in {2,3}")
        self.assertEqual(shown.split(), ["1", "0"])

    def test_the_handshake_of_two_fresh_nodes(self):
        capture = os.path.join(HERE, "fresh_nodes.pcap")  # two `bowline node` processes, captured on a bridge
        names = ("bowline.hello.memory_flags.stream_new", "_ws.expert.message")
        self.assertEqual(set(fields(capture, names, "-Y", "bowline.hello.memory_flags").splitlines()), {"1|"})

    def test_filters_by_finding(self):
        def shown(display_filter):
            return fields(self.capture, ("frame.number",), "-2", "-Y", display_filter).split()
        self.assertEqual(shown("bowline.rotation"), ["69"])
        self.assertEqual(shown("bowline.gap"), ["59", "86"])
        self.assertEqual(shown("bowline.stale_ack"), ["65", "70", "92"])

    def test_other_ports(self):
        self.assertEqual(tshark(self.capture, "-o", "bowline.ports:9000-9001", "-Y", "bowline"), "")
        self.assertNotEqual(tshark(self.capture, "-o", "bowline.ports:7000-8000", "-Y", "bowline"), "")


def main():
    if shutil.which("tshark") is None:
        required = os.environ.get("CI") == "true" or os.environ.get("BOWLINE_REQUIRE_ALL") == "1"
        print("left out: tshark is not installed (./run deps installs it)")
        sys.exit(1 if required else 77)
    if "--write" in sys.argv:
        with tempfile.NamedTemporaryFile() as capture, open(EXPECTED, "w", encoding="utf-8") as out:
            capture.write(packets.golden_capture())
            capture.flush()
            out.write(fields(capture.name, SUMMARY))
        return
    unittest.main()


if __name__ == "__main__":
    main()
