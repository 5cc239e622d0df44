"""Explores seeds that are new in each run, from every range, and prints them.

usage: new_seeds.py BOWLINE     or, to check and print the ranges: new_seeds.py --list

The ranges are read from the simulator's sources, so a new one needs no entry here. One begins at each constant
kFirst…Seed, and at each number with which a seed is compared. A bound that cannot be read is an error.
"""

import os
import pathlib
import random
import re
import subprocess
import sys

SIM = pathlib.Path(__file__).resolve().parents[2] / "sim"
END = 10**12


def ranges_in(source):
    source = re.sub(r"//.*|(?<=\d)'(?=\d)", "", source)
    constants = dict(re.findall(r"\b(k\w+) = ([^;]+);", source))

    def value_of(text):
        """A sum of numbers and constants."""
        terms = [it.strip() for it in text.split("+")]
        assert all(it.isdigit() or it in constants for it in terms), f"cannot read the seeds' bound '{text}'"
        return sum(int(it) if it.isdigit() else value_of(constants[it]) for it in terms)

    bounds = {1, END, *(value_of(it) for it in re.findall(r"\bkFirst\w*Seed\b", source))}
    for sign, text in re.findall(r"\bseed_?(?:\(\))? ([<>]=?) ([\dk][^;,)}?&|]*)", source):
        bounds.add(value_of(text) + (sign in (">", "<=")))
    return [*map(range, sorted(bounds), sorted(bounds)[1:])]


def main(bowline):
    ranges = ranges_in("".join(it.read_text() for it in SIM.rglob("*.?pp")))
    assert len(ranges) >= 6, f"found only {ranges}"
    if bowline == "--list":
        sample = "kFirstOneSeed = 1'001; f(seed < kFirstOneSeed + 10 || seed > 2'000);"
        assert [it.start for it in ranges_in(sample)] == [1, 1001, 1011, 2001]
        print(*(f"{it[0]}..{it[-1]}" for it in ranges), sep="\n")
        return None
    failed = []
    for each in ranges:
        count = min(len(each), 2500 if each in (ranges[0], ranges[-1]) else 500)  # those without replicas are quicker
        first = random.randint(each.start, each.stop - count)
        seeds = f"{first}..{first + count - 1}"
        print("seeds", seeds, flush=True)
        if subprocess.call([bowline, "sim", "--seeds", seeds, "--jobs", str(len(os.sched_getaffinity(0)))]) != 0:
            failed.append(seeds)
    return f"FAILED: seeds among {', '.join(failed)}" if failed else None


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
