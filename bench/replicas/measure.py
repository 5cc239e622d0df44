#!/usr/bin/env python3
"""Measures a replicated topic with three replicas, on `udp` over loopback and with a real etcd: its rate, its commit
latency, the pause in a failover, and the leader's instructions. If `nats-server` is installed, it measures JetStream
with three replicas in turns. Messages have 64 bytes. Use the release build on a quiet machine.

The rate is that of `pub --submit`, or of a client of JetStream with up to 9,000 open requests. Single commits come from
Bowline's Python package, or from a few lines that write to JetStream's socket. Bowline's pause is the longest that a
subscriber sees. JetStream's is that of a publisher that retries every 50 ms.
"""

import argparse
import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import statistics
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator

import bowline

MESSAGE = b"x" * 64
FLOOD, JETSTREAM_FLOOD, SAMPLES, PATIENCE = 500_000, 100_000, 1000, 60.0
Figures = Iterator[tuple[str, float]]


def free_port(kind: int = socket.SOCK_STREAM) -> int:
    with socket.socket(socket.AF_INET, kind) as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


class Processes(contextlib.ExitStack):
    def __init__(self, program: str) -> None:
        super().__init__()
        self.program, self.folder = program, self.enter_context(tempfile.TemporaryDirectory(dir="."))
        self.etcd = f"http://127.0.0.1:{free_port()}"

    def start(self, *command: str) -> "subprocess.Popen[bytes]":
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def start_etcd(self) -> None:
        peer = f"http://127.0.0.1:{free_port()}"
        self.start("etcd", "--data-dir", f"{self.folder}/etcd", "--listen-client-urls", self.etcd,
                   "--advertise-client-urls", self.etcd, "--listen-peer-urls", peer, "--initial-advertise-peer-urls",
                   peer, f"--initial-cluster=default={peer}")

    def keys(self, name: str, **keys: str) -> dict[str, str]:
        return {"name": name, "device": "udp", "address": f"127.0.0.1:{free_port(socket.SOCK_DGRAM)}", "views": "etcd",
                "etcd": self.etcd, "cluster": "bench", "log_level": "error", "suspect_after": "30s",
                "control_socket": f"{self.folder}/{name}.sock", **keys}

    def command(self, name: str, *words: str, **keys: str) -> list[str]:
        return [self.program, *words, *(f"-o{key}={value}" for key, value in self.keys(name, **keys).items())]

    def replica(self, name: str, **keys: str) -> list[str]:
        return self.command(name, "node", journal=f"{self.folder}/{name}", replicas="orders=r1,r2,r3", **keys)

    def flood(self, command: list[str], count: int) -> float:
        """Returns the seconds that `pub` reports."""
        path = pathlib.Path(self.folder, "input")
        path.write_bytes((MESSAGE + b"\n") * count)
        with path.open("rb") as lines:
            said = subprocess.run([*command, "--lines", "--json"], stdin=lines, capture_output=True, check=True).stderr
        return float(next(json.loads(line) for line in said.splitlines() if b'"kind":"summary"' in line)["seconds"])


def cpu_seconds(pids: Iterable[int]) -> float:
    """Of all threads of these processes, in user and kernel mode."""
    fields = (pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in pids)
    return sum(int(it[11]) + int(it[12]) for it in fields) / os.sysconf("SC_CLK_TCK")


def latencies(name: str, commit: Callable[[], object], replicas: Iterable["subprocess.Popen[bytes]"]) -> Figures:
    """If all processes share a few cores, their CPU time for a commit limits its latency."""
    users = {"the replicas": [it.pid for it in replicas], "the client": [os.getpid()]}
    before = {user: cpu_seconds(pids) for user, pids in users.items()}
    times = []
    for _ in range(SAMPLES):
        began = time.perf_counter()
        commit()
        times.append(1e6 * (time.perf_counter() - began))
    yield f"{name}: commit latency, median, us", statistics.median(times)
    yield f"{name}: commit latency, p99, us", statistics.quantiles(times, n=100)[98]
    for user, pids in users.items():
        yield f"{name}: CPU time of {user} for such a commit, us", 1e6 * (cpu_seconds(pids) - before[user]) / SAMPLES


def longest_pause(commit: Callable[[], object], fault: Callable[[], object]) -> float:
    """In milliseconds, among commits before and after the fault."""
    times = []
    for index in range(400):
        if index == 100:
            fault()
        commit()
        times.append(time.perf_counter())
    return 1e3 * max(later - earlier for earlier, later in zip(times, times[1:]))


def with_bowline(program: str, is_synced: bool, fault: str) -> Figures:
    name = "Bowline, synced" if is_synced else "Bowline, in memory"
    with Processes(program) as run:
        run.start_etcd()
        replicas = {it: run.start(*run.replica(it, replicas_in_memory="" if is_synced else ">"))
                    for it in ("r1", "r2", "r3")}
        seconds = run.flood(run.command("flood", "pub", "orders", "--submit"), FLOOD)
        yield f"{name}: committed messages a second", FLOOD / seconds
        engine = run.enter_context(bowline.Engine(None, **run.keys("client")))  # type: ignore[arg-type]
        orders = engine.publish("orders", submit=True)
        orders.wait_for_leader(PATIENCE)
        yield from latencies(name, lambda: orders.wait_for_commit(orders.send(MESSAGE), PATIENCE), replicas.values())
        engine.subscribe("orders")
        while not any(getattr(it, "kind", None) is bowline.EventKind.TOPIC_STARTED for it in engine.poll(PATIENCE)):
            pass

        def deliver() -> None:
            orders.send(MESSAGE)
            while not any(isinstance(item, bowline.Message) for item in engine.poll(PATIENCE)):
                pass

        def disturb() -> None:
            leader = str(orders.submitter_status().leader)
            if fault == "hand-over":
                with socket.socket(socket.AF_UNIX) as control:
                    control.connect(f"{run.folder}/{leader}.sock")
                    control.sendall(b'{"command":"hand-over","topic":"orders"}\n')
                    run.enter_context(control.dup())
            else:
                replicas[leader].send_signal(signal.SIGKILL if fault == "kill" else signal.SIGTERM)

        before = orders.submitter_status().leader
        pause = longest_pause(deliver, disturb)
        if orders.submitter_status().leader != before:
            yield f"{name}: a subscriber's longest pause after a {fault}, ms", pause


class Nats:
    """As much of a client as publishing to a stream takes."""

    def __init__(self, port: int) -> None:
        deadline, self.serial = time.monotonic() + PATIENCE, 0
        self.socket = socket.socket()
        while self.socket.connect_ex(("127.0.0.1", port)) and time.monotonic() < deadline:
            self.socket = socket.socket()
            time.sleep(0.05)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(b'CONNECT {"verbose":false}\r\nSUB in.* 1\r\n')

    def receive(self) -> bytes:
        data = self.socket.recv(1 << 20)
        if b"PING\r\n" in data:
            self.socket.sendall(b"PONG\r\n")
        return data

    def ask(self, subject: str, data: bytes, wanted: bytes, timeout: float) -> bytes:
        """Repeats the request until its answer has the wanted bytes."""
        self.socket.settimeout(timeout)
        for _ in range(int(PATIENCE / timeout)):
            self.serial += 1
            self.socket.sendall(b"PUB %s in.%d %d\r\n%s\r\n" % (subject.encode(), self.serial, len(data), data))
            with contextlib.suppress(TimeoutError):
                while wanted not in (answer := self.receive()) or b" in.%d " % self.serial not in answer:
                    pass
                return answer
        raise TimeoutError(f"no answer to {subject}")

    def flood(self, count: int) -> float:
        batch, sent, stored = b"PUB orders in.0 64\r\n%s\r\n" % MESSAGE * 1000, 0, 0
        self.socket.settimeout(PATIENCE)
        began = time.perf_counter()
        while stored < count:
            while sent < min(count, stored + 8000):
                self.socket.sendall(batch)
                sent += 1000
            stored += self.receive().count(b"}")
        return time.perf_counter() - began


def with_jetstream(program: str) -> Figures:
    with Processes(program) as run:
        ports = {f"n{number}": (free_port(), free_port()) for number in range(3)}
        routes = ",".join(f"nats://127.0.0.1:{route}" for _, route in ports.values())
        servers = {name: run.start("nats-server", "-js", "-sd", f"{run.folder}/{name}", "-n", name, "-a", "127.0.0.1",
                                   "-p", str(port), "--cluster_name", "bench", "--cluster", f"nats://127.0.0.1:{route}",
                                   "--routes", routes) for name, (port, route) in ports.items()}
        stream = b'{"name":"S","subjects":["orders"],"storage":"file","num_replicas":3}'
        answer = Nats(ports["n0"][0]).ask("$JS.API.STREAM.CREATE.S", stream, b'"leader":"', 0.5)
        leader = re.findall(r'"leader":"(\w+)"', answer.decode())[0]
        near = Nats(ports[leader][0])
        commit = functools.partial(near.ask, "orders", MESSAGE, b'"seq":', 1)
        commit()
        yield "JetStream: committed messages a second", JETSTREAM_FLOOD / near.flood(JETSTREAM_FLOOD)
        yield from latencies("JetStream", commit, servers.values())
        other = Nats(next(port for name, (port, _) in ports.items() if name != leader))
        yield "JetStream: a publisher's longest pause after a kill, ms", longest_pause(
            functools.partial(other.ask, "orders", MESSAGE, b'"seq":', 0.05), servers[leader].kill)


def instructions(program: str, is_replicated: bool, count: int) -> int:
    """Of the whole process that leads or publishes. It has three remote readers."""
    with Processes(program) as run:
        run.start_etcd()
        counts = pathlib.Path(run.folder, "counts")
        counted = ["valgrind", "--tool=callgrind", f"--callgrind-out-file={counts}"]
        reader = ("sub", "orders", "--from", "first", "--count", str(count))
        if is_replicated:
            leader = run.start(*counted, *run.replica("r1", failover_after="1min"))
            for name in "r2", "r3":
                run.start(*run.replica(name, failover_after="1min"))
            subscriber = run.start(*run.command("s", *reader))
            run.flood(run.command("flood", "pub", "orders", "--submit"), count)
            subscriber.wait(PATIENCE)
            leader.terminate()
            leader.wait(PATIENCE)
        else:
            for name in "s", "t", "u":
                run.start(*run.command(name, *reader))
            run.flood([*counted, *run.command("feed", "pub", "orders", "--timestamps", "--wait-for", "3", "--hold-for",
                                              "all", journal=f"{run.folder}/feed")], count)
        text = counts.read_text(errors="replace")
    return int(re.findall(r"^totals: (\d+)", text, re.M)[0])


def published(figures: dict[str, list[float]]) -> list[dict[str, object]]:
    """JetStream does not wait for a sync, so it stands beside the replicas in memory."""
    def figure(name: str, unit: str, scale: float, own: str, other: str = "", against: str = "") -> dict[str, object]:
        keys = {"Bowline": f"Bowline, {own}", "NATS JetStream": f"JetStream: {other}"}
        return {"name": name, "unit": unit, "against": against,
                "samples": {who: [scale * it for it in figures[key]] for who, key in keys.items() if key in figures}}

    same = (("commits a second", "/s", 1, "committed messages a second"),
            ("commit from Python, p50", "ns", 1e3, "commit latency, median, us"),
            ("commit from Python, p99", "ns", 1e3, "commit latency, p99, us"),
            ("the replicas' CPU time for it", "ns", 1e3, "CPU time of the replicas for such a commit, us"),
            ("the client's CPU time for it", "ns", 1e3, "CPU time of the client for such a commit, us"))
    pause = "a subscriber's longest pause after a"
    return [*(figure(name, unit, scale, f"in memory: {key}", key, "Bowline") for name, unit, scale, key in same),
            figure("pause after the leader is killed", "ns", 1e6, f"in memory: {pause} kill, ms",
                   "a publisher's longest pause after a kill, ms"),
            *(figure(f"pause after a {fault}, synced", "ns", 1e6, f"synced: {pause} {fault}, ms")
              for fault in ("clean stop", "hand-over"))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the command `bowline`. The journals go into the current directory")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--instructions", action="store_true", help="count those instead, with Valgrind")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write the samples, for ../figures.sh")
    options = parser.parse_args()
    if options.instructions:
        for name, is_replicated in ("leader", True), ("publisher with a journal", False):
            few, many = (instructions(options.program, is_replicated, count) for count in (100_000, 600_000))
            print(f"{name}: instructions for each further message: {(many - few) / 500_000:.0f}")
        return
    figures = defaultdict(list)
    for _ in range(options.rounds):
        cases = [with_bowline(options.program, False, "kill"), with_bowline(options.program, True, "clean stop"),
                 with_bowline(options.program, True, "hand-over")]
        for case in cases + ([with_jetstream(options.program)] if shutil.which("nats-server") else []):
            for name, value in case:
                figures[name].append(value)
    for name, values in figures.items():
        spread = f"{min(values):,.0f} to {max(values):,.0f} in {len(values)} runs"
        print(f"{name}: {statistics.median(values):,.0f} ({spread})")
    if options.json:
        options.json.write_text(json.dumps(published(figures)))


if __name__ == "__main__":
    main()
