"""Publishes the topics t.0 to t.999 until it is killed. Arguments: settings, as KEY=VALUE.

Only the last topic gets messages: 1,000 bytes every 50 ms, if there is room.
"""

import contextlib
import sys

import bowline

with bowline.Engine(**dict(argument.split("=", 1) for argument in sys.argv[1:])) as engine:
    topics = [engine.publish(f"t.{i}", history_bytes=65536, keys_max=1) for i in range(1000)]
    while True:
        engine.poll(timeout=0.05)
        with contextlib.suppress(bowline.BackPressured):
            topics[-1].send(bytes(1000))
