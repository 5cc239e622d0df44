#!/usr/bin/env python3
"""Measures what subscribing by message key and conflation cost and save, and exits with 1 if a figure is above its
bound. Use the release build on a quiet machine with two cores. Messages have 64 bytes.

The bytes are those of a subscriber of 100 of 10,000 keys, on `udp`. They count both directions, with the packets'
headers and the upload of the keys. An unwanted message's instructions are the difference between a publisher with that
remote subscriber and one without, with 256 messages between two polls. Valgrind counts them, and does not see the cache
misses of a large table. The memory is the publisher's, with `keys_max` at its limit. The conflated feed has 100,000
messages a second for 10,000 keys, whose popularity follows Zipf's law, and the handler takes 50 µs for each. No changed
key may go unshown for longer than the lag plus two passes.
"""

import argparse
import json
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import NamedTuple


class Row(NamedTuple):
    name: str
    value: float
    unit: str
    bound: float | None = None


def figures_of(*command: str) -> dict[str, float]:
    lines = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()
    return {name: float(value) for name, value in map(str.split, lines)}


def wire_bytes(program: str, folder: str) -> Iterator[Row]:
    for pace, percent in figures_of(program, "bytes").items():
        yield Row(f"bytes for 1% of the keys, {pace}", percent, "% of the topic's", 3)


def instructions(program: str, folder: str) -> Iterator[Row]:
    """Takes the least of each case's rounds; see tests/bench/rounds.hpp."""
    subprocess.run(["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
                    f"--callgrind-out-file={folder}/counts.%p", program, "instructions"], check=True)
    counts: dict[str, float] = {}
    for path in pathlib.Path(folder).glob("counts.*.*"):
        text = path.read_text(errors="replace")
        messages, name = re.findall(r"^desc: Trigger: Client Request: (\d+) (.*)", text, re.M)[0]
        each = int(re.findall(r"^totals: (\d+)", text, re.M)[0]) / int(messages)
        counts[name] = min(each, counts.get(name, each))
    for keys in 10_000, 1_000_000:  # tests/bench/market_instructions_test.py bounds these
        yield Row(f"unwanted message, 1,000,000 keys, subscriber of {keys:,}",
                  counts[f"unwanted {keys}"] - counts["alone 1000000"], "instructions")
    for keys in 10_000, 2_000_000:
        yield Row(f"keyed send, {keys:,} keys", counts[f"alone {keys}"], "instructions")


def memory(program: str, folder: str) -> Iterator[Row]:
    for keys in 10_000, 2_000_000:
        resident = figures_of(program, "memory", str(keys))["bytes"]
        yield Row(f"resident memory, {keys:,} keys in use of 2,097,152", resident / 2**20,
                  f"MiB, {resident / keys:.0f} B a key")


def age(program: str, folder: str) -> Iterator[Row]:
    """A pass is the time that the handler takes for the most keys that were changed and unshown at one moment."""
    for name, device in ("host", f"host:{folder}/group"), ("udp", "udp"):
        figure = figures_of(program, "age", device)
        lag, one_pass = figure["lag"], figure["pass"]
        yield Row(f"{name}: one pass over {figure['changed']:,.0f} changed keys", one_pass,
                  f"ms, lag {lag:.0f} ms, {figure['shown']:.0f}% shown")
        yield Row(f"{name}: age, median", figure["median"], "ms")
        yield Row(f"{name}: age, p99", figure["p99"], "ms")
        yield Row(f"{name}: age, max", figure["max"], "ms", lag + one_pass)
        # A key that changes just after a pass has begun can be the last of the next pass.
        yield Row(f"{name}: longest that a changed key went unshown", figure["unshown"], "ms", lag + 2 * one_pass)


def main() -> int:
    parts = {"bytes": wire_bytes, "instructions": instructions, "memory": memory, "age": age}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", nargs="?", default="build/bench/market/market-bench")
    parser.add_argument("--only", action="append", choices=parts, help="may be repeated")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write the samples, for ../figures.sh")
    arguments = parser.parse_args()
    published = []
    has_missed = False
    with tempfile.TemporaryDirectory(prefix="bowline-market.") as folder:
        for part in arguments.only or parts:
            for row in parts[part](arguments.program, folder):
                misses = row.bound is not None and not 0 < row.value <= row.bound
                verdict = "" if row.bound is None else f"at most {row.bound:.0f}{': MISSED' if misses else ''}"
                print(f"{row.name:<58}{row.value:9.2f} {row.unit:<26}{verdict}".rstrip(), flush=True)
                has_missed = has_missed or misses
                published.append({"name": row.name, "unit": row.unit.partition(",")[0],
                                  "samples": {"measured": [row.value]}})
    if arguments.json:
        arguments.json.write_text(json.dumps(published))
    return int(has_missed)


if __name__ == "__main__":
    sys.exit(main())
