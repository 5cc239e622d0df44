"""Bounds the instructions between the arrival of a packet with a 64-byte request and the call that gives its reply to
the driver. They include a handler that copies the request. Usage: reply_path_test.py REPLY_PATH
"""

import sys

from bounds import judge
from topic_instructions_test import counts_of

# For the release build of g++ 12, with up to 3% to spare for the C library's choice of memcpy.
# Lower them with every gain.
BOUNDS = {"send": 720, "send_now": 750, "claim": 780, "topic": 1100}


def main(program):
    counts = counts_of(program)
    are_met = [judge(f"{name}: {counts[name]:.1f} instructions, at most {bound}", 0 < counts[name] <= bound)
               for name, bound in BOUNDS.items()]
    return not all(are_met)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
