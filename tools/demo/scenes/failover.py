"""The leader of a replicated topic is killed while a gateway submits orders."""

import datetime

from .. import output
from ..machine import Machine
from ..nodes import journal_in
from ..processes import Process, Processes, check
from ..ticks import HALF, TOTAL, ticks

TITLE = "A topic with three replicas loses its leader while orders flow"


def last_leader(replicas: list[Process]) -> Process:
    leaders = {event["epoch"]: replica for replica in replicas for event in replica.events("leadership_gained")}
    check(leaders, "no replica has said that it leads")
    return leaders[max(leaders)]


def longest_pause_ms(lines: list[bytes]) -> float:
    """By the leaders' times, since times of arrival would hide the pause while the subscriber is behind."""
    times = [datetime.datetime.fromisoformat(line[:len("2026-03-02T14:30:00.000009")].decode()) for line in lines]
    return max(later - earlier for earlier, later in zip(times, times[1:])).total_seconds() * 1000


def play(processes: Processes, machine: Machine) -> None:
    read = ["sub", "fills", "--lines", "--from", "first"]
    replicas = [processes.node(name, *read, "--json", *journal_in(processes.folder / name),
                               "-o", "replicas=fills=r1,r2,r3", "-o", "failover_after=100ms")
                for name in ("r1", "r2", "r3")]
    audit = processes.node("audit", *read, "--times", "--count", TOTAL)
    gateway = processes.node("gateway", "pub", "fills", "--lines", "--submit", "--rate", "100k")
    rest = ticks(HALF + 1)  # these need the next leader, however late the kill comes
    gateway.write(ticks(1, HALF))
    processes.wait("the first orders", lambda: audit.lines() >= TOTAL // 10)
    killed = last_leader(replicas)
    killed.kill()
    replicas.remove(killed)
    gateway.write(rest, last=True)
    processes.finish(gateway, audit)
    processes.wait("the orders at the replicas", lambda: all(replica.lines() >= TOTAL for replica in replicas))
    lines = audit.output.read_bytes().splitlines(keepends=True)
    copies = {b"".join(line.split(b" ", 3)[3] for line in lines), *(each.output.read_bytes() for each in replicas)}
    check(copies == {ticks()}, "the subscriber or a replica has other orders than were submitted")
    output.row("kill -9", f"{last_leader(replicas).name} took over from {killed.name}. The longest pause was "
               f"{longest_pause_ms(lines):.0f} ms, with failover_after = 100ms.")
    output.result(f"Both survivors and a subscriber have all {TOTAL:,} orders, each once and in order.")
