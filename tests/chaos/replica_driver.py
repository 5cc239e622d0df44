"""Kills, pauses and cuts off the leader of a replicated topic, again and again, while two nodes submit and two read.

Three machines each have a replica and a member of etcd. The submitters and subscribers are on a fourth.
"""

import argparse
import collections
import contextlib
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import sys
import threading
import time

import network
from driver import positive

MACHINES = {"r1": "10.9.0.1", "r2": "10.9.0.2", "r3": "10.9.0.3", "desk": "10.9.0.4"}
REPLICAS = ["r1", "r2", "r3"]
SUBMITTERS, SUBSCRIBERS = ["east", "west"], ["audit", "risk"]
PATIENCE = 60


def wait_for(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not (found := condition()):
        if time.monotonic() > deadline:
            sys.exit(f"FAILED: waited in vain for {what}")
        time.sleep(0.01)
    return found


class Desk:
    def __init__(self, folder, net, undo):
        self.folder, self.net, self.undo, self.processes = folder, net, undo, {}
        self.written, self.is_submitting = collections.Counter(), True
        peers = ",".join(f"{name}=http://{MACHINES[name]}:2380" for name in REPLICAS)
        for name, address in MACHINES.items():
            network.run(*net.enter(name), "ip", "-batch", "-", text=f"link set lo up\naddr add {address}/24 dev eth0\n")
        for name in REPLICAS:
            client, peer = (f"http://{MACHINES[name]}:{port}" for port in (2379, 2380))
            self.run(f"etcd-{name}", name, "etcd", "--name", name, "--data-dir", folder / f"etcd-{name}",
                     "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
                     "--initial-advertise-peer-urls", peer, "--initial-cluster", peers, "--heartbeat-interval=30",
                     "--election-timeout=300", "--pre-vote")

    def run(self, name, machine, *command):
        with open(self.folder / f"{name}.out", "ab") as out, open(self.folder / f"{name}.err", "ab") as err:
            process = subprocess.Popen([*self.net.enter(machine), *command], stdin=subprocess.PIPE, stdout=out,
                                       stderr=err, bufsize=0)
        self.undo.callback(process.wait)
        self.undo.callback(process.kill)
        self.processes[name] = process

    def node(self, name, *command, **keys):
        machine = name if name in MACHINES else "desk"
        endpoints = sorted(REPLICAS, key=lambda other: other != name)  # its own machine's first
        port = 7000 + [*REPLICAS, *SUBMITTERS, *SUBSCRIBERS].index(name)
        keys = {"name": name, "device": "udp", "address": f"{MACHINES[machine]}:{port}", "views": "etcd",
                "etcd": ",".join(f"http://{MACHINES[other]}:2379" for other in endpoints), "etcd_timeout": "300ms",
                "cluster": "desk", "control_socket": self.folder / f"{name}.sock", "log_level": "info", **keys}
        self.run(name, machine, os.environ["BOWLINE"], *command, *(f"-o{key}={value}" for key, value in keys.items()))

    def replica(self, name):
        self.node(name, "node", journal=self.folder / name, replicas="orders=r1,r2,r3", failover_after="100ms")

    def view_of(self, name):
        with contextlib.suppress(OSError, ValueError, LookupError), socket.socket(socket.AF_UNIX) as client:
            client.connect(str(self.folder / f"{name}.sock"))
            client.sendall(b'{"command":"replicas"}\n')
            with client.makefile() as answer:
                return json.loads(answer.readline())["topics"][0]
        return {}

    def healthy_leader(self):
        return next((name for name in REPLICAS if (view := self.view_of(name)).get("leader") == name
                     and all(it["up"] and it["in_sync"] for it in view["replicas"])), None)

    def submit(self):
        while self.is_submitting:
            for name in SUBMITTERS:
                first, self.written[name] = self.written[name] + 1, self.written[name] + 5
                self.processes[name].stdin.write("".join(f"{name} {n}\n" for n in range(first, first + 5)).encode())
            time.sleep(0.005)  # the pace of the orders

    def output_size(self, name):
        return (self.folder / f"{name}.out").stat().st_size

    @contextlib.contextmanager
    def fault(self, kind, name):
        process = self.processes[name]
        others = [other for other in MACHINES if other != name]
        rule = "\n".join(network.cut(*way) for other in others for way in ((name, other), (other, name)))
        if kind == "partition":
            self.net.impair(rule)
        else:
            process.send_signal(signal.SIGKILL if kind == "kill" else signal.SIGSTOP)
        yield
        if kind == "partition":
            self.net.mend(rule)
        elif kind == "pause":
            process.send_signal(signal.SIGCONT)
        else:
            process.wait()
            self.replica(name)

    def await_failover(self, old):
        wait_for(f"a successor of {old}", lambda: any(self.view_of(it).get("leader") == it
                                                      for it in REPLICAS if it != old))
        sizes = {name: self.output_size(name) for name in SUBSCRIBERS}
        wait_for("more orders", lambda: all(self.output_size(name) > size for name, size in sizes.items()))

    def check(self):
        size = sum(len(f"{name} {n}\n") for name in SUBMITTERS for n in range(1, self.written[name] + 1))
        for name in SUBMITTERS:
            self.processes[name].stdin.close()
            assert self.processes[name].wait(PATIENCE) == 0, f"{name} has failed"
        for name in SUBSCRIBERS:
            wait_for(f"all orders at {name}", lambda: self.output_size(name) >= size)
            self.processes[name].terminate()
            assert self.processes[name].wait(PATIENCE) == 0, f"{name} has failed"
            events = (self.folder / f"{name}.err").read_text()
            assert events.count('"kind":"topic_started"') == 1 and "topic_rewound" not in events, events
        one, other = ((self.folder / f"{name}.out").read_text().splitlines() for name in SUBSCRIBERS)
        assert one == other, "the subscribers have different logs"
        for name in SUBMITTERS:
            numbers = [int(line.split()[1]) for line in one if line.startswith(name)]
            assert numbers == [*range(1, self.written[name] + 1)], f"the orders of {name} are not each there once"
        return len(one)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--faults", type=positive, default=100)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    kinds = random.Random(options.seed).choices(["kill", "pause", "partition"], k=options.faults)
    with network.make([*MACHINES]) as net, contextlib.ExitStack() as undo:
        desk = Desk(options.folder, net, undo)
        for name in REPLICAS:
            desk.replica(name)
        for name in SUBMITTERS:
            desk.node(name, "pub", "orders", "--lines", "--submit")
        for name in SUBSCRIBERS:
            desk.node(name, "sub", "orders", "--lines", "--from", "first", "--json")
        submitter = threading.Thread(target=desk.submit, daemon=True)
        submitter.start()
        for kind in kinds:
            leader = wait_for("three replicas in sync", desk.healthy_leader)
            with desk.fault(kind, leader):
                desk.await_failover(leader)
        desk.is_submitting = False
        submitter.join()
        print(f"{dict(collections.Counter(kinds))}: both subscribers have the same {desk.check()} orders, each once")


if __name__ == "__main__":
    main()
