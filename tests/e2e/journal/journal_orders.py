"""Kills both sides of the order gateway at random, and compares the exchange's book with the gateway's journal.

Usage: journal_orders.py ORDER_GATEWAY BOWLINE FOLDER. SEED repeats the choices of a run; KILLS sets their number.
"""

import os
import pathlib
import random
import signal
import subprocess
import sys
import time

KILLS = int(os.environ.get("KILLS", 100))
ORDERS_PER_LIFE = 2000
LINE_BYTES = 30  # in the book, at least
PATIENCE_S = 120


class Desk:
    def __init__(self, example, bowline, folder):
        self.example, self.bowline, self.folder = example, bowline, folder
        self.book, self.journal = folder / "book", folder / "journal"
        self.book.touch()
        self.running = {}
        self.kills = {"gateway": 0, "exchange": 0}
        self.orders = 0
        self.seen = []  # what the journal has held after each kill of the gateway

    def start(self, role):
        group = f"host:{self.folder}/group"
        arguments = [self.book, group] if role == "exchange" else [str(self.orders), group, self.journal]
        with open(self.folder / f"{role}.err", "a") as output:
            self.running[role] = subprocess.Popen([self.example, role, *arguments], stdout=output, stderr=output)

    def has_ended(self, role):
        """Only the gateway may end by itself, once all is booked."""
        status = self.running[role].poll()
        assert status is None or (role, status) == ("gateway", 0), f"the {role} has ended with {status}"
        return status is not None

    def kill(self, role):
        process = self.running.pop(role)
        process.kill()
        assert process.wait() in (0, -signal.SIGKILL), f"the {role} has ended with {process.returncode}"
        self.kills[role] += process.returncode != 0
        if role == "gateway":
            self.seen += self.read_journal(len(self.seen) + 1, check=False)  # there may be none yet

    def read_journal(self, first, check):
        command = [self.bowline, "journal", "cat", self.journal, "orders", "--lines", "--from", str(first)]
        return subprocess.run(command, capture_output=True, text=True, check=check).stdout.splitlines()

    def await_book(self, size):
        deadline = time.monotonic() + PATIENCE_S
        while self.book.stat().st_size < size and not self.has_ended("gateway") and not self.has_ended("exchange"):
            assert time.monotonic() < deadline, "no order is booked"
            time.sleep(0.0005)


def kill_at_random(desk, choice):
    """Half of the kills come while orders are being booked, and half before: in a start, a recovery or a first sync."""
    start_s = 0
    while min(desk.kills.values()) < KILLS:
        size, began = desk.book.stat().st_size, time.monotonic()
        if "gateway" in desk.running and desk.has_ended("gateway"):
            del desk.running["gateway"]
        if "gateway" not in desk.running:
            desk.orders += ORDERS_PER_LIFE
        for role in desk.kills.keys() - desk.running.keys():
            desk.start(role)
        if choice.random() < 0.5:
            desk.await_book(size + choice.randint(1, ORDERS_PER_LIFE * LINE_BYTES // 2))
            start_s = min(time.monotonic() - began, 0.2)
        else:
            time.sleep(choice.uniform(0, start_s))
        for role in choice.sample(sorted(desk.kills), choice.randint(1, 2)):
            desk.kill(role)


def check(desk):
    for role in desk.kills.keys() - desk.running.keys():
        desk.start(role)
    assert desk.running["gateway"].wait(PATIENCE_S) == 0, "the gateway has failed"
    journal = desk.read_journal(1, check=True)
    book = [line.split() for line in desk.book.read_text().splitlines()]
    assert [line[0] for line in book] == [str(n + 1) for n in range(desk.orders)], "an order is missing or double"
    assert [" ".join(line[:2]) for line in book] == journal, "the book has an order that the journal has not"
    assert journal[:len(desk.seen)] == desk.seen, "a restart has replaced an order"
    subprocess.run([desk.bowline, "journal", "verify", desk.journal], check=True)
    print(f"{desk.orders} orders are booked once, in {len({line[2] for line in book})} epochs; kills: {desk.kills}")


def main():
    seed = int(os.environ.get("SEED", random.randrange(1 << 32)))
    print(f"SEED={seed}", flush=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    desk = Desk(sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3]))
    try:
        kill_at_random(desk, random.Random(seed))
        check(desk)
    finally:
        for process in desk.running.values():
            process.kill()
            process.wait()


if __name__ == "__main__":
    main()
