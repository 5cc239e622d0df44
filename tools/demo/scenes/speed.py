"""Round trip and rate, beside the raw device. The contestants take turns, as in `bowline bench`."""

import pathlib
import signal
import statistics
import time
from typing import Any, Callable

from .. import output
from ..machine import Machine
from ..nodes import on_devices, on_memif
from ..processes import BOWLINE, LeftOut, Process, Processes

TITLE = "Speed between two processes that each poll on one core"
LIMIT = BOWLINE.parents[1] / "bench/limit/limit"
RAW, DPDK, HOST = "raw", "dpdk", "host"
ROUNDS = 5
TURN_US = 60_000
HEADER_BYTES = 80  # of a frame with one message, from Ethernet to the message's length
IN_TURNS = ["env", "BOWLINE_BENCH_TURNS=1"]
Samples = dict[str, list[Any]]


def start_ends(processes: Processes, cpus: tuple[int, int], kind: str, role: str, size: int) -> tuple[Process, Process]:
    """Returns the end that measures, and the other."""
    name = f"{kind}-{role}-{size}"
    path = processes.folder / name
    measure = ["--time", "100ms", "--cpu", cpus[0]]
    if kind == RAW:
        both = ["--device", f"memif:{path}", "--hugepages", "off", "--wait", 300]
        return (processes.start(name, *IN_TURNS, LIMIT, role, *both, *measure, "--size", size + HEADER_BYTES,
                                *(["--counted"] if role == "flood" else [])),
                processes.start(f"{name}-peer", LIMIT, "serve", *both, "--cpu", cpus[1]))
    a, b = on_memif(path) if kind == DPDK else on_devices(f"host:{path}", f"host:{path}")
    return (processes.node(name, role, "b", *a, *measure, "--size", size, "--json", "--wait", "5min", prefix=IN_TURNS),
            processes.node(f"{name}-peer", "sink" if role == "flood" else "echo", *b, "--cpu", cpus[1]))


class Contestant:
    """Two ends that are stopped outside their turns, so that only two threads spin at a time."""

    def __init__(self, processes: Processes, ends: tuple[Process, Process]) -> None:
        self.processes, self.ends, self.client = processes, ends, ends[0]
        processes.wait(f"{self.client.name} to warm up", self.client.lines)
        self.send_signal(signal.SIGSTOP)

    def send_signal(self, number: int) -> None:
        for end in self.ends:
            end.child.send_signal(number)

    def seconds_without_cpu(self) -> float:
        """How long the polling threads have waited for their CPUs, if the kernel counts that."""
        files = [pathlib.Path(f"/proc/{end.child.pid}/schedstat") for end in self.ends]
        return sum(int(file.read_text().split()[1]) for file in files if file.exists()) / 1e9

    def sample(self) -> Any:
        lines, waited, start = self.client.lines(), self.seconds_without_cpu(), time.monotonic()
        self.client.write(b"turn 1000 %d\nreport\n" % TURN_US)
        self.send_signal(signal.SIGCONT)
        # The pause outlasts a turn, which this process would otherwise disturb.
        self.processes.wait(f"the figures of {self.client.name}", lambda: self.client.lines() >= lines + 2,
                            pause_s=TURN_US / 1e6 + 0.01)
        self.send_signal(signal.SIGSTOP)
        return {**self.client.events(None)[-1],
                "without_cpu": (self.seconds_without_cpu() - waited) / (time.monotonic() - start)}


def measure(processes: Processes, cpus: tuple[int, int], kinds: list[str], role: str, size: int) -> Samples:
    contestants = {kind: Contestant(processes, start_ends(processes, cpus, kind, role, size)) for kind in kinds}
    rounds = [{kind: contestants[kind].sample() for kind in kinds} for _ in range(ROUNDS)]
    for contestant in contestants.values():
        for end in contestant.ends:
            end.kill()
    return {kind: [samples[kind] for samples in rounds] for kind in kinds}


def table_line(label: str, raw: str, dpdk: str, ratio: str, host: str) -> None:
    output.paragraph(f"{label:<24}{raw:>14}{dpdk:>15}{ratio:>23}{host:>20}")


def short(value: float) -> str:
    return f"{value:.2f}" if value < 10 else f"{value:.1f}" if value < 100 else f"{value:.0f}"


def show(label: str, samples: Samples, unit: str, figure: Callable[[Any], float]) -> None:
    values = {kind: [figure(sample) for sample in taken] for kind, taken in samples.items()}
    raw, dpdk, host = (f"{short(statistics.median(values[kind]))} {unit}" if kind in values else "-"
                       for kind in (RAW, DPDK, HOST))
    ratios = [ours / theirs for ours, theirs in zip(values.get(DPDK, []), values.get(RAW, []))]
    ratio = f"{short(statistics.median(ratios))} ({short(min(ratios))} to {short(max(ratios))})" if ratios else "-"
    table_line(label, raw, dpdk, ratio, host)


def millions_a_second(sample: Any) -> float:
    return float(sample["msgs_per_s" if "msgs_per_s" in sample else "packets_per_s"]) / 1e6


def play(processes: Processes, machine: Machine) -> None:
    if machine.cores < 2:
        raise LeftOut("it needs two CPUs, and may use only one")
    kinds = [RAW, DPDK, HOST]
    if reason := machine.why_no_dpdk(processes):
        output.left_out(f"DPDK's figures, because {reason}.")
        kinds = [HOST]
    elif not LIMIT.exists():
        output.left_out("the raw device's figures, because bench/limit/limit has not been built.")
        kinds.remove(RAW)
    table_line(f"Medians of {ROUNDS} rounds", "Raw DPDK memif", "With Bowline", "Ratio in a round", "On shared memory")
    cases = [measure(processes, machine.cpus, kinds, "ping", 64)]
    for rank in ("p50", "p99"):
        show(f"Round trip, 64 B, {rank}", cases[0], "µs", lambda sample: float(sample["rtt_ns"][rank]) / 1e3)
    for size in (64, 1344):
        cases.append(measure(processes, machine.cpus, kinds, "flood", size))
        show(f"Messages, {size} B", cases[-1], "M/s", millions_a_second)
    if RAW in kinds:
        packed = statistics.median(sample["messages"] / max(sample["packets"], 1) for sample in cases[1][DPDK])
        output.paragraph(f"The raw device has no protocol, and one message in a packet. Bowline packed {packed:.0f} "
                         "of 64 B into one.")
    if statistics.mean(sample["without_cpu"] for case in cases for taken in case.values() for sample in taken) > 0.2:
        output.row("Busy CPUs", "These figures mean little. Try ./run demo speed when two cores are free.",
                   output.YELLOW)
