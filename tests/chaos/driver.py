#!/usr/bin/env python3
"""Runs three nodes under the faults that a seed chooses, lets them drain, and has checker.py judge their records.

Each time a node starts, it gets random window sizes and timeouts. It runs in inline or dedicated mode, with or
without `Sender`s or a `PeerGroup`. Odd seeds use encryption keys, and two of every four seeds set `expire_after`.
"""

import argparse
import contextlib
import heapq
import itertools
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

import checker
import network
import records
from cluster import NODES, Keys, Log, Node, Setup
from faults import FAULTS, Blow

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXTRA_ROUNDS = 8


class Driver:
    def __init__(self, setup: Setup, kinds: list[str]) -> None:
        self.setup = setup
        self.kinds = kinds
        self.log = Log(setup.folder / "driver.record")
        keys = Keys(setup) if setup.keys else None
        self.nodes = [Node(name, setup, self.log, keys) for name in NODES]
        self.agenda: list[tuple[float, int, Callable[[], None]]] = []
        self.tickets = itertools.count()
        self.starting: set[Node] = set()
        self.restarts = True
        self.failed_to_start = False

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        heapq.heappush(self.agenda, (time.monotonic() + seconds, next(self.tickets), action))

    def restart(self, node: Node) -> None:
        def start() -> None:
            self.starting.remove(node)
            node.start()

        self.starting.add(node)
        self.later(random.Random(f"{self.setup.seed} after {node.name} {node.life}").choice([0, 0, 0.2, 0.8]), start)

    def run_until(self, condition: Callable[[], bool]) -> None:
        while not self.failed_to_start and not condition():
            time.sleep(0.01)
            while self.agenda and self.agenda[0][0] <= time.monotonic():
                heapq.heappop(self.agenda)[2]()
            for node in self.nodes:
                node.tend()
                if not node.process and self.restarts and node not in self.starting:
                    self.failed_to_start |= node.life > 0 and not node.has_said("ready")
                    self.restart(node)

    def deal(self, number: int) -> None:
        """One round: each kind of fault once. No die depends on what the nodes do, or when."""
        for kind in random.Random(f"{self.setup.seed} round {number}").sample(self.kinds, len(self.kinds)):
            dice = random.Random(f"{self.setup.seed} round {number} {kind}")
            due = time.monotonic() + dice.uniform(0, 0.6)
            self.run_until(lambda: time.monotonic() >= due and any(node.is_serving() for node in self.nodes))
            if self.failed_to_start:
                return
            victim, *others = sorted(dice.sample(self.nodes, len(NODES)), key=lambda node: not node.is_serving())
            FAULTS[kind](Blow(kind, victim, others, self.kinds, dice, self.later))

    def run(self, seconds: float, evidence: list[str]) -> None:
        self.log.note("plan", *evidence)
        self.run_until(lambda: all(node.is_serving() for node in self.nodes))
        rounds = itertools.count()
        end = time.monotonic() + seconds
        while time.monotonic() < end and not self.failed_to_start:
            self.deal(next(rounds))
        # A fault can miss, such as a slow spell in which nothing arrives. That must not fail the run.
        for number in itertools.islice(rounds, EXTRA_ROUNDS):
            self.run_until(lambda: not self.agenda)
            if not checker.missing(records.load(self.setup.folder)):
                break
            self.deal(number)
        self.run_until(lambda: not self.agenda and all(node.is_serving() for node in self.nodes))
        if self.failed_to_start:
            return
        self.restarts = False
        self.log.note("calm")
        for node in self.nodes:
            node.tell("drain")
            node.expect("drained")
        self.run_until(lambda: not any(node.process and node.awaited for node in self.nodes))
        for node in self.nodes:
            node.end("stop", 1000)
        self.run_until(lambda: not any(node.process for node in self.nodes))

    def close(self) -> None:
        for node in self.nodes:
            if node.process:
                self.log.note("fault", "kill", node.name, node.life)
                node.kill()
                node.process.wait()
                node.tend()


def run_seed(options: argparse.Namespace, seed: int, folder: pathlib.Path) -> bool:
    offers = subprocess.run([options.node, "--offers"], check=True, stdout=subprocess.PIPE, text=True).stdout.split()
    keys, expiry = seed % 2 == 1, seed % 4 >= 2 and "expire_after" in offers
    possible = {"new_key": keys, "withdraw": "withdraw" in offers,
                "partition": options.network, "loss": options.network}
    kinds = [kind for kind in options.faults or FAULTS if possible.get(kind, True)]
    if not kinds:
        sys.exit(f"seed {seed} allows none of these faults: new_key needs an odd seed, partition and loss --network")
    evidence = list(kinds)
    if not options.faults:
        evidence += ["inline", "dedicated", "group", "from_sender", "reload", "undelivered", "uncertain", "gap"]
        evidence += ["read", "topic_gap"] if "topics" in offers else []
    print(f"seed {seed}: {'network' if options.network else 'host'}{', keys' * keys}{', expire_after' * expiry}",
          flush=True)
    with contextlib.ExitStack() as undo:
        net = undo.enter_context(network.make(NODES)) if options.network else None
        driver = Driver(Setup(options.node, options.bowline, folder, seed, net, keys, expiry), kinds)
        undo.callback(driver.close)
        driver.run(options.seconds, evidence)
    return checker.judge(folder)


def seeds(text: str) -> range:
    first, _, last = text.partition("..")
    numbers = range(int(first), int(last or first) + 1)
    if not numbers:
        raise ValueError(text)
    return numbers


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=seeds, default="1", metavar="FIRST[..LAST]",
                        help="odd seeds run with keys, and two of four with expire_after")
    parser.add_argument("--seconds", type=float, default=15, help="of faults for each seed, at least")
    parser.add_argument("--network", action="store_true", help="veth and a bridge instead of `host`; needs root")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, metavar="KIND", help="only these: " + ", ".join(FAULTS))
    parser.add_argument("--keep", action="store_true", help="keep the records of seeds that pass, too")
    parser.add_argument("--node", type=pathlib.Path, default=ROOT / "build/tests/chaos/chaos-node")
    parser.add_argument("--bowline", type=pathlib.Path, default=ROOT / "build/tools/bowline", help="makes the keys")
    options = parser.parse_args()
    options.node, options.bowline = options.node.resolve(), options.bowline.resolve()
    for program in (options.node, options.bowline):
        if not program.is_file():
            parser.error(f"{program} does not exist: ninja -C build tools/bowline tests/chaos/chaos-node")
    return options


def run_seeds(options: argparse.Namespace, run: Callable[[argparse.Namespace, int, pathlib.Path], bool]) -> int:
    """Gives each seed a folder, which is kept if the seed fails. Returns the exit status."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda caught, _: sys.exit(128 + caught))  # unwinds, which ends nodes and namespaces
    failed = []
    for seed in options.seeds:
        folder = pathlib.Path(tempfile.mkdtemp(prefix=f"bowline-chaos-{seed}-"))
        keep = options.keep
        try:
            if not run(options, seed, folder):
                failed.append(seed)
                keep = True
        except Exception:
            keep = True
            raise
        finally:
            if keep:
                print(f"  records: {folder}", flush=True)
            else:
                shutil.rmtree(folder)
    print(f"{len(options.seeds) - len(failed)} passed, {len(failed)} failed", *failed)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(run_seeds(parse_options(), run_seed))
