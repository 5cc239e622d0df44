"""Bounds the instructions for reading a 64-byte message with a timestamp from a journal's files, without the kernel's.
Usage: journal_instructions_test.py JOURNAL_READING
"""

import pathlib
import re
import subprocess
import sys
import tempfile

from bounds import judge

INSTRUCTIONS_MAX = {
    "one log": 143,
    "a merge of one log": 189,
    "a merge of 32 logs": 285,
    "a merge of 32 logs, in batches": 305,
}


def main(program):
    rounds = {}
    with tempfile.TemporaryDirectory(prefix="bowline-reading.") as folder:
        subprocess.run([program, "write", folder], check=True)
        subprocess.run(["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
                        f"--callgrind-out-file={folder}/counts.%p", program, "read", folder], check=True)
        for path in pathlib.Path(folder).glob("counts.*.*"):
            text = path.read_text(errors="replace")
            messages, name = re.search(r"^desc: Trigger: Client Request: (\d+) (.*)", text, re.M).groups()
            rounds.setdefault(name, []).append(int(re.search(r"^totals: (\d+)", text, re.M)[1]) / int(messages))
    is_met = True
    for name, most in INSTRUCTIONS_MAX.items():
        count = sum(rounds[name]) / len(rounds[name])  # not the least, since a round may use what another has read
        is_met &= judge(f"{name}: {count:.1f} instructions, at most {most}", 0 < count <= most)
    return not is_met


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
