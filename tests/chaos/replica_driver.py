"""Inflicts one fault after the other on a replicated topic, while two nodes submit and two read."""

import argparse
import collections
import contextlib
import pathlib
import random
import signal
import sys
import threading

import network
from driver import positive
from replica_desk import MACHINES, REPLICAS, SUBMITTERS, SUBSCRIBERS, Desk, wait_for
from replica_faults import FAULTS


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--faults", type=positive, default=60)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--kinds", nargs="+", choices=FAULTS, default=[*FAULTS])
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    chance = random.Random(options.seed)
    kinds = (options.kinds * options.faults)[:options.faults]
    chance.shuffle(kinds)
    with network.make([*MACHINES]) as net, contextlib.ExitStack() as undo:
        desk = Desk(options.folder, net, undo)
        for name in REPLICAS:
            desk.replica(name)
        for name in SUBMITTERS:
            desk.node(name, "pub", "orders", "--lines", "--keyed", "--submit")
        for name in SUBSCRIBERS:
            desk.node(name, "sub", "orders", "--lines", "--from", "first", "--json")
        submitter = threading.Thread(target=desk.submit, daemon=True)
        submitter.start()
        for kind in kinds:
            leader = wait_for("three replicas in sync", desk.healthy_leader)
            print(f"{kind}, while {leader} leads", flush=True)
            FAULTS[kind](desk, leader, chance)
        desk.is_submitting = False
        submitter.join()
        print(f"{dict(collections.Counter(kinds))}: both subscribers have the same {desk.check()} orders, each once")


if __name__ == "__main__":
    main()
