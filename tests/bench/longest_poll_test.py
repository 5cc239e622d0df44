"""Bounds the instructions of the longest poll of a publisher of 1,000 topics and of its subscriber, beyond those of the
poll's own messages. The kernel's instructions are not counted. Usage: longest_poll_test.py LONGEST_POLL
"""

import pathlib
import re
import resource
import subprocess
import sys
import tempfile

from bounds import bound_of, judge, save_counts

sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
from free_port import free_port  # noqa: E402

# The longest poll depends on when other threads run, so it has no count in the table. Its budget follows from the
# bounds for a round trip of a topic, and for a message in a flood.
ROWS = {"host": "host", "udp": "remote"}
ROUND_TRIP = {device: bound_of("topic-instructions", f"{row} round trip") for device, row in ROWS.items()}
MESSAGE = {device: bound_of("topic-instructions", f"{row} flood") for device, row in ROWS.items()}
LONE_MESSAGE = 300  # alone on its topic, so that it needs a cursor's turn and a frame of its own
ROUND_TRIPS_MAX = 20
PHASES = 6
# A local subscriber looks at the log of each active topic in every poll, and takes note of each that becomes active.
EXTRA = {"host, subscriber: every topic has a message": 1000 * 65,
         "host, subscriber: every topic becomes idle": 1000 * 30}


def longest_polls(program, device):
    ports = [str(free_port()) for _ in range(3 if device == "udp" else 1)]
    with tempfile.TemporaryDirectory(prefix="bowline-polls.") as folder:
        subprocess.run(["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
                        "--combine-dumps=yes", f"--callgrind-out-file={folder}/counts",
                        program, folder, *ports], check=True)
        text = pathlib.Path(folder, "counts").read_text(errors="replace")
    assert re.search(r"^totals: [1-9]", text, re.M), "no instruction was counted"
    longest = {}
    for messages, name, total in re.findall(r"^desc: Trigger: Client Request: (\d+) (.*?)$.*?^totals: (\d+)", text,
                                            re.M | re.S):
        each = LONE_MESSAGE if name.endswith("every topic has a message") else MESSAGE[device]
        longest[name] = max(longest.get(name, 0), int(total) - int(messages) * each)
    return longest


def main(program):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 4096), most))  # each shared log takes a descriptor
    is_bounded = True
    for device, round_trip in ROUND_TRIP.items():
        longest = longest_polls(program, device)
        assert len(longest) == 2 * PHASES, f"{device}: only these were counted: {list(longest)}"
        save_counts("longest-poll", {f"{device}, {name}": count for name, count in longest.items()})
        for name, count in longest.items():
            bound = ROUND_TRIPS_MAX * round_trip + EXTRA.get(f"{device}, {name}", 0)
            is_bounded &= judge(f"{device}, {name}: {count}, at most {bound}", count <= bound)
    return not is_bounded


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
