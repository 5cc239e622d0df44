"""Bounds the instructions of a 64-byte message, both ends together. Valgrind counts the same on every run, so this shows
a change that wall-clock noise would hide. Usage: instructions_test.py INSTRUCTIONS INSTRUCTIONS_WAITED INSTRUCTIONS_HOST
"""

import concurrent.futures
import re
import subprocess
import sys

from bounds import RECORDED, judge_counts, valgrinds_at_once

MESSAGES = 12800


def count(tool, command, messages):
    done = subprocess.run(["valgrind", f"--tool={tool}", f"--{tool}-out-file=/dev/null", "--cache-sim=no", *command,
                           str(messages)], capture_output=True, text=True, check=True)
    return int(re.search(r"I +refs: +([\d,]+)", done.stderr).group(1).replace(",", ""))


def main(program, waited, host):
    def per_message(pattern):
        if pattern == "waited for":
            return count("callgrind", ["--collect-atstart=no", waited], MESSAGES) / MESSAGES
        if pattern.startswith("host "):  # whole engines, through the public API
            command = ["--instr-atstart=no", "--collect-atstart=no", host, pattern.split()[1]]
            return count("callgrind", command, 2 * MESSAGES) / (2 * MESSAGES)
        # Cachegrind is faster, but counts the whole run. The difference of two runs leaves out start-up and warm-up.
        command = ["--vex-guest-chase=no", program, pattern]  # otherwise it also counts instructions that are skipped
        return (count("cachegrind", command, 2 * MESSAGES) - count("cachegrind", command, MESSAGES)) / MESSAGES

    patterns = RECORDED["instructions"]
    with concurrent.futures.ThreadPoolExecutor(valgrinds_at_once()) as pool:
        counts = dict(zip(patterns, pool.map(per_message, patterns)))
    return not judge_counts("instructions", counts)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
