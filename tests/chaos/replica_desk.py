"""The processes of replica_driver.py.

Three machines each have a replica, its disk and a member of etcd. The submitters and subscribers are on a fourth. All
have keys and permission rules.
"""

import collections
import contextlib
import json
import os
import socket
import subprocess
import sys
import time

import network

MACHINES = {"r1": "10.9.0.1", "r2": "10.9.0.2", "r3": "10.9.0.3", "desk": "10.9.0.4"}
REPLICAS = ["r1", "r2", "r3"]
SUBMITTERS, SUBSCRIBERS = ["east", "west"], ["audit", "risk"]
NODES = [*REPLICAS, *SUBMITTERS, *SUBSCRIBERS, "late"]
PATIENCE = 60


def bowline(*arguments):
    return subprocess.run([os.environ["BOWLINE"], *arguments], capture_output=True, text=True, check=False)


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
        self.written, self.is_submitting, self.histories = collections.Counter(), True, 1
        (folder / "all.keys").write_text("".join(bowline("key", "new", folder / f"{name}.key", "--name", name).stdout
                                                 for name in NODES))
        self.permit(REPLICAS)
        peers = ",".join(f"{name}=http://{MACHINES[name]}:2380" for name in REPLICAS)
        for name, address in MACHINES.items():
            network.run(*net.enter(name), "ip", "-batch", "-", text=f"link set lo up\naddr add {address}/24 dev eth0\n")
        for name in REPLICAS:
            (folder / name).mkdir()
            network.run("mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", folder / name)
            undo.callback(network.run, "umount", "--lazy", folder / name)
            client, peer = (f"http://{MACHINES[name]}:{port}" for port in (2379, 2380))
            self.run(f"etcd-{name}", name, "etcd", "--name", name, "--data-dir", folder / f"etcd-{name}",
                     "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
                     "--initial-advertise-peer-urls", peer, "--initial-cluster", peers, "--heartbeat-interval=30",
                     "--election-timeout=300", "--pre-vote")

    def permit(self, replicas):
        (self.folder / "rules.toml").write_text(
            f'[[permission]]\ntopics = "orders"\npublish = {json.dumps(replicas + SUBMITTERS)}\nsubscribe = ["*"]\n')

    def journal(self, name):
        return self.folder / name / "journal"

    def ctl(self, name, *command):
        return bowline("ctl", "--socket", self.folder / f"{name}.sock", *command).returncode == 0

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
        port = 7000 + NODES.index(name)
        keys = {"name": name, "device": "udp", "address": f"{MACHINES[machine]}:{port}", "views": "etcd",
                "etcd": ",".join(f"http://{MACHINES[other]}:2379" for other in endpoints), "etcd_timeout": "300ms",
                "cluster": "desk", "control_socket": self.folder / f"{name}.sock", "log_level": "info",
                "key": self.folder / f"{name}.key", "public_keys_file": self.folder / "all.keys", **keys}
        self.run(name, machine, os.environ["BOWLINE"], *command, "--config", self.folder / "rules.toml",
                 *(f"-o{key}={value}" for key, value in keys.items()))

    def replica(self, name):
        self.node(name, "node", journal=self.journal(name), replicas="orders=r1,r2,r3", failover_after="100ms",
                  journal_segment_bytes="256KiB", journal_retain_bytes="4MiB")

    def view_of(self, name):
        with contextlib.suppress(OSError, ValueError, LookupError), socket.socket(socket.AF_UNIX) as client:
            client.connect(str(self.folder / f"{name}.sock"))
            client.sendall(b'{"command":"replicas"}\n')
            with client.makefile() as answer:
                return json.loads(answer.readline())["topics"][0]
        return {}

    def healthy_leader(self):
        """All have to agree, since a leader that has just been resumed still answers as it would have before."""
        views = [self.view_of(name) for name in REPLICAS]
        is_healthy = all(view and len(view["replicas"]) == len(REPLICAS)
                         and (view["leader"], view["epoch"]) == (views[0]["leader"], views[0]["epoch"])
                         and all(it["up"] and it["in_sync"] for it in view["replicas"]) for view in views)
        return views[0]["leader"] if is_healthy else None

    def submit(self):
        while self.is_submitting:
            for name in SUBMITTERS:
                first, self.written[name] = self.written[name] + 1, self.written[name] + 5
                self.processes[name].stdin.write("".join(f"{name} {n}\n" for n in range(first, first + 5)).encode())
            time.sleep(0.005)  # the pace of the orders

    def output_size(self, name):
        return (self.folder / f"{name}.out").stat().st_size

    def await_failover(self, old):
        wait_for(f"a successor of {old}", lambda: any(self.view_of(it).get("leader") == it
                                                      for it in REPLICAS if it != old))
        self.await_orders()

    def await_orders(self):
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
            assert events.count('"kind":"topic_started"') == self.histories and "topic_rewound" not in events, events
        one, other = ((self.folder / f"{name}.out").read_text().splitlines() for name in SUBSCRIBERS)
        assert one == other, "the subscribers have different logs"
        for name in SUBMITTERS:
            numbers = [int(line.split()[1]) for line in one if line.startswith(name)]
            assert numbers == [*range(1, self.written[name] + 1)], f"the orders of {name} are not each there once"
        self.node("late", "sub", "orders", "--lines", "--initial-values", "--count", "2",
                  *(f"--key={name}" for name in SUBMITTERS))
        assert self.processes["late"].wait(PATIENCE) == 0, "the late subscriber has failed"
        newest = sorted((self.folder / "late.out").read_text().splitlines())
        assert newest == [f"{name} {self.written[name]}" for name in SUBMITTERS], f"the initial values are {newest}"
        return len(one)
