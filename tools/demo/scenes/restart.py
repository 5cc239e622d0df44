"""A subscriber gets from the journal what a killed publisher had sent."""

from .. import output
from ..machine import Machine
from ..nodes import journal_in
from ..processes import Processes, check
from ..ticks import HALF, TOTAL, ticks

TITLE = "A publisher with a journal is killed, and its subscriber starts only after the restart"


def play(processes: Processes, machine: Machine) -> None:
    publish = ["pub", "orders", "--lines", "--history", "256KiB", "--stay", "--json",
               *journal_in(processes.folder / "journal")]
    gateway = processes.node("gateway", *publish)
    gateway.write(ticks(1, HALF), last=True)
    processes.wait("the journal to be synced", lambda: gateway.events("summary"))
    gateway.kill()
    output.row("kill -9", f"The publisher had synced {gateway.summary()['synced']:,} orders.")
    gateway = processes.node("gateway", *publish)
    late = processes.node("late", "sub", "orders", "--lines", "--from", "first", "--count", TOTAL)
    processes.wait("the journal to be replayed", lambda: late.lines() >= HALF)
    gateway.write(ticks(HALF + 1), last=True)
    processes.finish(late)
    check(late.output.read_bytes() == ticks(), "the subscriber has other orders than were published")
    output.result(f"The subscriber has those and the next {TOTAL - HALF:,}, each once and in order.")
