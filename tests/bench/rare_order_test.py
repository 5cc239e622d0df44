"""Bounds the cache lines that a trader finds cold between a tick and its order, if the caches were emptied 1 ms before.
Meanwhile there was silence, or a flow of ticks that got no order. Usage: rare_order_test.py PROGRAM
"""

import pathlib
import re
import subprocess
import sys
import tempfile

from bounds import judge, save_counts

# Code and data together, for the release build of g++ 16.
BOUNDS = {"ingest-flowing": 25, "ingest-silent": 35, "topic-flowing": 25, "topic-silent": 35}


def misses(program):
    """The median of each case. With tiny first-level caches, a miss in the last level is a line's first use."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["valgrind", "--log-file=/dev/null", "--tool=callgrind", f"--callgrind-out-file={folder}/dump",
                        "--cache-sim=yes", "--instr-atstart=no", "--collect-atstart=no", "--I1=128,2,64",
                        "--D1=128,2,64", f"--LL={2 << 20},32,64", program, folder], check=True)
        found = {}
        for dump in pathlib.Path(folder).glob("dump.*"):
            text = dump.read_text()
            events, totals = (re.search(rf"(?m)^{key}: (.*)", text)[1].split() for key in ("events", "totals"))
            counts = dict.fromkeys(events, 0) | dict(zip(events, map(int, totals)))
            found.setdefault(re.search(r"Client Request: ([\w-]+)", text)[1], []).append(
                counts["ILmr"] + counts["DLmr"] + counts["DLmw"])
    return {case: sorted(samples)[len(samples) // 2] for case, samples in found.items()}


def main(program):
    found = misses(program)
    save_counts("rare-order", found)
    return not all([judge(f"{case}: {found[case]} cold lines, at most {most}", 0 < found[case] <= most)
                    for case, most in BOUNDS.items()])


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
