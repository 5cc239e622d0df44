"""A service and a gateway for the replicated topics `orders` and `reports`. Each runs until SIGTERM.

usage: ledger.py service|gateway -oKEY=VALUE…

The service's state is a checksum of all orders. Each result shows it, and so tells whether the state was right.
This must go on working with the package of 0.5.0, and with the snapshots in tests/released/.
"""

import itertools
import signal
import sys
import time
import zlib

import bowline
from bowline import EventKind

SNAPSHOT_EVERY = 50
ORDER_BYTES = 2000  # so that retention soon has work
FAILURES = EventKind.TOPIC_GAP, EventKind.TOPIC_REWOUND, EventKind.SUBMISSIONS_UNCERTAIN, EventKind.PUBLICATION_DENIED


class Ledger:
    def __init__(self, state=b""):
        self.checksum = int.from_bytes(state[:4], "little")
        assert state in (b"", self.state()), "the snapshot is not what was saved"

    def state(self):
        return self.checksum.to_bytes(4, "little") * 1000

    def results_of(self, cause, gateway, number):
        """Enters an order."""
        self.checksum = zlib.crc32(f"{gateway} {number}".encode(), self.checksum)
        return [f"{cause} {gateway} {number} {self.checksum} {word}" for word in ("accepted", "filled")]


def orders_in(results):
    """Checks that each order from the first on has its results once. Returns each as its gateway and number."""
    ledger, orders = Ledger(), [(it.split()[1], int(it.split()[2])) for it in results[::2]]
    expected = [it for cause, order in enumerate(orders, 1) for it in ledger.results_of(cause, *order)]
    for wanted, found in zip(expected, results):
        assert wanted == found, f"expected the result '{wanted}', and found '{found}'"
    return orders


def poll(engine):
    for item in engine.poll(0.01):
        assert getattr(item, "kind", None) not in FAILURES, item
        yield item


def service(engine, _, signals):
    reports = engine.publish("reports", submit=True, service="ledger")
    position, state = engine.load_snapshot("orders")
    ledger = Ledger(state)
    engine.subscribe("orders", positions=[position])
    print("loaded", position.next - 1, flush=True)
    while not signals:
        for order in poll(engine):
            if isinstance(order, bowline.TopicMessage):
                reports.set_cause(order.number)
                for result in ledger.results_of(order.number, order.submitter, order.submission_number):
                    reports.send(result.encode())
                if order.number % SNAPSHOT_EVERY == 0:
                    engine.save_snapshot(position._replace(epoch=order.epoch, next=order.number + 1), ledger.state())


def gateway(engine, name, signals):
    """Sends up to 100 orders a second, and withdraws every tenth. Each must have its results or be dropped."""
    orders = engine.publish("orders", submit=True, expire_after=0.2)
    engine.subscribe("reports", start="first")
    orders.wait_for_leader()
    results, pending, due = [], set(), 0
    while not signals or pending:
        if not signals and time.monotonic() >= due and len(pending) < 400:
            due = time.monotonic() + 0.01
            pending.add(number := orders.send(bytes(ORDER_BYTES)))
            if number % 10 == 0:
                orders.withdraw(number)
            print("sent", number, flush=True)
        for item in poll(engine):
            if isinstance(item, bowline.TopicMessage):
                results.append(item.data.decode())
                _, submitter, number, _, word = results[-1].split()
                if (submitter, word) == (name, "filled"):
                    pending.remove(int(number))
                    print("filled", number, flush=True)
            elif item.kind is EventKind.SUBMISSIONS_DROPPED:
                for number in range(item.first, item.last + 1):
                    pending.remove(number)
                    print("withdrawn" if number % 10 == 0 else "expired", number, flush=True)
    own = [number for submitter, number in orders_in(results) if submitter == name]
    assert own and all(a < b for a, b in itertools.pairwise(own)), own


def main(role, *options):
    keys, signals = dict(it.removeprefix("-o").split("=", 1) for it in options if it != "-o"), []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    with bowline.Engine(**keys) as engine:
        {"service": service, "gateway": gateway}[role](engine, keys["name"], signals)
        engine.stop(20)  # a leader hands over


if __name__ == "__main__":
    main(*sys.argv[1:])
