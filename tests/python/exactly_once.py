"""Two programs that journal_test.py kills. Usage: exactly_once.py gateway KEYS LAST | booker KEYS LEDGER DEATH"""

import json
import os
import pathlib
import signal
import sys
import zlib

import bowline


def gateway(engine, last):
    orders = engine.publish("orders", deliver="synced", history_bytes=64 << 10)
    numbers = range(orders.status().sent + 1, int(last) + 1)
    orders.send_all([b"<%d>" % number + b"." * 990 for number in numbers])
    orders.wait_for_sync()
    print("synced", flush=True)
    for _ in engine:
        pass


def booker(engine, path, death):
    """Stores its state at every seventh order, and so dies with some that it has booked only in memory."""
    ledger, draft = pathlib.Path(path), pathlib.Path(path + ".new")
    state = json.loads(ledger.read_text()) if ledger.exists() else {"count": 0, "checksum": 0, "positions": []}
    subscription = engine.subscribe("orders", start="first", positions=state["positions"])
    for item in engine:
        match item:
            case bowline.TopicEvent(kind=bowline.EventKind.TOPIC_GAP | bowline.EventKind.TOPIC_REWOUND):
                sys.exit(f"unexpected: {item}")
            case bowline.TopicMessage(number=number) if number == int(death):
                os.kill(os.getpid(), signal.SIGKILL)
            case bowline.TopicMessage(number=number, data=data):
                state["count"] += 1
                state["checksum"] = zlib.crc32(data, state["checksum"])
                if number % 7 == 0:
                    draft.write_text(json.dumps({**state, "positions": subscription.positions()}))
                    draft.replace(ledger)


if __name__ == "__main__":
    with bowline.Engine(**json.loads(sys.argv[2])) as node:
        {"gateway": gateway, "booker": booker}[sys.argv[1]](node, *sys.argv[3:])
