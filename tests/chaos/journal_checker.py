#!/usr/bin/env python3
"""Checks the records of a run of journal_driver.py against these rules:

twice, skipped: Across all its restarts, a subscriber's message numbers go back only with `topic_rewound`, and jump
    ahead only with `topic_gap`. A new topic log begins at 1. A pipe may get messages again after a kill.
damage: Every message was published, and is intact.
gap: A topic that has a journal has no gap.
stale: If a subscriber has received a message that is rolled back, it is told so before it gets a later one.
rewound: The `topic_rewound` events of `book` and `ledger` name exactly the lost messages. They may name more if the
    journal has never had the subscriber's epoch.
position: Resuming from any result of `positions()` would skip nothing, repeat nothing and hide no rollback.
hold: A subscriber that applies back-pressure misses no message while the publisher runs, even if the subscriber is
    killed.
durable: A publisher finds every message that was synced in its directory, and only messages that were published.
epoch: The epoch stays the same after a clean stop. It changes after a crash, a restore and a failover.
recording: A recording matches the publisher's journal, and keeps what the recorder has synced.
unsynced: A `JournalReader` returns only synced messages of `kept.orders`.
removed, error: The journal fails if its files are removed, at the latest when the publisher stops. It fails for no
    other reason.
crash, hang: A process exits only when it is told to, and with the documented status. Subscribers catch up after
    each fault.
drain: At the end, every subscriber has the last message of each of its topics.
idle: The run tested something: it had messages, back-pressure, a rollback, and a power cut that really lost
    unsynced data.
"""

import argparse
import collections
import pathlib
import signal
import sys
from collections.abc import Iterator

from checker import SHOWN_PER_RULE
from journal_history import Finding, check_journals, read_histories
from journal_readers import FileReader, PipeReader, ProgramReader
from journal_records import PROGRAMS, PUBLISHER, TICKS, reads
from records import Life, Run, load

READERS = {"book": ProgramReader, "ledger": ProgramReader, "audit": FileReader, "risk": PipeReader}


def allowed_statuses(run: Run, life: Life, order: str) -> list[int]:
    if order != "stop":
        return [-signal.SIGKILL] if order == "kill" else []
    if life.node in (PUBLISHER, *PROGRAMS):
        return [0]
    kinds = {line.kind for line in run.lives[life]}
    if kinds & {"topic_gap", "topic_rewound"}:
        return [1]
    if "topic_deferred" in kinds:
        return [0, 1]  # the messages may have arrived since
    return [0] if kinds else [0, 1, -signal.SIGTERM]  # the signal may have interrupted the start


def check_processes(run: Run) -> Iterator[Finding]:
    for time, kind, words in run.driver:
        if kind == "hung":
            yield Finding("hang", time, f"{words[0]}.{words[1]} did not {' '.join(words[2:])}")
        elif kind == "exit" and int(words[2]) not in allowed_statuses(run, Life(words[0], int(words[1])), words[3]):
            yield Finding("crash", time, f"{words[0]}.{words[1]} exited with status {words[2]}; "
                                         f"the driver had asked for: {words[3]}")


def tally(run: Run) -> collections.Counter[str]:
    seen = collections.Counter(line.kind for lines in run.lives.values() for line in lines
                               if line.kind in ("got", "stored", "blocked", "drained", "topic_gap", "topic_rewound"))
    for _, kind, words in run.driver:
        if kind == "cut":
            seen[f"cut_{words[0]}"] += 1
            seen["unsynced_lost"] += words[1] == "lost"
        elif kind in ("begin", "fault"):
            seen["faults"] += 1
        elif kind == "start":
            seen["processes"] += 1
    return seen


def check(run: Run) -> list[Finding]:
    findings, seen, histories = list(check_processes(run)), tally(run), read_histories(run)
    is_complete = not findings  # an abandoned run cannot have drained or have exercised everything
    for topic, lives in histories.items():
        if topic != TICKS:
            findings += check_journals(run, topic, lives)
        for node, make_reader in READERS.items():
            records = {life: lines for life, lines in run.lives.items() if life.node == node}
            if records and reads(node, topic):
                reader = make_reader(topic, lives)
                reader.read(records)
                if is_complete and seen["drained"]:
                    reader.check_end()
                findings += reader.findings
    findings += [Finding("damage", time, f"{life} got a message of no known topic") for life, lines in run.lives.items()
                 for time, kind, words in lines if kind == "got" and words[0] not in histories]
    findings += [Finding("idle", time, f"the run shows no {what}") for time, kind, words in run.driver
                 if kind == "plan" and is_complete for what in words if not seen[what]]
    return sorted(findings, key=lambda finding: finding.time)


def seconds(run: Run, time: int) -> str:
    return f"{(time - run.driver[0].time) / 1e9:.3f}"


def fault_at(run: Run, time: int) -> str:
    return ["the start", *(line.words[0] for line in run.driver if line.kind == "begin" and line.time <= time)][-1]


def write_timeline(run: Run, findings: list[Finding], path: pathlib.Path) -> None:
    """Leaves out the lines that occur for every message, except the last positions of each process."""
    entries = []
    for name, lines in [("driver", run.driver), *run.lives.items()]:
        shown = [line for line in lines if line.kind not in ("got", "stored", "offered", "sent")]
        shown += [line for line in lines if line.kind == "stored"][-1:]
        shown += {line.words[0]: line for line in lines if line.kind == "sent"}.values()
        entries += [(time, f"{name!s:12} {kind} {' '.join(words)}") for time, kind, words in shown]
    entries += [(time, f"{'VIOLATED':12} {rule}: {text}") for rule, time, text in findings]
    entries.sort(key=lambda entry: entry[0])
    path.write_text("".join(f"{seconds(run, time):>8} {text}\n" for time, text in entries))


def judge(folder: pathlib.Path) -> bool:
    """Prints the verdict, and writes the file `timeline`."""
    run = load(folder)
    findings = check(run)
    write_timeline(run, findings, folder / "timeline")
    print("  " + ", ".join(f"{what} {count}" for what, count in sorted(tally(run).items())))
    counts = collections.Counter(finding.rule for finding in findings)
    for rule in counts:
        found = [finding for finding in findings if finding.rule == rule]
        faults = collections.Counter(fault_at(run, finding.time) for finding in found)
        print(f"  {rule}: " + ", ".join(f"{count} during {fault}" for fault, count in faults.items()))
        for _, time, text in found[:SHOWN_PER_RULE]:
            print(f"    at {seconds(run, time)} s: {text}")
            if rule in ("crash", "hang"):
                for line in (folder / f"{text.split()[0]}.log").read_text(errors="replace").splitlines()[-8:]:
                    print(f"      | {line}")
    print("  VIOLATED: " + ", ".join(f"{rule} {n}" for rule, n in counts.items()) if counts else "  ok", flush=True)
    return not findings


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=pathlib.Path)
    folder = parser.parse_args().folder
    if not (folder / "driver.record").is_file():
        parser.error(f"{folder} has no driver.record: name the folder of one seed")
    return 0 if judge(folder) else 1


if __name__ == "__main__":
    sys.exit(main())
