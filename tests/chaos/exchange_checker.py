"""Judges a run of exchange.py by the recordings of both topics, and by what the gateways have printed."""

from __future__ import annotations

import collections
import dataclasses
import datetime
import heapq
import re
from typing import NamedTuple

EXPIRY_US = 50_000  # as in the example
NUMBERS_PER_CAUSE = 1_000_000


class Entry(NamedTuple):
    number: int
    ordered_us: int
    submitter: str
    submission: int
    text: str


class Report(NamedTuple):
    submission: int
    gateway: str
    text: str


class Forced(NamedTuple):
    """The last message of each topic that a forced leader had."""
    orders: int
    reports: int


@dataclasses.dataclass
class Order:
    entry: Entry
    left: int


def parse(line: str) -> Entry:
    """A line of `journal cat --label --send-times --submitters`."""
    found = re.fullmatch(r"(\S+) \S+ \S+ (\d+) '([^@']*)[^']*' (\d+) (.*)", line)
    assert found, line
    age = datetime.datetime.fromisoformat(found[1][:26]) - datetime.datetime(1970, 1, 1)
    return Entry(int(found[2]), age // datetime.timedelta(microseconds=1), found[3], int(found[4]), found[5])


def ranges_in(text: str, pattern: str) -> list[range]:
    return [range(int(first), int(last) + 1) for first, last in re.findall(pattern, text, re.M)]


class Matching:
    """Unlike the example, it keeps a queue for each side and price, and leaves ended orders in it."""

    def __init__(self, orders: list[Entry]) -> None:
        self.reports: list[Report] = []
        self.resting: dict[tuple[str, int], collections.deque[Order]] = collections.defaultdict(collections.deque)
        self.ends: list[tuple[int, int, int, Order]] = []
        self.time = 0
        for entry in orders:
            self.submission = entry.number * NUMBERS_PER_CAUSE
            self.advance(entry) if entry.submitter == "service timer" else self.match(entry)

    def has_timed_orders(self) -> bool:
        return any(order.left for *_, order in self.ends)

    def report(self, order: Order, text: str) -> None:
        self.submission += 1
        self.reports.append(Report(self.submission, order.entry.submitter, f"{order.entry.submission} {text}"))

    def advance(self, entry: Entry) -> None:
        assert self.time < int(entry.text) <= entry.ordered_us // 1000, f"the timer has fired again, or early: {entry}"
        self.time = int(entry.text)
        while self.ends and self.ends[0][0] <= self.time:
            if (order := heapq.heappop(self.ends)[-1]).left:
                self.report(order, f"ended, {order.left} left")
                order.left = 0

    def match(self, entry: Entry) -> None:
        side, quantity, price_text, *validity = entry.text.split()
        order, limit = Order(entry, int(quantity)), int(price_text)
        for price in range(95, limit + 1) if side == "buy" else range(105, limit - 1, -1):
            queue = self.resting["sell" if side == "buy" else "buy", price]
            while order.left and queue:
                if traded := min(order.left, queue[0].left):
                    for it in queue[0], order:
                        self.report(it, f"filled {traded} at {price}")
                        it.left -= traded
                else:
                    queue.popleft()
        self.report(order, f"accepted, {order.left} left")
        self.resting[side, limit].append(order)
        if validity:
            end = max(entry.ordered_us // 1000 + int(validity[1]), self.time + 1)
            heapq.heappush(self.ends, (end, -limit if side == "buy" else limit, entry.number, order))


def check_reports(due: list[Report], recorded: dict[str, list[Entry]], forced: list[Forced],
                  excused: list[range]) -> tuple[int, int]:
    """Returns how many reports are missing with an excuse, and how many belong to lost orders."""
    entries = sorted((it, gateway) for gateway, own in recorded.items() for it in own)
    assert entries[-1][0].number == len(entries), "the recording of the reports has a gap"
    found = collections.deque(
        Report(it.submission, gateway, it.text) for it, gateway in entries
        if not any(it.number <= cut.reports and it.submission // NUMBERS_PER_CAUSE > cut.orders for cut in forced))
    counts = len(due) - len(found), len(entries) - len(found)
    for report in due:
        if found and found[0] == report:
            found.popleft()
        else:
            assert any(report.submission // NUMBERS_PER_CAUSE in it for it in excused), \
                f"{report} is due, but the topic has {found[0] if found else 'no more'}"
    assert not found, f"{found[0]} is not due"
    return counts


def check_reading(name: str, told: str, recorded: list[Entry]) -> None:
    """What a gateway has read between two rewinds counts up to the number at which a later rewind begins."""
    parts = re.split(r"^rewound (\d+) \d+$", told, flags=re.M)
    starts = [1, *map(int, parts[1::2])]
    for index, part in enumerate(parts[::2]):
        read = re.findall(r"^report (.*)", part, re.M)
        due = [it for it in recorded if it.number >= starts[index]]
        if end := min(starts[index + 1:], default=0):
            count = sum(it.number < end for it in due)
        else:  # its last orders may have traded or ended after the gateway had stopped
            count = len(read)
            assert not any("accepted" in it.text for it in due[count:]), f"{name} has missed the last reports"
        assert read[:count] == [it.text for it in due[:count]], f"{name} has read other reports from {starts[index]} on"


def check_outcomes(name: str, told: str, orders: list[Entry], forced: list[Forced]) -> int:
    """Returns how many of the gateway's orders have expired."""
    sent = {int(number): (text, int(ns)) for number, text, ns in re.findall(r"^sent (\d+) (.*) at (\d+)", told, re.M)}
    expired = [number for it in ranges_in(told, r"^expired (\d+) (\d+)") for number in it]
    uncertain = {number for it in ranges_in(told, r"^uncertain (\d+) (\d+)") for number in it}
    own = [it for it in orders if it.submitter == name]
    numbers = [it.submission for it in own]
    assert numbers == sorted({*numbers}) and expired == sorted({*expired}), f"{name}: an order counts twice"
    assert {*numbers, *expired, *uncertain} == {*sent}, f"{name}: not each order has an outcome"
    dropped = {*expired}
    for it in own:
        text, sent_ns = sent[it.submission]
        assert text == it.text and it.ordered_us <= sent_ns // 1000 + EXPIRY_US + 1, f"{name}: {it} is wrong or late"
        # A forced leader's log may end with orders that were not committed, and that a later leader has dropped.
        assert it.submission not in dropped or any(
            it.number <= cut.orders and
            all(later.submission in dropped for later in own if it.number < later.number <= cut.orders)
            for cut in forced), f"{name}: {it} was reported as expired"
    return len(expired)
