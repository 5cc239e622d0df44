"""Backtests on captures as desks keep them. captures.sh runs this."""

import gzip
import json
import lzma
import os
import pathlib
import resource
import socket
import struct
import subprocess
import tempfile
import time
import unittest
from typing import Any

from exchange import frame, segment

BOWLINE = os.environ["BOWLINE"]
A, B = "224.67.0.199:16642", "224.67.0.200:16642"
DAY = [segment(number, 1 + number % 2) for number in range(1, 101)]
FRAMES = [(at * 1000, frame(A, it)) for at, it in enumerate(DAY)]


def pcap(frames: list[tuple[int, bytes]], snap: int = 65535) -> bytes:
    return struct.pack("<IHH4I", 0xA1B23C4D, 2, 4, 0, 0, snap, 1) + b"".join(
        struct.pack("<4I", *divmod(10**18 + at, 10**9), len(it[:snap]), len(it)) + it[:snap] for at, it in frames)


def zstd(plain: bytes) -> bytes:
    """One frame with one raw block."""
    return struct.pack("<IBI", 0xFD2FB528, 0xA0, len(plain)) + (len(plain) << 3 | 1).to_bytes(3, "little") + plain


def fragments(whole: bytes) -> list[bytes]:
    return [whole[:16] + struct.pack(">3H", 20 + len(part), 7, flags) + whole[22:34] + part
            for flags, part in ((0x2000, whole[34:50]), (2, whole[50:]))]


def ingest(capture: str, lines: str = A, topic: str = "x", keys: str = "format=none speed=max") -> list[str]:
    return ["-o", f"ingest={topic} lines={lines} capture={capture} {keys}"]


class Backtest(unittest.TestCase):
    def setUp(self) -> None:
        self.work = pathlib.Path(tempfile.mkdtemp())
        self.node = ["--name", "backtest", "--device", f"host:{self.work}/group"]
        self.said = ""

    def write(self, name: str, data: bytes) -> None:
        (self.work / name).write_bytes(data)

    def command(self, words: list[str], **how: Any) -> subprocess.CompletedProcess[bytes]:
        done = subprocess.run([BOWLINE, *words, *self.node], cwd=self.work, capture_output=True, timeout=60, **how)
        self.said = done.stderr.decode()
        return done

    def plays(self, options: list[str], expected: list[bytes] = DAY, status: int = 0, **how: Any) -> None:
        done = self.command(["sub", "x", "--until-end", *options], **how)
        self.assertEqual(done.returncode, status, self.said)
        self.assertTrue(done.stdout == b"".join(expected), self.said)

    def fails(self, options: list[str], expected: list[bytes], why: str, status: int = 1, **how: Any) -> None:
        self.plays(options, expected, status, **how)
        self.assertIn(why, self.said)


class Files(Backtest):
    def test_a_ring_of_thousands_needs_few_descriptors(self) -> None:
        day = [segment(number, 1) for number in range(4000)]
        for index in range(2000):  # each file begins at the time at which the one before ends
            plain = pcap([(index + at, frame(A, day[2 * index + at])) for at in (0, 1)])
            self.write(f"day.pcap{(index + 700) % 2000 or ''}", (plain, zstd(plain), gzip.compress(plain))[index % 3])
        for index, empty in enumerate((b"", pcap([]), gzip.compress(b""))):
            self.write(f"day.pcap{2000 + index}", empty)
        self.plays(ingest("day.pcap*"), day, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (200, 200)))

    def test_a_capture_of_another_format_fails(self) -> None:
        self.write("day.pcap", pcap([(0, frame(A, bytes(60)))]))
        self.fails(ingest("day.pcap", keys="format=iex-tp"), [], "has the format iex-tp")

    def test_files_of_one_time_go_by_their_numbers(self) -> None:
        for index in range(12):
            self.write(f"day.pcap{index or ''}", pcap([(0, FRAMES[index][1])]))
        self.plays(ingest("day.pcap*"), DAY[:12])

    def test_a_and_b_fill_each_others_holes(self) -> None:
        day = [segment(number, 1) for number in range(1, 101)]
        for side, (name, line) in enumerate((("a", A), ("b", B))):
            self.write(name, pcap([(at * 10**6, frame(line, it)) for at, it in enumerate(day) if at % 5 != side]))
        for capture in "b capture=a", "{a,b}":
            self.plays(ingest(capture, f"{A},{B}", keys="format=iex-tp speed=max"), day)
            self.assertNotIn("no datagram", self.said)

    def test_a_list_in_a_configuration_file(self) -> None:
        self.write("a, b", pcap(FRAMES[::2]))
        self.write("c", pcap(FRAMES[1::2]))
        table = f"[[ingest]]\ntopic = 'x'\nformat = 'none'\nlines = ['{A}']\ncapture = ".encode()
        self.write("feed.toml", table + b"['a, b', 'c', './c*']")
        self.plays(["--config", "feed.toml"])
        for wrong, why in (b"[]", "must be a path"), (b"['c', 1]", "must be a path"), (b"['', 'c']", "one of its"):
            self.write("feed.toml", table + wrong)
            self.fails(["--config", "feed.toml"], [], f"feed.toml:5:1: key 'capture' of [[ingest]]: {why}", 2)

    def test_an_existing_path_is_no_pattern(self) -> None:
        self.write("day[1]", pcap(FRAMES))
        self.write("day1", pcap(FRAMES[:1]))
        self.plays(ingest("day[1]"))

    def test_what_is_no_capture_fails_the_start_with_advice_that_works(self) -> None:
        (self.work / "day").mkdir()
        self.fails(ingest("day/*"), [], "'day/*': no file matches")
        self.write("day/1", pcap(FRAMES))
        self.fails(ingest("day"), [], "as in 'day/*'")
        self.plays(ingest("day/*"))
        self.write("day/2", lzma.compress(pcap(FRAMES), preset=0))
        self.fails(ingest("day/*"), [], "'day/2': unknown file format")
        self.fails(ingest("-"), [], "pipe the capture in", stdin=subprocess.DEVNULL)
        self.plays(ingest("-"), input=pcap(FRAMES))


class Pipes(Backtest):
    def start(self, options: list[str], **how: Any) -> subprocess.Popen[bytes]:
        node = subprocess.Popen([BOWLINE, "sub", "x", "--json", "--timeout", "60s", *options, *self.node],
                                cwd=self.work, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **how)
        self.addCleanup(node.__exit__, None, None, None)
        self.addCleanup(node.kill)
        self.assertTrue(any(b"topic_started" in line for line in node.stderr))
        return node

    def pipe(self, data: bytes) -> int:
        """Its writer has finished."""
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        os.write(writer, data)
        os.close(writer)
        return reader

    def test_pipes_and_files_are_merged(self) -> None:
        self.write("file", pcap(FRAMES[::3]))
        pipe = self.pipe(zstd(pcap(FRAMES[1::3])))
        self.plays(ingest(f"file capture=/dev/fd/{pipe} capture=/dev/stdin"), pass_fds=[pipe], input=pcap(FRAMES[2::3]))

    def test_a_fifo_is_paced_from_its_first_packet_and_nobody_misses_a_peer(self) -> None:
        os.mkfifo(self.work / "fifo")
        node = self.start([*ingest("fifo", keys="format=none"), "--until-end"])
        time.sleep(0.6)  # the writer is late
        begin = time.monotonic()
        self.write("fifo", pcap([FRAMES[0], (500_000_000, FRAMES[1][1])]))
        out, said = node.communicate(timeout=60)
        self.assertGreater(time.monotonic() - begin, 0.5)
        self.assertEqual((node.returncode, out), (0, DAY[0] + DAY[1]))
        self.assertNotIn(b"no peer", said)

    def test_a_silent_input_delays_neither_a_message_nor_the_stop(self) -> None:
        ours, theirs = socket.socketpair()
        with ours, theirs:
            node = self.start(ingest("-"), stdin=theirs)
            ours.send(zstd(pcap(FRAMES[:2]))[:-9])
            self.assertEqual(node.stdout.read(len(DAY[0])), DAY[0])
            self.assertTrue(os.get_blocking(theirs.fileno()))
            node.terminate()
            self.assertNotIn(b"failed", node.communicate(timeout=60)[1])
            self.assertEqual(node.returncode, 0)

    def test_doctor_checks_files_and_leaves_pipes_alone(self) -> None:
        os.mkfifo(self.work / "fifo")
        self.write("text", b"no capture")
        pipe = self.pipe(b"unread")
        done = self.command(["doctor", *ingest("- capture=fifo capture=text")], stdin=pipe)
        self.assertIn(b"'text': unknown file format", done.stdout)
        self.assertEqual(os.read(pipe, 9), b"unread")

    def test_ingests_share_a_pipe_under_one_name(self) -> None:
        both = pcap([(0, frame(B, DAY[0])), *FRAMES])
        self.fails(ingest("-") + ingest("/dev/stdin", B, "y"), [], "give both the same 'capture'", input=both)
        self.plays(ingest("-") + ingest("-", B, "y"), input=both)


class Failures(Backtest):
    def test_a_capture_that_is_cut_off(self) -> None:
        self.write("day", pcap(FRAMES)[:-1])
        self.fails([*ingest("day"), "--json"], DAY[:-1], "'day': the file is truncated")
        kinds = [json.loads(it).get("kind") for it in self.said.splitlines() if it.startswith("{")]
        self.assertEqual(kinds[:3], ["topic_started", "ingest_failed", "topic_ended"])
        self.assertEqual(self.command(["record", "out", "--topic", "x", *ingest("day")]).returncode, 1)
        self.assertIn("the capture that was played on 'x' is incomplete", self.said)
        self.assertEqual((self.work / "out").read_bytes().count(DAY[-2]), 1)

    def test_a_rotated_file_that_is_cut_off_in_its_first_packet(self) -> None:
        self.write("day", pcap(FRAMES))
        self.write("day1", pcap(FRAMES)[:50])
        self.fails(ingest("day*"), DAY, "'day1': the file is truncated")

    def test_a_pipe_whose_writer_has_failed(self) -> None:
        self.fails(ingest("-"), [], "'-': the capture is empty", input=b"")

    def test_a_snap_length_fails_only_the_ingests_that_it_cuts(self) -> None:
        self.write("day", pcap([(0, frame(B, DAY[1])), *FRAMES], snap=len(FRAMES[1][1]) - 1))
        self.fails(ingest("day"), DAY[1::2], "50 of the lines' 100 datagrams in 'day' were not captured in full")
        self.command(["sub", ">", "--until-end", *ingest("day", A, "y"), *ingest("day", B)])
        self.assertNotIn("ingest 'x' has failed", self.said)
        self.assertIn("ingest 'y' has failed", self.said)
        self.fails(ingest("-"), [], "cut within their headers", input=pcap(FRAMES, snap=34))

    def test_fragments_are_joined_across_files_and_missed(self) -> None:
        for at, it in enumerate(fragments(FRAMES[0][1])):
            self.write(f"day{at}", pcap([(at, it)]))
        self.plays(ingest("day?"), DAY[:1])
        self.fails(ingest("day0"), [], "1 of the lines' 1 datagrams in 'day0' lack IP fragments")

    def test_no_line_is_a_failure_and_one_of_two_a_warning(self) -> None:
        self.write("day", pcap(FRAMES))
        self.fails(ingest("day", B) + ingest("day", A, "y"), [], f"its first goes to {A}/source=10.9.0.9")
        self.plays(ingest("day", f"{A}/source=10.9.0.9,{B}"))
        self.assertIn(f"the capture has no datagram for the line {B}", self.said)


if __name__ == "__main__":
    unittest.main()
