"""Runs the example matching_engine through faults, and compares what its gateways were told with a second matching of
the recorded orders. docs/internals/CHAOS.md describes it.
"""

from __future__ import annotations

import argparse
import collections
import contextlib
import datetime
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

import network
from replica_desk import PATIENCE, bowline, wait_for

MACHINES = {"m1": "10.9.0.1", "m2": "10.9.0.2", "m3": "10.9.0.3", "desk": "10.9.0.4"}
GATEWAYS = ["east", "west"]
NODES = ["one", "two", "spare", "copy", "audit", *GATEWAYS]
PLACES = {"one": "m1", "two": "m2", "spare": "m2", "copy": "m3"}  # `copy` is a replica without the program
EXPIRY_NS = 50_000_000  # as in the example
ETCD = f"http://{MACHINES['desk']}:2379"


class Exchange:
    def __init__(self, folder: pathlib.Path, program: str, net: Any, undo: contextlib.ExitStack) -> None:
        self.folder, self.program, self.net, self.undo = folder, program, net, undo
        self.replicas = ["one", "two", "copy"]
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        if net:
            for name, address in MACHINES.items():
                network.run(*net.enter(name), "ip", "-batch", "-",
                            text=f"link set lo up\naddr add {address}/24 dev eth0\n")
            self.run("etcd", "etcd", "--data-dir", folder / "etcd", "--listen-client-urls", ETCD,
                     "--advertise-client-urls", ETCD)

    def run(self, name: str, *command: object) -> None:
        enter = self.net.enter(PLACES.get(name, "desk")) if self.net else []
        with open(self.folder / f"{name}.out", "ab") as out, open(self.folder / f"{name}.err", "ab") as err:
            self.processes[name] = process = subprocess.Popen([*enter, *map(str, command)], stdout=out, stderr=err)
        self.undo.callback(process.wait)
        self.undo.callback(process.kill)

    def start(self, name: str) -> None:
        keys: dict[str, object] = {
            "name": name, "device": f"host:{self.folder}/group", "control_socket": f"{self.folder}/{name}.sock",
            "log_level": "info", "replicas": [f"{it}={','.join(self.replicas)}" for it in ("orders", "reports")]}
        if self.net:
            keys |= {"device": "udp", "address": f"{MACHINES[PLACES.get(name, 'desk')]}:{7000 + NODES.index(name)}",
                     "views": "etcd", "etcd": [ETCD], "etcd_timeout": "300ms", "cluster": "exchange"}
        if name in PLACES:
            keys |= {"journal": f"{self.folder}/{name}", "journal_segment_bytes": "64KiB",
                     "journal_retain_bytes": "2MiB", "journal_retain_since_snapshot": ["orders"],
                     "replica_groups": ["exchange=orders,reports"], "failover_after": "150ms",
                     "replica_priority": "low" if name == "copy" else "normal"}
        file = self.folder / f"{name}.toml"
        file.write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items()) +
                        '[[permission]]\ntopics = ">"\npublish = []\nsubscribe = ["*"]\n'
                        f"submit = {json.dumps(GATEWAYS + NODES[:3])}\nreplicate = {json.dumps([*PLACES])}\n")
        if name == "copy":
            self.run(name, os.environ["BOWLINE"], "node", "--config", file)
        elif name == "audit":
            self.run(name, os.environ["BOWLINE"], "sub", "orders", "--from", "first", "--journal",
                     self.folder / "recording", "--config", file)
        else:
            self.run(name, self.program, name, file)

    def ctl(self, name: str, *command: str) -> subprocess.CompletedProcess[str]:
        answer: subprocess.CompletedProcess[str] = bowline("ctl", "--socket", self.folder / f"{name}.sock", *command)
        return answer

    def leads_all(self, name: str, is_whole: bool) -> bool:
        answer = self.ctl(name, "replicas", "--json")
        topics = json.loads(answer.stdout)["topics"] if answer.returncode == 0 else []
        return len(topics) == 2 and all(
            it["leader"] == name and (not is_whole or all(one["up"] and one["in_sync"] for one in it["replicas"]))
            for it in topics)

    def await_health(self) -> str:
        """Returns the leader. An engine that retention has left behind ends, and is started again."""
        def leader() -> str | None:
            for name in self.replicas:
                if self.processes[name].poll() is not None:
                    assert "has missed orders" in (self.folder / f"{name}.err").read_text()[-2000:], f"{name} has ended"
                    self.start(name)
            return next((name for name in self.replicas if name != "copy" and self.leads_all(name, True)), None)

        found: str = wait_for("an engine to lead three replicas", leader)
        return found

    def await_reports(self, count: int = 1) -> None:
        with open(self.folder / "east.out", "rb") as file:
            file.seek(0, os.SEEK_END)
            seen = bytearray()
            wait_for("more reports", lambda: seen.extend(file.read()) or seen.count(b"accepted") >= count)

    def end(self, name: str, how: signal.Signals) -> int:
        self.processes[name].send_signal(how)
        return self.processes[name].wait(2 * PATIENCE)

    def kill(self, leader: str, chance: random.Random) -> None:
        names = chance.choice([[leader], [leader], chance.sample(self.replicas, 1), chance.sample(self.replicas, 2),
                               self.replicas])
        for name in names:
            self.end(name, signal.SIGKILL)
        if len(names) == 1:
            self.await_reports()
        for name in names:
            self.start(name)

    def partition(self, leader: str, _: random.Random) -> None:
        """Without a network, the leader is suspended."""
        own = PLACES[leader]
        rule = "\n".join(network.cut(*way) for it in MACHINES if it != own for way in ((own, it), (it, own)))
        self.net.impair(rule) if self.net else self.processes[leader].send_signal(signal.SIGSTOP)
        wait_for(f"a successor of {leader}", lambda: any(self.leads_all(it, False) for it in self.replicas
                                                         if it != leader))
        self.await_reports()
        self.net.mend(rule) if self.net else self.processes[leader].send_signal(signal.SIGCONT)

    def replace(self, _: str, __: random.Random) -> None:
        """The new machine has another name and an empty disk, so its engine needs another replica's snapshot."""
        self.await_reports(600)
        wait_for("a snapshot", lambda: [*self.folder.glob("one/*/snapshot.0*")])
        self.end("two", signal.SIGKILL)
        shutil.rmtree(self.folder / "two")
        wait_for("the replacement", lambda: self.ctl("one", "replace-replica", "exchange", "two", "spare")
                 .returncode == 0)
        self.replicas[1] = "spare"
        self.start("spare")
        began = wait_for("the new engine", lambda: re.search(r"from order (\d+) on",
                                                             (self.folder / "spare.err").read_text()))
        assert int(began[1]) > 1, "the new engine has found no snapshot"

    def recorded_orders(self) -> list[list[str]]:
        listing = bowline("journal", "cat", self.folder / "recording", "orders", "--lines", "--send-times",
                          "--submitters")
        return [line.replace("'", "").split() for line in listing.stdout.splitlines()]


def match_again(orders: list[list[str]]) -> dict[str, list[str]]:
    """The reports of each gateway. Unlike the example, it keeps a queue for each side and price."""
    reports: dict[str, list[str]] = {name: [] for name in GATEWAYS}
    resting: dict[tuple[str, int], collections.deque[list[Any]]] = collections.defaultdict(collections.deque)
    for _, gateway, number, side, quantity, limit in orders:
        left = int(quantity)
        for price in range(95, int(limit) + 1) if side == "buy" else range(105, int(limit) - 1, -1):
            queue = resting["sell" if side == "buy" else "buy", price]
            while left and queue:
                traded = min(left, queue[0][2])
                reports[queue[0][0]].append(f"{queue[0][1]} filled {traded} at {price}")
                reports[gateway].append(f"{number} filled {traded} at {price}")
                left, queue[0][2] = left - traded, queue[0][2] - traded
                if not queue[0][2]:
                    queue.popleft()
        reports[gateway].append(f"{number} accepted, {left} left")
        if left:
            resting[side, int(limit)].append([gateway, number, left])
    return reports


def check(exchange: Exchange) -> str:
    for name in GATEWAYS:
        assert exchange.end(name, signal.SIGTERM) == 0, f"{name} has failed"
    told = {name: (exchange.folder / f"{name}.out").read_text() for name in GATEWAYS}
    accepted = sum(text.count("accepted") for text in told.values())
    wait_for("the recording", lambda: len(exchange.recorded_orders()) >= accepted)
    orders = exchange.recorded_orders()
    assert len(orders) == accepted, f"{len(orders)} orders are recorded, but {accepted} were accepted"
    expired_count = 0
    for name, due in match_again(orders).items():
        reports = re.findall(r"^report (.*)", told[name], re.M)
        # The other gateway may have traded with its last orders after it had ended.
        assert reports == due[:len(reports)] and all("filled" in it for it in due[len(reports):]), name
        sent = {number: (text, int(ns)) for number, text, ns in
                re.findall(r"^sent (\d+) (.*) at (\d+)", told[name], re.M)}
        expired = [str(number) for first, last in re.findall(r"^expired (\d+) (\d+)", told[name], re.M)
                   for number in range(int(first), int(last) + 1)]
        own = [order for order in orders if order[1] == name]
        assert sorted(expired + [order[2] for order in own]) == sorted(sent), f"{name}: not each order has one outcome"
        for ordered_at, _, number, *words in own:
            text, sent_ns = sent[number]
            ordered_ns = datetime.datetime.fromisoformat(ordered_at[:26] + "+00:00").timestamp() * 1e9
            assert text == " ".join(words) and ordered_ns < sent_ns + EXPIRY_NS + 1000, f"{name}: order {number}"
        expired_count += len(expired)
    assert expired_count > 0, "no order has expired"
    return f"{len(orders)} orders matched and {expired_count} expired; each report came once"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("program")
    parser.add_argument("--kills", type=int, default=100)
    parser.add_argument("--partitions", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--on-host", action="store_true", help="use a host group, which needs neither root nor etcd")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    chance = random.Random(options.seed)
    faults: list[Callable[[Exchange, str, random.Random], None]] = \
        [Exchange.kill] * options.kills + [Exchange.partition] * options.partitions
    chance.shuffle(faults)
    faults.insert(len(faults) * 2 // 3, Exchange.replace)
    with contextlib.ExitStack() as undo:
        net = None if options.on_host else undo.enter_context(network.make([*MACHINES]))
        exchange = Exchange(options.folder, options.program, net, undo)
        for name in [*exchange.replicas, "audit", *GATEWAYS]:
            exchange.start(name)
        for fault in faults:
            leader = exchange.await_health()
            exchange.await_reports(chance.randint(1, 100))
            print(f"{time.strftime('%T')} {fault.__name__}, while {leader} leads", flush=True)
            fault(exchange, leader, chance)
        exchange.await_health()
        if not options.on_host:
            logs = json.loads(bowline("journal", "list", options.folder / "one", "--json").stdout)["logs"]
            assert logs and all(log["oldest"] > 1 for log in logs), "retention has removed nothing"
        print(check(exchange))


if __name__ == "__main__":
    main()
