"""The processes and disks of a run of journal_driver.py."""

import collections
import fcntl
import json
import os
import pathlib
import random
import subprocess
import sys
import time
from collections.abc import Callable

import bowline
import records
from cluster import PATIENCE, Log, Setup
from journal_node import newest_logs, read_writers
from journal_records import (HOLDERS, JOURNALED, ORDERS, PUBLISHER, QUOTES, RECORDER, SUBSCRIBERS, TICKS, reads,
                             to_runs, writer_of)
from loop_disk import LoopDisk

ADDRESSES = {name: f"10.77.0.{number}" for number, name in enumerate([PUBLISHER, *SUBSCRIBERS], 1)}


class Abandoned(Exception):
    """The run cannot continue. The driver's record says why."""


class Lines:
    """Reads the complete lines of a growing file or of a pipe, without waiting."""

    def __init__(self, source: pathlib.Path | int) -> None:
        self.file = open(source, "rb", buffering=0)
        os.set_blocking(self.file.fileno(), False)
        self.rest = b""

    def read(self) -> str:
        text, newline, self.rest = (self.rest + (self.file.read() or b"")).rpartition(b"\n")
        return (text + newline).decode(errors="replace")


def parse_output(line: str) -> tuple[str, int, int]:
    """The topic, number and writer in a line of `sub --label`."""
    match line.split():
        case [_, topic, number, data] if number.isdigit():
            return topic, int(number), writer_of(topic, int(number), data.encode())
    return "unreadable", 0, 0


class Member:
    """A node and its current process. The faults `pause`, `loss` and `partition` accept it in place of a Node."""

    def __init__(self, name: str, setup: Setup, log: Log) -> None:
        self.name = name
        self.setup = setup
        self.log = log
        self.peers = SUBSCRIBERS if name == PUBLISHER else [PUBLISHER]
        self.life = 0
        self.process: subprocess.Popen[bytes] | None = None
        self.order = "nothing"
        self.journal: pathlib.Path | None = None
        self.sources: dict[str, Lines] = {}
        self.said: collections.Counter[str] = collections.Counter()  # the kinds of line in the current record
        self.reached: dict[str, tuple[int, int]] = {}  # the writer and number of each topic's latest message

    def file(self, suffix: str) -> pathlib.Path:
        return self.setup.folder / f"{self.name}.{self.life}.{suffix}"

    def write_config(self) -> None:
        dice = random.Random(f"{self.setup.seed} {self.name} {self.life}")
        settings = {"name": self.name, "device": f"host:{self.setup.folder / 'group'}", "control_socket": "none",
                    "log_level": "info", "peers_max": len(ADDRESSES), "message_max": "64KiB", "rto_max": "100ms",
                    "heartbeat": "100ms", "suspect_after": dice.choice(["500ms", "2s"]),
                    "window": dice.choice([64, 256])}
        if self.journal:
            settings |= {"journal": str(self.journal), "journal_topics": [JOURNALED],
                         "journal_segment_bytes": dice.choice(["64KiB", "1MiB"])}
        if self.setup.network:
            settings |= {"device": "udp", "address": ADDRESSES[self.name]}
        lines = [f"{key} = {value!r}" for key, value in settings.items()]
        for peer in self.peers if self.setup.network else []:
            lines += ["[[peer]]", f"name = {peer!r}", f"address = {ADDRESSES[peer]!r}"]
        self.file("toml").write_text("\n".join(lines) + "\n")

    def command(self) -> list[object]:
        raise NotImplementedError

    def open_output(self) -> int:
        return os.open(os.devnull, os.O_WRONLY)

    def start(self) -> None:
        self.life += 1
        self.order = "nothing"
        self.said.clear()
        self.reached.clear()
        self.write_config()
        self.log.note("start", self.name, self.life, *[self.journal.name] if self.journal else [])
        for suffix in ("record", "log"):
            self.file(suffix).touch()
            self.sources[suffix] = Lines(self.file(suffix))
        prefix = self.setup.network.enter_with_same_mounts(self.name) if self.setup.network else []
        with self.file("log").open("a") as errors, open(self.open_output(), "wb") as output:
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *prefix, *map(str, self.command())],
                                            stdin=subprocess.PIPE, stdout=output, stderr=errors, bufsize=0)

    def kill(self) -> None:
        if self.process:
            self.order = "kill"
            self.process.kill()

    def progress(self) -> dict[str, tuple[int, int]]:
        return self.reached

    def read(self) -> None:
        raise NotImplementedError

    def tend(self) -> None:
        """Reads what the process has written, and notes its end."""
        if not self.process:
            return
        status = self.process.poll()
        self.read()
        if status is not None:
            self.log.note("exit", self.name, self.life, status, self.order)
            self.process.stdin.close()
            self.process = None
            for source in self.sources.values():
                source.file.close()
            if self.order == "nothing":
                raise Abandoned


class Program(Member):
    """Runs journal_node.py."""

    def __init__(self, name: str, setup: Setup, log: Log, arguments: list[str]) -> None:
        super().__init__(name, setup, log)
        self.arguments = arguments  # the topics to open, or the stored positions

    def command(self) -> list[object]:
        return [sys.executable, "-S", self.setup.node_program, self.name, self.file("toml"), self.file("record"),
                self.life, *self.arguments]

    def tell(self, *words: object) -> None:
        try:
            self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
        except BrokenPipeError:
            pass  # tend() notes how the process has ended

    def stop(self) -> None:
        self.order = "stop"
        self.tell("stop")

    def read(self) -> None:
        for _, kind, words in records.parse(self.sources["record"].read()):
            self.said[kind] += 1
            if kind == "got":
                self.reached[words[0]] = int(words[2]), int(words[1])
            elif kind == "sent":
                self.reached[words[0]] = self.life, int(words[1])
            elif kind == "stored":
                self.arguments = words


class Sub(Member):
    """Runs `bowline sub`."""

    def sub(self, *options: object) -> list[object]:
        return [self.setup.bowline, "sub", *options, "--json", "--config", self.file("toml")]

    def printing(self, *options: object) -> list[object]:
        return self.sub(*options, "--lines", "--label", "--position-file", self.setup.folder / f"{self.name}.positions")

    def note(self, *words: object) -> None:
        Log(self.file("record")).note(*words)

    def stop(self) -> None:
        self.order = "stop"
        self.process.terminate()

    def read(self) -> None:
        for line in self.sources["log"].read().splitlines():
            event = json.loads(line) if line.startswith("{") and line.endswith("}") else {}
            if event.get("event") == "topic_started":
                self.note("topic_started", event["topic"], event["first"], event["epoch"])
            elif event.get("event") in ("topic_gap", "topic_rewound", "topic_deferred"):
                self.note(event["event"], event["topic"], event["first"], event["last"])


class SubToFile(Sub):
    def output(self) -> pathlib.Path:
        return self.setup.folder / f"{self.name}.out"

    def command(self) -> list[object]:
        """After the first process, the position file alone must ensure that nothing is skipped."""
        return self.printing(JOURNALED, *["--from", "first"] if self.life == 1 else [])

    def open_output(self) -> int:
        return os.open(self.output(), os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)

    def start(self) -> None:
        super().start()
        self.sources["output"] = Lines(self.output())
        self.sources["output"].file.seek(0, os.SEEK_END)

    def progress(self) -> dict[str, tuple[int, int]]:
        for topic, number, writer in map(parse_output, self.sources["output"].read().splitlines()):
            self.reached[topic] = writer, number
        return self.reached

    def note_output(self) -> None:
        """Only for the end of the run, because each new process may remove the last lines of the file."""
        for line in self.output().read_text(errors="replace").split("\n")[:-1]:
            self.note("got", *parse_output(line))


class SubToPipe(Sub):
    is_stalled = False  # the driver does not read the pipe

    def command(self) -> list[object]:
        return self.printing(TICKS, "--from", "first")

    def open_output(self) -> int:
        reading, writing = os.pipe()
        fcntl.fcntl(writing, fcntl.F_SETPIPE_SZ, 16 << 10)
        self.sources["output"] = Lines(reading)
        return writing

    def read(self) -> None:
        super().read()
        if not self.is_stalled or self.process.returncode is not None:
            for topic, number, writer in map(parse_output, self.sources["output"].read().splitlines()):
                self.note("got", topic, number, writer)
                self.reached[topic] = writer, number


class Recorder(Sub):
    def command(self) -> list[object]:
        return self.sub(JOURNALED, "--journal", self.journal)

    def logs(self) -> dict[str, bowline.JournalLog]:
        return newest_logs(self.journal) if self.journal.exists() else {}

    def progress(self) -> dict[str, tuple[int, int]]:
        reached = {}
        for topic, log in self.logs().items():
            with bowline.JournalReader(log, start=max(log.synced, 1)) as reader:
                if isinstance(item := reader.read(), bowline.JournalMessage):
                    reached[topic] = writer_of(topic, item.number, item.data), item.number
        return reached

    def note_recording(self, before: dict[str, bowline.JournalLog]) -> None:
        """`before` is from logs(), at a time since which the publisher has rolled nothing back."""
        logs = self.logs()
        for topic in before | logs:
            self.log.note("recorded", self.journal.name, topic, before[topic].synced if topic in before else 0,
                          *to_runs(read_writers(logs[topic])) if topic in logs else [])


class Cluster:
    def __init__(self, setup: Setup, disks: list[LoopDisk]) -> None:
        self.setup = setup
        self.disks = disks
        self.log = log = Log(setup.folder / "driver.record")
        self.topics = [ORDERS, QUOTES, TICKS]
        self.feed = Program(PUBLISHER, setup, log, self.topics)
        self.book = Program("book", setup, log, [])
        self.ledger = Program("ledger", setup, log, [])
        self.audit = SubToFile("audit", setup, log)
        self.risk = SubToPipe("risk", setup, log)
        self.recorder = Recorder(RECORDER, setup, log)
        self.subscribers = [self.book, self.ledger, self.audit, self.risk, self.recorder]
        self.members = [self.feed, *self.subscribers]
        self.agenda: list[tuple[float, Callable[[], None]]] = []
        self.folders = 0
        self.feed.journal = self.new_folder(disks[0].folder, "journal")
        self.begin_recording()

    def new_folder(self, parent: pathlib.Path, purpose: str) -> pathlib.Path:
        self.folders += 1
        return parent / f"{purpose}{self.folders}"

    def disk_of(self, member: Member) -> LoopDisk:
        return next(disk for disk in self.disks if disk.folder == member.journal.parent)

    def begin_recording(self) -> None:
        """Gives the recorder a new directory, on the disk that the publisher does not use."""
        disk = next(disk for disk in self.disks if disk is not self.disk_of(self.feed))
        self.recorder.journal = self.new_folder(disk.folder, "recording")

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        self.agenda.append((time.monotonic() + seconds, action))

    def run_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while True:
            time.sleep(max(0, min(0.02, end - time.monotonic())))
            for member in self.members:
                member.tend()
            for entry in [entry for entry in self.agenda if entry[0] <= time.monotonic()]:
                self.agenda.remove(entry)
                entry[1]()
            if time.monotonic() >= end:
                return

    def wait(self, member: Member, what: str, condition: Callable[[], object], every: float = 0.02) -> None:
        end = time.monotonic() + PATIENCE
        while not condition():
            if time.monotonic() > end:
                self.log.note("hung", member.name, member.life, what)
                raise Abandoned
            self.run_for(every)

    def await_exit(self, member: Member) -> None:
        self.wait(member, "exit", lambda: not member.process)

    def start(self, *members: Member) -> None:
        for member in members:
            member.start()
        if self.feed in members:
            self.wait(self.feed, "open its topics", lambda: self.feed.said["ready"])

    def settle(self) -> None:
        """Waits until every running subscriber has what the current publisher process has sent so far."""
        ticks_flow = all(member.process for member in self.subscribers if member.name in HOLDERS)
        goals = {topic: goal for topic, goal in self.feed.reached.items() if topic != TICKS or ticks_flow}
        for member in self.subscribers:
            for topic, goal in goals.items():
                # Each step has its own time limit, since a reader on a busy machine may be far behind.
                while member.process and reads(member.name, topic) and \
                        (place := member.progress().get(topic, (0, 0))) < goal:
                    self.wait(member, f"reach message {goal[1]} of {topic} from {PUBLISHER}.{goal[0]}",
                              lambda: member.progress().get(topic, (0, 0)) > place)

    def close(self) -> None:
        for member in self.members:
            member.kill()
        for member in self.members:
            if member.process:
                member.process.wait()
                member.tend()
        if self.audit.life:
            self.audit.note_output()
