"""The processes of a run: their configurations, their starts and ends, and the driver's record of them."""

import dataclasses
import os
import pathlib
import random
import signal
import subprocess
import time

from network import Network

NODES = ["a", "b", "c"]
PATIENCE = 40  # seconds for anything that takes milliseconds on an idle machine

# Mode, Senders and groups. Each node goes round these, life by life.
STYLES = [("inline", 0, 0), ("dedicated", 0, 1), ("inline", 2, 0), ("dedicated", 1, 0)]


@dataclasses.dataclass(frozen=True)
class Setup:
    node_program: pathlib.Path
    bowline: pathlib.Path
    folder: pathlib.Path
    seed: int
    network: Network | None
    keys: bool
    expiry: bool


class Log:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path

    def note(self, *words: object) -> None:
        with self.path.open("a") as file:
            print(time.monotonic_ns(), *words, file=file)


class Keys:
    """No file is ever rewritten, so a node that is loading its configuration finds keys that belong together."""

    def __init__(self, setup: Setup) -> None:
        self.setup = setup
        self.made = 0
        self.secret: dict[str, pathlib.Path] = {}
        self.public: dict[str, str] = {}
        for node in NODES:
            self.renew(node)

    def renew(self, node: str) -> None:
        self.made += 1
        self.secret[node] = self.setup.folder / f"{self.made}.key"
        self.public[node] = subprocess.run([self.setup.bowline, "key", "new", self.secret[node], "--name", node],
                                           check=True, stdout=subprocess.PIPE, text=True).stdout
        self.public_file().write_text("".join(self.public.values()))

    def public_file(self) -> pathlib.Path:
        return self.setup.folder / f"{self.made}.public"


def address_of(node: str) -> str:
    return f"10.77.0.{NODES.index(node) + 1}"


def draw_settings(setup: Setup, mode: str, dice: random.Random) -> dict[str, str | int]:
    """Small windows and short times, so that faults of a second reach every limit."""
    settings: dict[str, str | int] = {
        "device": "af_packet:eth0" if setup.network else f"host:{setup.folder / 'group'}",
        "mode": mode,
        "hugepages": "off",
        "control_socket": "none",
        "log_level": "info",
        "peers_max": len(NODES) - 1,
        "message_max": "64KiB",
        "window": dice.choice([8, 64, 256]),
        "send_queue": dice.choice([16, 256]),
        "ack_delay": dice.choice(["25us", "2ms"]),
        "rto_min": "2ms",
        "rto_max": "100ms",
        "heartbeat": "40ms",
        "suspect_after": dice.choice(["250ms", "500ms"]),
        "give_up": dice.choice(["400ms", "2s"]),
        "retain_time": dice.choice(["150ms", "1s"]),
        "exclusion": dice.choice(["retain", "retain", "discard"]),
        "conn_expiry": dice.choice(["0", "0", "30ms"]),
        "congestion": dice.choice(["fixed", "fixed", "swift"]),
        "swift_base_target": "20ms",
    }
    if mode == "dedicated":
        settings |= {"idle_sleep": "2ms", "workers": 1 if setup.network else dice.choice([1, 1, 2])}
    if setup.expiry:
        settings["expire_after"] = dice.choice(["20ms", "200ms"])
    return settings


class Node:
    """A name, and the process that bears it at present."""

    def __init__(self, name: str, setup: Setup, log: Log, keys: Keys | None) -> None:
        self.name = name
        self.setup = setup
        self.log = log
        self.keys = keys
        self.peers = [node for node in NODES if node != name]
        self.life = 0
        self.process: subprocess.Popen[bytes] | None = None
        self.settings: dict[str, str | int] = {}
        self.removed: list[str] = []
        self.said = b""
        self.ending = False
        self.awaited: tuple[str, float] | None = None  # what, and until when

    def start(self) -> None:
        self.life += 1
        dice = random.Random(f"{self.setup.seed} {self.name} {self.life}")
        mode, senders, groups = STYLES[(self.setup.seed + NODES.index(self.name) + self.life) % len(STYLES)]
        self.settings = draw_settings(self.setup, mode, dice)
        self.removed, self.said, self.ending = [], b"", False
        self.log.note("start", self.name, self.life, mode, *["group"] * groups)
        command = [self.setup.node_program, self.write_config(), self.file("record"), self.life,
                   dice.getrandbits(31), senders, groups]
        with self.file("log").open("w") as errors:
            self.process = subprocess.Popen(
                (self.setup.network.enter(self.name) if self.setup.network else []) + [str(word) for word in command],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, bufsize=0)
        assert self.process.stdout
        os.set_blocking(self.process.stdout.fileno(), False)
        self.expect("ready")

    def file(self, suffix: str) -> pathlib.Path:
        return self.setup.folder / f"{self.name}.{self.life}.{suffix}"

    def write_config(self) -> pathlib.Path:
        settings = {"name": self.name, "address": address_of(self.name) + "/24"} | self.settings
        if self.keys:
            settings |= {"key": str(self.keys.secret[self.name]), "public_keys_file": str(self.keys.public_file())}
        lines = [f"{key} = {value!r}" for key, value in settings.items()]
        for peer in self.peers:
            if peer not in self.removed:
                lines += ["[[peer]]", f"name = {peer!r}", f"address = {address_of(peer)!r}"]
        self.file("new").write_text("\n".join(lines) + "\n")
        return self.file("new").replace(self.file("toml"))

    def has_said(self, word: str) -> bool:
        return word.encode() in self.said.split()

    def is_serving(self) -> bool:
        return self.process is not None and self.has_said("ready") and not self.ending

    def expect(self, what: str) -> None:
        self.awaited = (what, time.monotonic() + PATIENCE)

    def tell(self, *words: object) -> None:
        if self.process and self.process.stdin:
            try:
                self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
            except BrokenPipeError:
                pass  # it has ended, and tend() will see how

    def end(self, *order: object) -> None:
        self.ending = True
        self.tell(*order)
        self.expect("exit")

    def reload(self) -> None:
        if self.process:
            self.write_config()
            self.tell("reload")

    def kill(self) -> None:
        if self.process:
            self.ending = True
            self.process.kill()

    def tend(self) -> None:
        """Takes note of what the process has said, and of its end. One that hangs is killed."""
        if not self.process or not self.process.stdin or not self.process.stdout:
            return
        self.said += self.process.stdout.read() or b""
        if self.awaited and self.has_said(self.awaited[0]):
            self.awaited = None
        if self.process.poll() is not None:
            self.log.note("exit", self.name, self.life, self.process.returncode)
            if self.process.returncode not in (0, -signal.SIGKILL):
                print(f"  {self.name}.{self.life} failed, and its log ends:",
                      *self.file("log").read_text(errors="replace").splitlines()[-8:], sep="\n    ")
            self.process.stdin.close()
            self.process.stdout.close()
            self.process, self.awaited = None, None
        elif self.awaited and time.monotonic() > self.awaited[1]:
            self.log.note("hung", self.name, self.life, self.awaited[0])
            self.awaited = None
            self.kill()
