"""Bounds the instructions of the thread that reads an ingest's capture. Usage: capture_instructions_test.py BOWLINE"""

import pathlib
import re
import struct
import subprocess
import sys
import tempfile

from bounds import judge

DATAGRAMS = 4000
INSTRUCTIONS_MAX = 1200  # for a datagram of 256 bytes. It has room for the wake-ups, whose number varies
FOR_EACH_BYTE_MAX = 2  # a loop over the bytes takes 5 to 7


def capture_of(payload_bytes):
    ip = struct.pack(">HHIBBH8B", 0x4500, 28 + payload_bytes, 0, 1, 17, 0, 198, 18, 0, 9, 239, 0, 0, 1)
    frame = bytes(12) + b"\x08\x00" + ip + struct.pack(">4H", 9, 5000, 8 + payload_bytes, 0) + b"x" * payload_bytes
    return struct.pack("<IHH4I", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1) + b"".join(
        struct.pack("<4I", 1_700_000_000, number, len(frame), len(frame)) + frame for number in range(DATAGRAMS))


def count_for_each_datagram(bowline, payload_bytes):
    with tempfile.TemporaryDirectory(prefix="bowline-capture.") as folder:
        pathlib.Path(folder, "day.pcap").write_bytes(capture_of(payload_bytes))
        played = subprocess.check_output(
            ["valgrind", "-q", "--tool=callgrind", "--fair-sched=yes", "--toggle-collect=*CaptureThread::read_all()",
             "--callgrind-out-file=counts", bowline, "sub", "feed", "--until-end", "--lines", "--name", "backtest",
             "--device", "host:./group", "-o", "control_socket=none",
             "-o", "ingest=feed format=none lines=239.0.0.1:5000 capture=day.pcap speed=max"], cwd=folder)
        assert played == (b"x" * payload_bytes + b"\n") * DATAGRAMS
        counts = pathlib.Path(folder, "counts").read_text(errors="replace")
    return int(re.search(r"^totals: (\d+)", counts, re.M)[1]) / DATAGRAMS


def main(bowline):
    short, long = (count_for_each_datagram(pathlib.Path(bowline).resolve(), size) for size in (256, 1400))
    each_byte = (long - short) / (1400 - 256)
    is_met = judge(f"a datagram of 256 bytes: {short:.0f} instructions", 0 < short <= INSTRUCTIONS_MAX)
    is_met &= judge(f"each further byte: {each_byte:.2f} instructions", each_byte <= FOR_EACH_BYTE_MAX)
    return not is_met


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
