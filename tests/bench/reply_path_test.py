"""Bounds the instructions between the arrival of a packet with a 64-byte request and the call that gives its reply to
the driver. They include a handler that copies the request. Usage: reply_path_test.py REPLY_PATH
"""

import sys

from bounds import judge_counts
from topic_instructions_test import counts_of


def main(program):
    return not judge_counts("reply-path", counts_of(program))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
