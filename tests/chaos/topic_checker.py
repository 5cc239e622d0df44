"""The part of checker.py that judges topics."""

import dataclasses
from collections.abc import Callable

from records import Life, Run

Flag = Callable[[str, str], None]  # rule, text


@dataclasses.dataclass
class Log:
    publisher: Life
    offered: int = 0  # no message has a higher number


@dataclasses.dataclass
class Cursor:
    epoch: str
    log: Log
    position: int  # the last number that the beginning, a message or a gap accounted for
    has_drained: bool = False


Logs = dict[tuple[str, str, str], Log]  # by node, topic and epoch


def logs_of(run: Run) -> Logs:
    logs = {}
    for life, lines in run.lives.items():
        own = {}
        for _, kind, words in lines:
            if kind == "topic":
                own[words[0]] = logs[life.node, words[0], words[1]] = Log(life)
            elif kind == "offered":
                own[words[0]].offered = int(words[1])
    return logs


def follow(run: Run, life: Life, logs: Logs, flag: Flag) -> dict[tuple[str, str], Cursor]:
    """Returns where the process stands at its end, by node and topic."""
    cursors: dict[tuple[str, str], Cursor] = {}
    for _, kind, words in run.lives[life]:
        if kind not in ("topic_started", "topic_gap", "read"):
            continue
        node, topic, *rest = words
        cursor, about = cursors.get((node, topic)), f"{life}: {topic}"
        if kind == "topic_started":
            log = logs.get((node, topic, rest[1]))
            if not log or int(rest[0]) > log.offered + 1:
                flag("invented", f"{about} begins at {rest[0]} of epoch {rest[1]}, which was not published")
                continue
            if cursor and (log.publisher <= cursor.log.publisher or rest[0] != "1"):
                flag("topic", f"{about} goes from the log of {cursor.log.publisher} to {rest[0]} of {log.publisher}")
            cursors[node, topic] = Cursor(rest[1], log, int(rest[0]) - 1)
            continue
        first, last = map(int, rest if kind == "topic_gap" else [rest[1], rest[1]])
        if not cursor or kind == "read" and rest[0] != cursor.epoch:
            flag("topic", f"{about}: {first} came without its topic_started")
            continue
        if first != cursor.position + 1 or last < first:
            flag("topic", f"{about}: the numbers go from {cursor.position} to {first}")
        cursor.position = last
        if kind == "read" and rest[5] != "intact":
            flag("damage", f"{about}: message {first} is damaged")
        elif last > cursor.log.offered or kind == "read" and (int(rest[2]), int(rest[4])) != (
                cursor.log.publisher.number, first):
            flag("invented", f"{about}: {last} was not published so")
        cursor.has_drained |= kind == "read" and rest[3] == "1"
    return cursors


def check_topics(run: Run, flag: Flag) -> None:
    logs = logs_of(run)
    last_lives = {life.node: life for life in run.lives}.values()
    for life in run.lives:
        cursors = follow(run, life, logs, flag)
        for (node, topic, _), log in logs.items():
            cursor = cursors.get((node, topic))
            if life in last_lives and log.publisher in last_lives and not (cursor and cursor.has_drained):
                flag("drain", f"{life}: nothing of {topic} got through after the faults")
