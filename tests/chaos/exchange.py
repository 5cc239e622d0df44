"""Runs the example matching_engine through faults, and compares what its gateways were told with a second matching of
the recorded orders. docs/internals/CHAOS.md describes the faults. These are the rules:

- Each order that has survived has its reports exactly once, unless an engine got `results_missing` for it. Any
  other report belongs to an order that a forced leader has lost.
- Each gateway has read exactly its reports, apart from those that were rewound.
- Each order was either put in order in time, or reported as expired or uncertain.
- The timer has submitted no time twice or early, and has ended every order whose validity is over.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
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

import exchange_checker
import loop_disk
import network
from replica_desk import PATIENCE, bowline, wait_for

MACHINES = {"m1": "10.9.0.1", "m2": "10.9.0.2", "m3": "10.9.0.3", "desk": "10.9.0.4"}
GATEWAYS = ["east", "west"]
TOPICS = ["orders", "reports"]
NODES = ["one", "two", "spare", "copy", "audit", *GATEWAYS]
PLACES = {"one": "m1", "two": "m2", "spare": "m2", "copy": "m3"}  # `copy` is a replica without the program
ETCD = f"http://{MACHINES['desk']}:2379"


def is_healthy(replica: dict[str, Any]) -> bool:
    """On a busy machine, a follower may be kept out of the in-sync set again and again for its lag."""
    return bool(replica["up"] and (replica["in_sync"] or replica["slow"]))


class Exchange:
    def __init__(self, folder: pathlib.Path, program: str, net: Any, undo: contextlib.ExitStack) -> None:
        self.folder, self.program, self.net, self.undo = folder, program, net, undo
        self.replicas = ["one", "two", "copy"]
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.disks: dict[str, loop_disk.LoopDisk] = {}  # by machine
        self.forced: list[exchange_checker.Forced] = []
        self.lossy_cuts = 0
        if net:
            for name in sorted({*PLACES.values()}):
                (folder / name).mkdir()
                self.disks[name] = undo.enter_context(loop_disk.make("ext4", folder / name))
            for name, address in MACHINES.items():
                network.run(*net.enter(name), "ip", "-batch", "-",
                            text=f"link set lo up\naddr add {address}/24 dev eth0\n")
            self.run("etcd", "etcd", "--data-dir", folder / "etcd", "--listen-client-urls", ETCD,
                     "--advertise-client-urls", ETCD)

    def run(self, name: str, *command: object) -> None:
        enter = self.net.enter_with_same_mounts(PLACES.get(name, "desk")) if self.net else []
        with open(self.folder / f"{name}.out", "ab") as out, open(self.folder / f"{name}.err", "ab") as err:
            self.processes[name] = process = subprocess.Popen([*enter, *map(str, command)], stdout=out, stderr=err)
        self.undo.callback(process.wait)
        self.undo.callback(process.kill)

    def journal(self, name: str) -> pathlib.Path:
        return (self.disks[PLACES[name]].folder if self.disks else self.folder) / name

    def start(self, name: str) -> None:
        keys: dict[str, object] = {
            "name": name, "device": f"host:{self.folder}/group", "control_socket": f"{self.folder}/{name}.sock",
            "log_level": "info", "replicas": [f"{it}={','.join(self.replicas)}" for it in TOPICS]}
        if self.net:
            keys |= {"device": "udp", "address": f"{MACHINES[PLACES.get(name, 'desk')]}:{7000 + NODES.index(name)}",
                     "views": "etcd", "etcd": [ETCD], "etcd_timeout": "300ms", "cluster": "exchange"}
        if name in PLACES:
            keys |= {"journal": str(self.journal(name)), "journal_segment_bytes": "64KiB",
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
            self.run(name, os.environ["BOWLINE"], "sub", ">", "--from", "first", "--journal",
                     self.folder / "recording", "--config", file)
        else:
            self.run(name, self.program, name, file)

    def ctl(self, name: str, *command: str) -> subprocess.CompletedProcess[str]:
        answer: subprocess.CompletedProcess[str] = bowline("ctl", "--socket", self.folder / f"{name}.sock", *command)
        return answer

    def topics_of(self, name: str) -> dict[str, Any]:
        answer = self.ctl(name, "replicas", "--json")
        return {it["name"]: it for it in json.loads(answer.stdout)["topics"]} if answer.returncode == 0 else {}

    def leads_all(self, name: str, is_whole: bool) -> bool:
        topics = self.topics_of(name).values()
        return len(topics) == 2 and all(
            it["leader"] == name and (not is_whole or all(map(is_healthy, it["replicas"])))
            for it in topics)

    def revive(self) -> None:
        """An engine ends if retention has left it behind, or if a forced leader lacks orders that it has matched."""
        for name in self.replicas:
            if self.processes[name].poll() not in (None, -signal.SIGKILL):
                words = (self.folder / f"{name}.err").read_text()[-2000:]
                assert "has missed orders" in words or (self.forced and "lacks orders" in words), f"{name} has ended"
                self.start(name)

    def await_health(self) -> str:
        """Returns the leader. That is an engine, unless a busy machine has made both too slow to lead."""
        def is_unfit(name: str) -> bool:
            return any(it["unfit"] for it in self.topics_of(name).values())

        def leader() -> str | None:
            self.revive()
            name = next((it for it in self.replicas if self.leads_all(it, True)), None)
            return name if name != "copy" or all(is_unfit(it) for it in self.replicas if it != name) else None

        try:
            found: str = wait_for("an engine to lead three replicas", leader)
        except SystemExit:
            for name in self.replicas:
                print(self.ctl(name, "replicas").stdout, (self.folder / f"{name}.err").read_text()[-3000:], flush=True)
            raise
        return found

    def await_reports(self, count: int = 1) -> None:
        with open(self.folder / "east.out", "rb") as file:
            file.seek(0, os.SEEK_END)
            seen = bytearray()
            # The limit for each report finds a stall. The one for all finds a crawl, and allows for a busy machine.
            seconds = 2 * PATIENCE + count // 2
            deadline = time.monotonic() + seconds
            while (before := seen.count(b"accepted")) < count:
                if time.monotonic() > deadline:
                    sys.exit(f"FAILED: only {before} of {count} reports have come in {seconds} s")
                wait_for(f"report {before + 1} of {count}",
                         lambda: self.revive() or seen.extend(file.read()) or seen.count(b"accepted") > before)

    def end(self, name: str, how: signal.Signals) -> int:
        self.processes[name].send_signal(how)
        return self.processes[name].wait(2 * PATIENCE)

    def crash(self, names: list[str], cuts_power: bool) -> None:
        disks = [self.disks[PLACES[name]] for name in names if cuts_power and self.disks]
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes[name].wait(PATIENCE)
        for disk in disks:
            disk.cut_power()
        self.lossy_cuts += sum(disk.restore_power() for disk in disks)

    def kill(self, leader: str, chance: random.Random, cuts_power: bool = False) -> None:
        names = chance.choice([[leader], [leader], chance.sample(self.replicas, 1), chance.sample(self.replicas, 2),
                               self.replicas])
        self.crash(names, cuts_power)
        if len(names) == 1:
            self.await_reports()
        for name in names:
            self.start(name)

    def power_cut(self, leader: str, chance: random.Random) -> None:
        self.kill(leader, chance, cuts_power=True)

    def force(self, name: str) -> None:
        """Starts that replica and forces it to lead, and then brings back the others."""
        self.start(name)
        wait_for(f"{name} to accept force-leader", lambda: self.ctl(name, "force-leader", "exchange").returncode == 0)
        wait_for(f"{name} to lead", lambda: self.leads_all(name, False))
        # Alone, it is too few to commit anything, so it has resumed no submitter.
        topics = self.topics_of(name)
        self.forced.append(exchange_checker.Forced(*(topics[it]["last"] for it in TOPICS)))
        print(f"         {name}: {self.forced[-1]}", flush=True)
        for other in self.replicas:
            if self.processes[other].poll() == -signal.SIGKILL:
                self.start(other)
            else:
                self.processes[other].send_signal(signal.SIGCONT)

    def force_after_power_cut(self, _: str, chance: random.Random) -> None:
        self.crash(self.replicas, True)
        self.force(chance.choice(self.replicas))

    def force_stale_copy(self, _: str, chance: random.Random) -> None:
        """The other replicas are only suspended, so their engines have matched orders that are then lost."""
        name, *others = chance.sample(self.replicas, 3)
        self.crash([name], True)
        self.await_reports(chance.randint(50, 600))
        for other in others:
            self.processes[other].send_signal(signal.SIGSTOP)
        self.force(name)

    def force_backup(self, topic: str, chance: random.Random) -> None:
        """The forced leader has all of one topic, and an old copy of the other."""
        name = chance.choice(self.replicas)
        self.crash([name], True)
        log, = self.journal(name).glob(f"{topic}@*")
        shutil.copytree(log, self.folder / "backup")
        self.start(name)
        self.await_reports(chance.randint(50, 300))
        self.await_health()
        self.crash(self.replicas, True)
        shutil.rmtree(log)
        shutil.move(self.folder / "backup", log)
        network.run("sync", "--file-system", str(log))
        self.force(name)

    def force_old_orders(self, _: str, chance: random.Random) -> None:
        self.force_backup("orders", chance)

    def force_old_reports(self, _: str, chance: random.Random) -> None:
        self.force_backup("reports", chance)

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
        wait_for("a snapshot", lambda: [*self.journal("one").glob("*/snapshot.0*")])
        self.end("two", signal.SIGKILL)
        shutil.rmtree(self.journal("two"))
        wait_for("the replacement", lambda: self.ctl("one", "replace-replica", "exchange", "two", "spare")
                 .returncode == 0)
        self.replicas[1] = "spare"
        self.start("spare")
        began = wait_for("the new engine", lambda: re.search(r"from order (\d+) on",
                                                             (self.folder / "spare.err").read_text()))
        assert int(began[1]) > 1, "the new engine has found no snapshot"

    def recorded(self, topic: str, *options: str) -> list[exchange_checker.Entry]:
        listing = bowline("journal", "cat", self.folder / "recording", topic, "--lines", "--label", "--send-times",
                          "--submitters", *options)
        return [exchange_checker.parse(line) for line in listing.stdout.splitlines()]


def check(exchange: Exchange) -> str:
    exchange.await_reports(100)
    for name in GATEWAYS:
        exchange.processes[name].terminate()
    statuses = [exchange.processes[name].wait(2 * PATIENCE) for name in GATEWAYS]

    def ended_orders() -> list[exchange_checker.Entry]:
        orders = exchange.recorded("orders")
        is_whole = len(orders) == exchange.topics_of(exchange.await_health())["orders"]["last"]
        return orders if is_whole and not exchange_checker.Matching(orders).has_timed_orders() else []

    orders = wait_for("the timer to end the last orders", ended_orders)
    due = exchange_checker.Matching(orders).reports
    wait_for("the last report", lambda: any((it.submission, it.text) == (due[-1].submission, due[-1].text)
                                            for it in exchange.recorded("reports")[-1:]))
    said = "".join(path.read_text() for path in exchange.folder.glob("*.err"))
    assert "have different results" not in said, "the engines' results differ"
    excused = exchange_checker.ranges_in(said, r"causes (\d+) to (\d+) may lack results in reports")
    assert exchange.forced or not excused, "results are missing without a forced leader"
    current = {*exchange.recorded("reports")}  # --key also reads the journal logs that a rewind has ended
    reports = {name: sorted(current.intersection(exchange.recorded("reports", "--key", name))) for name in GATEWAYS}
    missing, orphans = exchange_checker.check_reports(due, reports, exchange.forced, excused)
    assert statuses == [0, 0] or (missing and {*statuses} <= {0, 1}), "a gateway has failed"
    expired = 0
    for name in GATEWAYS:
        told = (exchange.folder / f"{name}.out").read_text()
        assert exchange.forced or not re.search("^(rewound|uncertain)", told, re.M), f"{name} was told of a loss"
        exchange_checker.check_reading(name, told, reports[name])
        expired += exchange_checker.check_outcomes(name, told, orders, exchange.forced)
    ended = sum("ended" in it.text for it in due)
    assert expired > 0 and ended > 0, "no order has expired, or the timer has ended none"
    return (f"{len(orders)} orders and times matched, {expired} orders expired and {ended} ended; each report came "
            f"once, except {missing} that were announced as missing; {orphans} belong to lost orders")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("program")
    parser.add_argument("--kills", type=int, default=100)
    parser.add_argument("--partitions", type=int, default=20)
    parser.add_argument("--power-cuts", type=int, default=0)
    parser.add_argument("--forced-leaders", type=int, default=0, help="there are four kinds, which take turns")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--on-host", action="store_true", help="use a host group, which needs neither root nor etcd")
    options = parser.parse_args()
    if options.on_host and options.power_cuts:
        parser.error("--on-host has no disks whose power could be cut")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    chance = random.Random(options.seed)
    faults: list[Callable[[Exchange, str, random.Random], None]] = \
        [Exchange.kill] * options.kills + [Exchange.partition] * options.partitions
    faults += [Exchange.power_cut] * options.power_cuts
    faults += itertools.islice(itertools.cycle([Exchange.force_stale_copy, Exchange.force_after_power_cut,
                                                Exchange.force_old_orders, Exchange.force_old_reports]),
                               options.forced_leaders)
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
        assert exchange.lossy_cuts or not options.power_cuts, "no power cut has lost unsynced data"
        if len(faults) > 100:  # a shorter run may not fill the journal
            logs = json.loads(bowline("journal", "list", exchange.journal("one"), "--json").stdout)["logs"]
            assert logs and all(log["oldest"] > 1 for log in logs), "retention has removed nothing"
        print(check(exchange))


if __name__ == "__main__":
    main()
