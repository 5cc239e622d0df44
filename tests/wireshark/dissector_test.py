"""Checks tshark's output with wireshark/bowline.lua, in one-pass and two-pass mode.

    dissector_test.py [--write]     --write: save the current output as expected.txt
"""

import os
import pathlib
import re
import shutil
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
        self.assertEqual(self.one(5, "bowline.first.seqno", "bowline.first.message"),
                         [str(0x0807060504030201), str(0x1817161514131211)])
        self.assertEqual(self.one(6, "bowline.frame.kind", "bowline.frame.length", "bowline.frame.total"),
                         ["3,0,0,1", "5,0,7,2", "100"])
        self.assertEqual(self.one(8, "bowline.sack.word", "bowline.ack_delay"),
                         ["0x0123456789abcdef,0x8000000000000001", "3"])
        # Message numbers in the conversation: its FIRST puts message 41 at the first seqno.
        self.assertEqual(self.one(56, "bowline.frame.message"), ["41,42"])
        self.assertEqual(self.one(57, "bowline.frame.message"), ["43,44"])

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
        print("tshark is not installed (./run deps installs it)")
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
