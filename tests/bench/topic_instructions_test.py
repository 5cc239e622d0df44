"""Bounds what topics cost in instructions, for a 64-byte message. Callgrind counts what two cores cannot show, such as
64 subscribers. Usage: topic_instructions_test.py TOPICS_HOST TOPICS_REMOTE
"""

import pathlib
import re
import subprocess
import sys
import tempfile

from bounds import BOUNDS_COUNTS, judge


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
    # For the release build of g++ 12, with room for the C library's choice of memcpy. Lower them with every gain.
    # Those on `host` have more: the clock decides how many of its polls are whole turns. Looking at each idle topic, or
    # writing for each local subscriber, would still multiply a count.
    counts = [
        *((name, count[name], bound) for name, bound in [
            ("host round trip", 1930), ("host flood", 156), ("publisher, 1 local", 77),
            ("remote round trip", 3320), ("remote flood", 183), ("publisher, 1 remote", 123),
            ("multicast round trip", 5670), ("multicast flood", 230), ("publisher, 1 by multicast", 138)]),
        ("each further remote subscriber", (count["publisher, 17 remote"] - count["publisher, 1 remote"]) / 16, 54)]
    ratios = [
        (f"{more} / {less}", count[more] / count[less], bound) for more, less, bound in [
            ("publisher, 64 local", "publisher, 1 local", 1.2),
            ("publisher, 16 by multicast", "publisher, 1 by multicast", 1.12),
            ("publisher, journal", "publisher, no journal", 1.05),
            ("publisher, 1 remote and 1 stopped", "publisher, 1 remote", 1.02),
            ("host round trip, idle topics", "host round trip", 1.2),
            ("remote round trip, idle topics", "remote round trip", 1.02)]]
    figures = counts + ratios if BOUNDS_COUNTS else ratios
    are_met = [judge(f"{name}: {figure:.2f}, at most {bound}", 0 < figure <= bound) for name, figure, bound in figures]
    return not all(are_met)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
