"""A stream between dedicated workers on DPDK stays whole through a conn-id rotation and a view change."""

import contextlib
import os
from typing import Callable

from .. import output
from ..machine import Machine
from ..nodes import Pair, on_memif
from ..processes import Process, Processes
from ..relay import Relay
from ..stream import Stream

TITLE = "A stream stays whole while its connection and its view change"
STRETCH = 20_000  # messages before and after each change


def has_thread_on(node: Process, cpu: int) -> bool:
    with contextlib.suppress(OSError):  # a thread has just ended
        return any(os.sched_getaffinity(int(thread)) == {cpu} for thread in os.listdir(f"/proc/{node.child.pid}/task"))
    return False


def send_until(stream: Stream, what: str, condition: Callable[[], object]) -> None:
    def step() -> object:
        if not stream.a.unwritten:
            stream.send(1000)
        return condition()
    stream.processes.wait(what, step)


def send_a_stretch(stream: Stream) -> None:
    goal = len(stream.sent) + STRETCH
    send_until(stream, f"message {goal}", lambda: stream.b.lines() >= goal)


def rotate(stream: Stream) -> None:
    old, sent = stream.receiver()["conn_id"], len(stream.sent)
    stream.ask("a", "rotate", peer="b")
    send_until(stream, "the next conn-id", lambda: stream.receiver()["conn_id"] > old)
    output.row("Rotation", f"After {sent:,} messages, a replaces its connection: "
               f"conn-id {old} becomes {stream.receiver()['conn_id']}.")


def change_view(stream: Stream) -> None:
    without = stream.install_view("b", "b")

    def kept() -> int:
        sender = stream.sender()
        return int(sender["next_message"] - 1 - sender["acknowledged_message"])
    send_until(stream, "a to keep messages for b", lambda: kept() >= 2000)
    waiting = kept()
    again = stream.install_view("b", "a", "b")
    output.row("View change", f"b's view {without} excludes a, which keeps {waiting:,} messages until view {again} "
               "readmits it.")


def play_on(device: str, nodes: Pair, processes: Processes, cpus: tuple[int, int]) -> None:
    for options, cpu in zip(nodes, cpus):
        options += ["-o", "mode=dedicated", "-o", f"cpu={cpu}"]
    stream = Stream(processes, nodes)
    processes.wait("the workers to be pinned", lambda: all(map(has_thread_on, (stream.a, stream.b), cpus)))
    output.row("Device", device)
    output.row("Polling cores", f"Each has a dedicated worker: a's polls on CPU {cpus[0]}, and b's on CPU {cpus[1]}.")
    for step in (send_a_stretch, rotate, send_a_stretch, change_view, send_a_stretch):
        step(stream)
    output.result(f"b has delivered all {stream.end():,} messages, each once and in order.")


def play(processes: Processes, machine: Machine) -> None:
    if reason := machine.why_no_dpdk(processes):
        output.left_out(f"kernel bypass, because {reason}.")
        with Relay() as relay:
            play_on("The nodes a and b use UDP sockets instead.", relay.nodes(), processes, machine.cpus)
    else:
        play_on("The nodes a and b bypass the kernel on DPDK's memif, which needs no root.",
                on_memif(processes.folder / "memif"), processes, machine.cpus)
