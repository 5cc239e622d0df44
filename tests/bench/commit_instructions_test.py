"""Bounds the instructions and system calls that the polling threads spend on a 64-byte message of a replicated topic,
from its submission until the submitter's own subscription has it. Usage: commit_instructions_test.py COMMIT_HOST
"""

import pathlib
import re
import subprocess
import sys
import tempfile

from bounds import judge, judge_counts

SYSTEM_CALLS_MAX = 0.05  # for each message


def main(program):
    rounds = {}
    with tempfile.TemporaryDirectory(prefix="bowline-commit.") as folder:
        subprocess.run(["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
                        "--collect-systime=yes", f"--callgrind-out-file={folder}/counts.%p", program, folder],
                       check=True)
        for path in pathlib.Path(folder).glob("counts.*.*"):
            text = path.read_text(errors="replace")
            messages, name = re.search(r"^desc: Trigger: Client Request: (\d+) (.*)", text, re.M).groups()
            totals = re.search(r"^totals: (\d+) ?(\d*)", text, re.M).groups()  # a last count of 0 is left out
            rounds.setdefault(name, []).append([int(total or 0) / int(messages) for total in totals])
    instructions = {}
    is_met = True
    for name, samples in sorted(rounds.items()):
        instructions[name], calls = map(min, zip(*samples))  # see rounds.hpp
        is_met &= judge(f"{name}: {calls:.2f} system calls, at most {SYSTEM_CALLS_MAX}", calls <= SYSTEM_CALLS_MAX)
    is_met &= judge_counts("commit-instructions", instructions)
    return not is_met


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
