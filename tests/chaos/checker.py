#!/usr/bin/env python3
"""Checks the records (records.py) of a run of driver.py. It knows nothing of the engine's insides, and nothing of the
driver but its record. These are the rules, in which "delivered" means passed to the receiver's handler:

twice, order, damage, invented: A message is delivered at most once, even across restarts of its receiver. It
    arrives in order, intact, and with the number that `send` gave it.
lost: If a sending node stops with a handler, each of its messages was delivered or reported. For messages sent
    through a `Sender`, this is true after any clean stop.
undelivered, withdrawn: A message that was withdrawn or reported as `undelivered` is never delivered. A withdrawn
    message is reported as `undelivered`.
reported-twice: No message is reported twice.
watermark: Whenever the application reads `handled`, every message up to that number has been delivered or reported.
    No watermark decreases.
gap: Once a receiver has joined a stream, its gap events name exactly the messages that it skips. One unannounced
    skip is allowed after a `forget`. A gap names only messages that were reported to the sender and never
    delivered.
incarnation: An event announces a restarted peer before any of its messages is delivered.
topic: From the announced first message on, a subscriber gets each message of a topic log once and in order, or a
    gap that covers it. A later topic log is announced, and begins at message 1.
crash, hang, error: A process ends when the driver tells it to, and in the way that it is told. No API call fails.
drain: After the faults have stopped, a new message gets through on every `Peer`, `Sender` and topic, and `handled`
    reaches the last message.
idle: The run exercised everything. The records show each kind of fault, each kind of node, both kinds of report, a
    gap in a stream and a gap in a topic.

A message that is reported as `uncertain` may or may not have been delivered. So the checker does not notice if the
engine reports `uncertain` where it could have reported `undelivered`.
"""

import argparse
import collections
import dataclasses
import pathlib
import signal
import sys
from typing import NamedTuple

from records import Life, RecordLine, Run, load
from topic_checker import check_topics

SHOWN_PER_RULE = 5


class Violation(NamedTuple):
    rule: str
    text: str


class Series(NamedTuple):
    """Messages that are numbered together: a whole stream (lane 0), or the part of it that one Sender gave."""
    sender: Life
    to: str
    lane: int

    def __str__(self) -> str:
        return f"{self.sender} to {self.to}" + (f" (Sender {self.lane})" if self.lane else "")


class Told(NamedTuple):
    position: int  # in the sender's record
    certainty: str


class Handed(NamedTuple):
    time: int
    receiver: Life


class Marks(NamedTuple):
    position: int
    time: int
    sent: int
    acknowledged: int | None
    handled: int | None


@dataclasses.dataclass
class Ledger:
    """What became of each number of a series."""
    last: int = 0
    numbers: dict[int, int] = dataclasses.field(default_factory=dict)  # of the lane's own messages, by serial
    reported: dict[int, Told] = dataclasses.field(default_factory=dict)
    withdrawn: dict[int, int] = dataclasses.field(default_factory=dict)  # position in the sender's record, by number
    handed: dict[int, Handed] = dataclasses.field(default_factory=dict)
    gaps: set[int] = dataclasses.field(default_factory=set)
    marks: list[Marks] = dataclasses.field(default_factory=list)
    after_faults: int = 0  # the last number that was sent while draining


@dataclasses.dataclass
class Reading:
    """Where one receiving process stands with one peer."""
    incarnation: str = ""
    life: int = 0  # of the sender of the last message
    position: int | None = None  # the last number that a message or a gap accounted for; None: it may begin anywhere
    forgotten: int = 0  # each Peer::forget lets it begin anywhere once more


def ranges(numbers: list[int]) -> str:
    runs: list[list[int]] = []
    for number in sorted(numbers):
        if runs and runs[-1][1] + 1 == number:
            runs[-1][1] = number
        else:
            runs.append([number, number])
    shown = ", ".join(str(first) if first == last else f"{first}..{last}" for first, last in runs[:4])
    return shown + (f" and more, {len(numbers)} in all" if len(runs) > 4 else "")


class Checker:
    def __init__(self, run: Run) -> None:
        self.run = run
        self.violations: list[Violation] = []
        self.ledgers: dict[Series, Ledger] = collections.defaultdict(Ledger)
        self.endings = {life: lines[-1].words[0] for life, lines in run.lives.items()
                        if lines and lines[-1].kind == "ended"}
        self.lives_of: dict[str, Life] = {}  # by incarnation, which only a message ties to a process
        self.gaps: list[tuple[str, str, range]] = []  # incarnation, receiving node, numbers
        self.latest: dict[Series, int] = collections.defaultdict(int)  # number, over all lives of the receiver

    def check(self) -> list[Violation]:
        self.check_processes()
        for life, lines in self.run.lives.items():
            self.read_sending(life, lines)
        for life, lines in self.run.lives.items():
            self.read_receiving(life, lines)
        for incarnation, to, numbers in self.gaps:
            if incarnation in self.lives_of:
                self.ledgers[Series(self.lives_of[incarnation], to, 0)].gaps.update(numbers)
        for series, ledger in self.ledgers.items():
            self.check_fates(series, ledger)
            self.check_marks(series, ledger)
        self.check_drain()
        check_topics(self.run, self.flag)
        return self.violations

    def flag(self, rule: str, text: str) -> None:
        self.violations.append(Violation(rule, text))

    def flag_numbers(self, rule: str, series: Series, numbers: list[int], text: str) -> None:
        if numbers:
            self.flag(rule, f"{series}: {ranges(numbers)} {text}")

    def check_processes(self) -> None:
        killed = set()
        running = set(self.run.lives)
        for _, kind, words in self.run.driver:
            if kind == "fault" and words[0] == "kill":
                killed.add(Life(words[1], int(words[2])))
            elif kind == "hung":
                self.flag("hang", f"{words[0]}.{words[1]}: waited in vain for {' '.join(words[2:])}")
                killed.add(Life(words[0], int(words[1])))
            elif kind == "exit":
                life, status = Life(words[0], int(words[1])), int(words[2])
                running.discard(life)
                if not (status == 0 and life in self.endings or status == -signal.SIGKILL and life in killed):
                    self.flag("crash", f"{life} ended with status {status}")
        for life in sorted(running):
            self.flag("hang", f"{life} never ended")
        for life, lines in self.run.lives.items():
            for line in lines:
                if line.kind == "error":
                    self.flag("error", f"{life}: {' '.join(line.words)}")

    def read_sending(self, life: Life, lines: list[RecordLine]) -> None:
        draining = False
        for position, (time, kind, words) in enumerate(lines):
            if kind == "draining":
                draining = True
            elif kind == "withdrew":
                self.ledgers[Series(life, words[0], 0)].withdrawn.setdefault(int(words[1]), position)
            elif kind in ("sent", "reported", "marks"):
                series = Series(life, words[0], int(words[1]))
                ledger = self.ledgers[series]
                if kind == "sent":
                    number = int(words[3])
                    if number <= ledger.last:
                        self.flag("order", f"{series}: a message got the number {number} after {ledger.last}")
                    ledger.numbers[int(words[2])] = ledger.last = number
                    ledger.after_faults = number if draining else 0
                elif kind == "reported":
                    numbers = range(int(words[2]), int(words[3]) + 1)
                    self.flag_numbers("reported-twice", series, [n for n in numbers if n in ledger.reported],
                                      "reported again")
                    told = Told(position, words[4])
                    ledger.reported.update({n: told for n in numbers if n not in ledger.reported})
                else:
                    acknowledged, handled = (None if word == "-" else int(word) for word in words[3:])
                    ledger.marks.append(Marks(position, time, int(words[2]), acknowledged, handled))
                    ledger.last = max(ledger.last, int(words[2]))

    def read_receiving(self, life: Life, lines: list[RecordLine]) -> None:
        readings: dict[str, Reading] = collections.defaultdict(Reading)
        for time, kind, words in lines:
            if kind == "did" and words[0] == "forget":
                readings[words[1]].forgotten += 1
            elif kind == "up" and words[1] != readings[words[0]].incarnation:
                readings[words[0]].incarnation = words[1]
                readings[words[0]].position = None
            elif kind == "gap":
                numbers = range(int(words[1]), int(words[2]) + 1)
                self.advance(life, words[0], readings[words[0]], numbers)
                self.gaps.append((readings[words[0]].incarnation, life.node, numbers))
            elif kind == "got":
                self.read_message(Handed(time, life), readings[words[0]], words)

    def advance(self, life: Life, peer: str, reading: Reading, numbers: range) -> None:
        """Messages and gaps follow each other without a hole, from wherever the receiver joined the stream."""
        if reading.position is not None and numbers.start != reading.position + 1:
            if numbers.start > reading.position and reading.forgotten > 0:
                reading.forgotten -= 1
            else:
                self.flag("gap", f"{life}: the numbers of {peer} go from {reading.position} to {numbers.start}")
        reading.position = numbers.stop - 1

    def read_message(self, handed: Handed, reading: Reading, words: list[str]) -> None:
        receiver, peer = handed.receiver, words[0]
        number, life, lane, serial = map(int, words[1:5])
        sender = Life(peer, life)
        self.advance(receiver, peer, reading, range(number, number + 1))
        if words[5] != "intact":
            self.flag("damage", f"{receiver}: message {number} of {peer} is damaged")
            return
        if life < reading.life:
            self.flag("order", f"{receiver}: a message of {sender} came after one of {peer}.{reading.life}")
        reading.life = life
        if not reading.incarnation or self.lives_of.setdefault(reading.incarnation, sender) != sender:
            self.flag("incarnation", f"{receiver}: message {number} of {sender} came without its peer_up")

        stream, own = Series(sender, receiver.node, 0), Series(sender, receiver.node, lane)
        numbers = self.ledgers[own].numbers
        # A kill may come between a send and its line.
        unwritten = sender in self.run.lives and sender not in self.endings and serial == len(numbers) + 1
        if not unwritten and numbers.get(serial) != (serial if lane else number):
            self.flag("invented", f"{own}: {receiver} got serial {serial} as number {number}, which was not sent so")
        for series, its_number in {own: serial, stream: number}.items():
            first = self.ledgers[series].handed.setdefault(its_number, handed)
            if first is not handed:
                self.flag("twice", f"{series}: {its_number} was handed to {first.receiver}, and again to {receiver}")
            elif its_number < self.latest[series]:
                self.flag("order", f"{series}: {receiver} got {its_number} after {self.latest[series]}")
            self.latest[series] = max(self.latest[series], its_number)

    def check_fates(self, series: Series, ledger: Ledger) -> None:
        def flag(rule: str, numbers: list[int], text: str) -> None:
            self.flag_numbers(rule, series, numbers, text)

        undelivered = {number for number, told in ledger.reported.items() if told.certainty == "undelivered"}
        flag("undelivered", [n for n in undelivered if n in ledger.handed], "reported undelivered, but handed over")
        flag("withdrawn", [n for n in ledger.withdrawn if n in ledger.handed], "withdrawn, but handed over")
        flag("gap", [n for n in ledger.gaps if n in ledger.handed], "announced as a gap, but handed over")
        # The rest takes a sender that heard all reports. A Sender does even if the engine ends without a handler.
        ending = self.endings.get(series.sender)
        if ending == "stop" or ending == "return" and series.lane != 0:
            # A stream also takes messages from Senders during the stop, under numbers that the owner does not see.
            most = sum(len(its.numbers) for lane, its in self.ledgers.items()
                       if lane == series or series.lane == 0 and lane[:2] == series[:2])
            known = ledger.handed.keys() | ledger.reported.keys()
            last = max(ledger.last, min(most, max(known, default=0)))
            flag("lost", [n for n in range(1, last + 1) if n not in known],
                 "accepted, and neither handed over nor reported")
            flag("invented", [n for n in ledger.reported if not 1 <= n <= most], "reported, but never accepted")
            flag("withdrawn", [n for n in ledger.withdrawn if n not in undelivered],
                 "withdrawn, but not reported undelivered")
            flag("gap", [n for n in ledger.gaps if n not in ledger.reported], "announced as a gap, but not reported")

    def check_marks(self, series: Series, ledger: Ledger) -> None:
        def is_reported(number: int, marks: Marks) -> bool:
            return number in ledger.reported and ledger.reported[number].position < marks.position

        def is_handed(number: int, marks: Marks) -> bool:
            return number in ledger.handed and ledger.handed[number].time <= marks.time

        # withdraw() also returns true for an acknowledged message whose report is waiting, so only later marks count.
        def is_withdrawn(number: int, marks: Marks) -> bool:
            return number in ledger.withdrawn and ledger.withdrawn[number] < marks.position

        acknowledged = handled = 0
        for marks in ledger.marks:
            if marks.acknowledged is None or marks.handled is None:
                continue
            if not (handled <= marks.handled <= marks.acknowledged <= marks.sent) or marks.acknowledged < acknowledged:
                self.flag("watermark", f"{series}: sent {marks.sent}, acknowledged {marks.acknowledged} after "
                                       f"{acknowledged}, handled {marks.handled} after {handled}")
            self.flag_numbers("watermark", series, [n for n in range(handled + 1, marks.handled + 1)
                                                    if not is_handed(n, marks) and not is_reported(n, marks)],
                              f"passed by `handled` at {marks.time}, before being handed over or reported")
            # Of other messages the records cannot tell whether they had reached the receiver's ring.
            self.flag_numbers("watermark", series, [n for n in range(acknowledged + 1, marks.acknowledged + 1)
                                                    if is_withdrawn(n, marks) and not is_reported(n, marks)],
                              f"withdrawn, and passed by `acknowledged` at {marks.time}, before being reported")
            acknowledged, handled = max(acknowledged, marks.acknowledged), max(handled, marks.handled)

    def check_drain(self) -> None:
        """The last process of each node gets a fresh message through on each lane, and is left with nothing open."""
        last_lives = {life.node: life for life in self.run.lives}
        if not any(line.kind == "calm" for line in self.run.driver):
            self.flag("drain", "the run ended before the faults did")
            return
        for life in last_lives.values():
            drained = next((i for i, line in enumerate(self.run.lives[life]) if line.kind == "drained"), None)
            if drained is None:
                self.flag("drain", f"{life} did not drain")
                continue
            streams = {Series(life, node, 0) for node in last_lives if node != life.node}
            for series in sorted(streams | {series for series in self.ledgers if series.sender == life}):
                ledger = self.ledgers[series]
                marks = [marks for marks in ledger.marks if marks.position < drained]
                if ledger.after_faults not in ledger.handed:
                    self.flag("drain", f"{series}: nothing got through after the faults")
                elif not marks or marks[-1].handled not in (None, ledger.last):
                    self.flag("drain", f"{series}: `handled` did not reach {ledger.last}")


def check(run: Run) -> list[Violation]:
    return Checker(run).check()


def tally(run: Run) -> collections.Counter[str]:
    """How often each thing happened. Where a node has a part in a fault, its word counts and not the driver's."""
    seen: collections.Counter[str] = collections.Counter()
    traits = {}
    for _, kind, words in run.driver:
        if kind == "start":
            traits[Life(words[0], int(words[1]))] = words[2:]
        elif kind == "fault" and words[0] in ("kill", "pause", "partition", "loss", "remove_peer", "new_key"):
            seen[words[0]] += 1
    for life, lines in run.lives.items():
        handed = 0
        for _, kind, words in lines:
            if kind == "got":
                handed += 1
                seen["from_sender"] += words[3] != "0"
            elif kind == "reported":
                seen[words[4]] += int(words[3]) - int(words[2]) + 1
            elif kind == "did" or kind == "ended" and not any(line.kind == "draining" for line in lines):
                seen[words[0]] += 1
            elif kind in ("sent", "gap", "read", "topic_gap", "hold_expired"):
                seen[kind] += 1
            elif kind == "withdrew":
                seen["withdraw"] += 1
        seen["handed"] += handed
        seen.update(traits[life] if handed else [])
    return +seen


def missing(run: Run) -> list[str]:
    """What the run was to show, and did not."""
    planned = [word for line in run.driver if line.kind == "plan" for word in line.words]
    seen = tally(run)
    return [what for what in dict.fromkeys(["handed", *planned]) if not seen[what]]


def judge(folder: pathlib.Path) -> bool:
    """Prints the verdict."""
    run = load(folder)
    violations = check(run) + [Violation("idle", f"the run shows no {what}") for what in missing(run)]
    print("  " + ", ".join(f"{what} {count}" for what, count in sorted(tally(run).items())))
    counts: collections.Counter[str] = collections.Counter()
    for rule, text in violations:
        counts[rule] += 1
        if counts[rule] <= SHOWN_PER_RULE:
            print(f"  {rule}: {text}")
    print("  VIOLATED: " + ", ".join(f"{rule} {n}" for rule, n in counts.items()) if counts else "  ok", flush=True)
    return not violations


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=pathlib.Path)
    folder = parser.parse_args().folder
    if not (folder / "driver.record").is_file():
        parser.error(f"{folder} has no driver.record: name the folder of one seed")
    return 0 if judge(folder) else 1


if __name__ == "__main__":
    sys.exit(main())
