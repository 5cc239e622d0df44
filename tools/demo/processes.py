"""The processes of one scene. Every wait watches all of them, and none outlives the scene."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import time
from typing import Any, Callable, Optional, Sequence

BOWLINE = pathlib.Path(os.environ["BOWLINE"]).absolute()
PATIENCE_S = 120  # only catches a hang
STOP_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)


class Failure(Exception):
    """A scene has not gone as it should."""


class LeftOut(Exception):
    """This machine cannot play a scene."""


def check(condition: object, complaint: str) -> None:
    if not condition:
        raise Failure(complaint)


class Process:
    """Writes to the files NAME.out and NAME.err, and reads what write() is given."""

    def __init__(self, folder: pathlib.Path, name: str, command: Sequence[object], stdout: Optional[int]) -> None:
        self.name = name
        self.output, self.errors = folder / f"{name}.out", folder / f"{name}.err"
        self.good_statuses: Sequence[int] = ()  # with which it may end now
        self.unwritten = bytearray()
        self.input_ends = False
        reader, writer = os.pipe()
        os.set_blocking(writer, False)
        self.input = open(writer, "wb", buffering=0)
        with open(reader) as stdin, self.output.open("w") as output, self.errors.open("w") as errors:
            self.child = subprocess.Popen([str(word) for word in command], stdin=stdin, stdout=stdout or output,
                                          stderr=errors, env={**os.environ, "XDG_RUNTIME_DIR": str(folder)})

    def write(self, data: bytes, last: bool = False) -> None:
        """Never blocks: what the pipe does not take is written during the waits."""
        self.unwritten += data
        self.input_ends |= last
        if self.unwritten:
            with contextlib.suppress(BrokenPipeError):  # the next wait reports the status
                del self.unwritten[:self.input.write(self.unwritten) or 0]
        if self.input_ends and not self.unwritten:
            self.input.close()

    def may_end(self, statuses: Sequence[int] = (0,)) -> "Process":
        self.good_statuses = statuses
        return self

    def has_ended(self) -> bool:
        return self.child.poll() is not None

    def kill(self) -> None:
        self.may_end([-signal.SIGKILL]).child.kill()
        self.child.wait()

    def lines(self) -> int:
        return self.output.read_bytes().count(b"\n")

    def events(self, kind: Optional[str]) -> list[Any]:
        """The whole JSON lines of this kind, or all of them."""
        texts = [text for text in (self.output.read_bytes(), self.errors.read_bytes()) if b"{" in text]
        lines = [line for text in texts for line in text.split(b"\n")[:-1]]
        found = [json.loads(line) for line in lines if line.startswith(b'{"')]
        return [event for event in found if kind in (None, event.get("kind"))]

    def summary(self) -> Any:
        summaries = self.events("summary")
        check(summaries, f"{self.name} has printed no summary")
        return summaries[-1]

    def error_lines(self) -> list[str]:
        return self.errors.read_text(errors="replace").strip().splitlines()


class Processes:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.group = folder / "group"
        self.all: list[Process] = []
        self.stop_signal = 0

    def __enter__(self) -> "Processes":
        # A signal takes effect in the next wait, so that it cannot interrupt a start or the cleaning up.
        for number in STOP_SIGNALS:
            if signal.getsignal(number) != signal.SIG_IGN:
                signal.signal(number, self.note_signal)
        return self

    def __exit__(self, *_: object) -> None:
        for process in self.all:
            process.kill()
            process.input.close()
        self.obey_signal()

    def note_signal(self, number: int, _: object) -> None:
        self.stop_signal = number

    def obey_signal(self) -> None:
        if self.stop_signal:
            raise SystemExit(128 + self.stop_signal)

    def start(self, name: str, *command: object, stdout: Optional[int] = None) -> Process:
        self.all.append(Process(self.folder, name, command, stdout))
        return self.all[-1]

    def node(self, name: str, *words: object, stdout: Optional[int] = None, prefix: Sequence[object] = ()) -> Process:
        """Starts a subcommand, on ordinary pages. Unless the words name a device, it joins the scene's host group."""
        place = [] if "--device" in words else ["--device", f"host:{self.group}", "--name", name]
        return self.start(name, *prefix, BOWLINE, *words, *place, "-o", "hugepages=off", stdout=stdout)

    def wait(self, what: str, condition: Callable[[], object], pause_s: float = 0.01) -> None:
        # Pauses are counted instead of time, which also passes while the demo is suspended.
        for _ in range(int(PATIENCE_S / pause_s)):
            is_met = condition()
            for process in self.all:
                status = process.child.poll()
                self.obey_signal()
                check(status is None or status in process.good_statuses,
                      f"{process.name} ended with status {status} during the wait for {what}")
                process.write(b"")
            if is_met:
                return
            time.sleep(pause_s)
        raise Failure(f"it waited in vain for {what}")

    def finish(self, *ending: Process) -> None:
        """Waits for processes that end by themselves."""
        for process in ending:
            process.may_end()
        for process in ending:
            self.wait(f"the end of {process.name}", process.has_ended)

    def stop(self, process: Process, statuses: Sequence[int] = (0,)) -> None:
        process.may_end(statuses).child.terminate()
        self.wait(f"the end of {process.name}", process.has_ended)

    def last_errors(self) -> str:
        self.obey_signal()  # Ctrl-C also ends the nodes, which is no failure
        return "".join(f"{process.name}: {line}\n" for process in self.all for line in process.error_lines()[-8:])
