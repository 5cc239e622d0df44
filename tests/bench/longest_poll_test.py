"""Bounds the instructions of the longest poll of a publisher of 1,000 topics and of its subscriber, beyond those of the
poll's own messages. The kernel's instructions are not counted. Usage: longest_poll_test.py LONGEST_POLL
"""

import pathlib
import re
import resource
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
from free_port import free_port  # noqa: E402

# The bounds of topic_instructions_test.py: for a round trip of a topic, and for a message in a flood.
ROUND_TRIP = {"host": 1930, "udp": 3950}
MESSAGE = {"host": 156, "udp": 183}
ROUND_TRIPS_MAX = 20
PHASES = 6


def longest_polls(program, device):
    ports = [str(free_port()) for _ in range(3 if device == "udp" else 1)]
    with tempfile.TemporaryDirectory(prefix="bowline-polls.") as folder:
        subprocess.run(["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
                        "--combine-dumps=yes", "--dump-line=no", f"--callgrind-out-file={folder}/counts",
                        program, folder, *ports], check=True)
        text = pathlib.Path(folder, "counts").read_text(errors="replace")
    longest = {}
    for messages, name, total in re.findall(r"^desc: Trigger: Client Request: (\d+) (.*?)$.*?^totals: (\d+)", text,
                                            re.M | re.S):
        longest[name] = max(longest.get(name, 0), int(total) - int(messages) * MESSAGE[device])
    return longest


def main(program):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 4096), most))  # each shared log takes a descriptor
    is_bounded = True
    for device, round_trip in ROUND_TRIP.items():
        longest = longest_polls(program, device)
        for name, count in longest.items():
            print(f"{device}, {name}: {count}, at most {ROUND_TRIPS_MAX * round_trip}")
        is_bounded &= len(longest) == 2 * PHASES and max(longest.values()) <= ROUND_TRIPS_MAX * round_trip
    return not is_bounded


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
