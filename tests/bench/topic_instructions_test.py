"""Bounds what topics cost in instructions, for a 64-byte message. Callgrind counts what two cores cannot show, such as
64 subscribers. Usage: topic_instructions_test.py TOPICS_HOST TOPICS_REMOTE
"""

import pathlib
import re
import subprocess
import sys
import tempfile

from bounds import judge, judge_counts

# Looking at each idle topic, or writing for each local subscriber, would multiply a count.
RATIOS_MAX = [
    ("publisher, 64 local", "publisher, 1 local", 1.2),
    ("publisher, 16 by multicast", "publisher, 1 by multicast", 1.12),
    ("publisher, journal", "publisher, no journal", 1.05),
    ("publisher, 1 remote and 1 stopped", "publisher, 1 remote", 1.02),
    ("host round trip, idle topics", "host round trip", 1.2),
    ("remote round trip, idle topics", "remote round trip", 1.02),
]


def least_counts(folder):
    """The least of each pattern's rounds, and the file that has it; see rounds.hpp."""
    counts = {}
    for path in pathlib.Path(folder).glob("counts.*.*"):
        text = path.read_text(errors="replace")
        messages, name = re.search(r"^desc: Trigger: Client Request: (\d+) (.*)", text, re.M).groups()
        found = int(re.search(r"^totals: (\d+)", text, re.M).group(1)) / int(messages), path
        counts[name] = min(found, counts.get(name, found))
    return counts


def counts_of(program):
    with tempfile.TemporaryDirectory(prefix="bowline-topics.") as folder:
        subprocess.run(["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
                        f"--callgrind-out-file={folder}/counts.%p", program, folder], check=True)
        return {name: each for name, (each, _) in least_counts(folder).items()}


def main(host, remote):
    count = {**counts_of(host), **counts_of(remote)}
    count["each further remote subscriber"] = (count["publisher, 17 remote"] - count["publisher, 1 remote"]) / 16
    is_met = judge_counts("topic-instructions", count)
    for more, less, ratio_max in RATIOS_MAX:
        ratio = count[more] / count[less]
        is_met &= judge(f"{more} / {less}: {ratio:.2f}, at most {ratio_max}", 0 < ratio <= ratio_max)
    return not is_met


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
