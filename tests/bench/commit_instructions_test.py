"""Bounds the instructions and system calls that the polling threads spend on a 64-byte message of a replicated topic,
from its submission until the submitter's own subscription has it. Usage: commit_instructions_test.py COMMIT_HOST
"""

import pathlib
import re
import subprocess
import sys
import tempfile

from bounds import judge

# Instructions and system calls, for the release build of g++ 12. Lower them with every gain.
BOUNDS = {
    "commit, all nodes": (21000, 0.05),
    "commit, leader": (9000, 0.05),
    "flood, leader": (410, 0.05),
    "flood, publisher with a journal": (90, 0.05),
}


def main(program):
    rounds = {name: [] for name in BOUNDS}
    with tempfile.TemporaryDirectory(prefix="bowline-commit.") as folder:
        subprocess.run(["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
                        "--collect-systime=yes", f"--callgrind-out-file={folder}/counts.%p", program, folder],
                       check=True)
        for path in pathlib.Path(folder).glob("counts.*.*"):
            text = path.read_text(errors="replace")
            messages, name = re.search(r"^desc: Trigger: Client Request: (\d+) (.*)", text, re.M).groups()
            totals = re.search(r"^totals: (\d+) ?(\d*)", text, re.M).groups()  # a last count of 0 is left out
            rounds[name].append([int(total or 0) / int(messages) for total in totals])
    is_exceeded = False
    for name, (instructions_max, calls_max) in BOUNDS.items():
        instructions, calls = map(min, zip(*rounds[name]))  # see rounds.hpp
        is_exceeded |= not judge(f"{name}: {instructions:.0f} instructions, at most {instructions_max}; "
                                 f"{calls:.2f} system calls, at most {calls_max}",
                                 0 < instructions <= instructions_max and calls <= calls_max)
    return is_exceeded


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
