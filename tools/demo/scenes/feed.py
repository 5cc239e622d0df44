"""A feed with little history, and three subscribers that want different things."""

import os
import re
import signal
from typing import Optional

from .. import output
from ..machine import Machine
from ..nodes import PATIENT
from ..processes import Process, Processes, check
from ..ticks import HALF, TOTAL, ticks

TITLE = f"A feed of {TOTAL:,} prices has three subscribers, and the slow one delays nobody"


def subscribe(processes: Processes, name: str, *words: str, stdout: Optional[int] = None) -> Process:
    return processes.node(name, "sub", "md.>", "--lines", "--json", "--position-file",
                          processes.folder / f"{name}.place", *words, *PATIENT, stdout=stdout)


def await_number(processes: Processes, subscriber: Process, number: int) -> None:
    """Waits until it has written out that message, or has been told of a gap that covers it."""
    place = processes.folder / f"{subscriber.name}.place"

    def has_passed() -> bool:
        found = re.search(r":(\d+)\s*$", place.read_text() if place.exists() else "", re.MULTILINE)
        return found is not None and int(found[1]) > number
    processes.wait(f"{subscriber.name} to get to message {number}", has_passed)


def account(subscriber: Process, received: bytes) -> int:
    """Checks that it has each message that no gap names, once and in order. Returns how many the gaps name."""
    missed = {number for gap in subscriber.events("topic_gap") for number in range(gap["first"], gap["last"] + 1)}
    first = subscriber.events("topic_started")[0]["first"]
    expected = [line for number, line in enumerate(ticks(first).splitlines(), first) if number not in missed]
    check(received.splitlines() == expected, f"the messages and gaps of {subscriber.name} do not add up to the feed")
    return len(missed)


def last_prices(lines: bytes) -> dict[bytes, bytes]:
    return {line.split()[0]: line for line in lines.splitlines()}


def play(processes: Processes, machine: Machine) -> None:
    feed = processes.node("feed", "pub", "md.xnas", "--lines", "--keyed", "--history", "256KiB", "--rate", "200k",
                          "--stay", "--wait-for", 2, "--hold-for", "risk", "--hold-limit", "5min",
                          *PATIENT)
    reader = processes.start("reader", "cat")
    reader.child.send_signal(signal.SIGSTOP)
    os.set_blocking(reader.input.fileno(), True)
    slow = subscribe(processes, "slow", stdout=reader.input.fileno())
    risk = subscribe(processes, "risk")
    processes.wait("slow to subscribe", lambda: slow.events("topic_started"))
    feed.write(ticks(1, HALF))
    await_number(processes, risk, HALF)
    screen = subscribe(processes, "screen", "--when-behind", "latest")
    await_number(processes, screen, HALF)
    feed.write(ticks(HALF + 1))
    await_number(processes, risk, TOTAL)
    reader.child.send_signal(signal.SIGCONT)
    for subscriber in (risk, screen, slow):
        await_number(processes, subscriber, TOTAL)
        processes.stop(subscriber, statuses=(0, 1))  # 1 after a gap
    reader.write(b"", last=True)
    processes.finish(reader)

    check(risk.output.read_bytes() == ticks(), "risk lacks messages")
    output.result(f"The feed holds for it, so it has all {TOTAL:,} prices in order.", "risk")
    account(screen, screen.output.read_bytes())
    check(last_prices(screen.output.read_bytes()) == last_prices(ticks()), "screen has old prices")
    output.result("It joined halfway, and has the latest price of each of the 100 symbols.", "screen")
    missed = account(slow, reader.output.read_bytes())
    check(missed, "slow has not fallen behind")
    output.result(f"It stopped reading, and was told exactly which {missed:,} prices it has missed.", "slow")
