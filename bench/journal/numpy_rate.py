#!/usr/bin/env python3
"""Writes a journal, and compares the rate at which numpy gets its messages with that of the C++ reader.

Usage: numpy_rate.py BUILD_DIRECTORY [MESSAGES]

The messages have 64 bytes, and there are 10 million unless you say otherwise. The journal is in a temporary directory,
and is read from the kernel's cache. Each rate is the median of three passes.
"""

import importlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

MESSAGE_BYTES = 64


def load(open_reader: Callable[[], Any], count: int) -> float:
    """Returns the seconds that it takes to fill arrays with the numbers, times, keys and payloads of all messages."""
    numpy = importlib.import_module("numpy")
    start = time.perf_counter()
    numbers, times, keys = (numpy.empty(count, kind) for kind in ("u8", "i8", "u8"))
    payloads = numpy.empty((count, MESSAGE_BYTES // 8), "u8")
    end = 0
    with open_reader() as reader:
        for batch in reader.batches():
            rows = slice(end, end := end + len(batch))
            numbers[rows], times[rows], keys[rows] = batch.numbers, batch.times_ns, batch.keys
            payloads[rows] = numpy.frombuffer(batch.payloads, "u8").reshape(len(batch), -1)
    seconds = time.perf_counter() - start
    if end != count or not numpy.array_equal(numbers, payloads[:, 0]):  # each message begins with its number
        raise SystemExit("the arrays do not have the messages that were written")
    return seconds


def main(build: pathlib.Path, count: int) -> None:
    os.environ["BOWLINE_LIBRARY"] = str(build / "engine/libbowline.so.1")
    sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "python"))
    bowline = importlib.import_module("bowline")
    cpus = sorted(os.sched_getaffinity(0))
    with tempfile.TemporaryDirectory() as folder:
        words = [build / "bench/journal/journal-bench", "read", folder, cpus[0], cpus[-1], MESSAGE_BYTES, count]
        native = json.loads(subprocess.run([*map(str, words)], check=True, stdout=subprocess.PIPE).stdout)
        rows = {"C++, next()": native["next_ns"] / 1e9, "C++, next_batch()": native["next_batch_ns"] / 1e9}
        journal = folder + "/journal"
        for name, open_reader in (("numpy, JournalReader", lambda: bowline.JournalReader(journal, "bench")),
                                  ("numpy, MergedJournalReader", lambda: bowline.MergedJournalReader(journal))):
            rows[name] = statistics.median(load(open_reader, count) for _ in range(3))
    print(f"{count:,} messages of {MESSAGE_BYTES} bytes")
    for name, seconds in rows.items():
        print(f"{name:27} {seconds:7.3f} s {count / seconds / 1e6:7.1f} million per second")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or not all(word.isdigit() and int(word) > 0 for word in sys.argv[2:]):
        raise SystemExit(__doc__)
    main(pathlib.Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) == 3 else 10_000_000)
