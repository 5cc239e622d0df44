"""Bounds the cache lines and pages that one end touches for a lone 64-byte message, from the send to the handler of
the answer. "cold" is all of them; "polled" those that an idle engine does not keep warm.
Usage: lone_message_test.py PROGRAM
"""

import pathlib
import re
import subprocess
import sys
import tempfile

from bounds import judge, save_counts

UNITS = {"lines": 64, "pages": 4096}
# (code, data) for the release build of g++ 16, with a few to spare for alignment. Lower them with every gain. What
# stays cold on memif is the driver's: callgrind ignores prefetches.
BOUNDS = {
    ("host", "lines"): {"cold": (48, 64), "polled": (10, 12)},
    ("host", "pages"): {"cold": (10, 24), "polled": (2, 4)},
    ("memif", "lines"): {"cold": (210, 152), "polled": (66, 32)},
    ("memif", "pages"): {"cold": (24, 44), "polled": (7, 10)},
}


def misses(program, device, size):
    """The least of each kind, since a timer only adds to them. With first-level caches of two lines, a miss in the last
    level is a line's first use since the sweep."""
    with tempfile.TemporaryDirectory() as folder:
        spec = f"host:{folder}/group" if device == "host" else f"memif:{folder}/socket"
        subprocess.run(["valgrind", "--log-file=/dev/null", "--tool=callgrind", f"--callgrind-out-file={folder}/dump",
                        "--cache-sim=yes", "--instr-atstart=no", "--collect-atstart=no", "--I1=128,2,64",
                        "--D1=128,2,64", f"--LL={2 << 20},32,{size}", program, spec, str(size)], check=True)
        found = {}
        for dump in pathlib.Path(folder).glob("dump.*"):
            text = dump.read_text()
            events, totals = (re.search(rf"(?m)^{key}: (.*)", text)[1].split() for key in ("events", "totals"))
            counts = dict.fromkeys(events, 0) | dict(zip(events, map(int, totals)))
            found.setdefault(re.search(r"Client Request: (\w+)", text)[1], []).append(
                (counts["ILmr"], counts["DLmr"] + counts["DLmw"]))
    return {kind: tuple(map(min, zip(*samples))) for kind, samples in found.items()}


def main(program):
    exceeded = False
    for (device, unit), bounds in BOUNDS.items():
        found = misses(program, device, UNITS[unit])
        for kind, (most_code, most_data) in bounds.items():
            code, data = found[kind]
            name = f"{device}, {kind}: {unit}"
            save_counts("lone-message", {f"{name} of code": code, f"{name} of data": data})
            exceeded |= not judge(
                f"{device}, {kind}: {code} {unit} of code, at most {most_code}; {data} of data, at most {most_data}",
                code <= most_code and data <= most_data and (kind != "cold" or 0 not in (code, data)))
    return exceeded


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
