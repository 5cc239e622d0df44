"""The options of the nodes, and requests to their control sockets."""

import json
import pathlib
import socket
from typing import Any

from .processes import PATIENCE_S, Failure, check

Pair = tuple[list[str], list[str]]
# On a busy machine, a node may start or answer much later than its peer.
PATIENT = ["-o", "suspect_after=5min", "-o", "retain_time=5min"]


def on_devices(of_a: str, of_b: str) -> Pair:
    return (["--name", "a", "--device", of_a, "--address", "10.77.0.1/24", "--peer", "b=10.77.0.2", *PATIENT],
            ["--name", "b", "--device", of_b, "--address", "10.77.0.2/24", "--peer", "a=10.77.0.1", *PATIENT])


def on_memif(path: pathlib.Path) -> Pair:
    return on_devices(f"memif:{path}", f"memif:{path}")


def journal_in(folder: pathlib.Path) -> list[str]:
    return ["-o", f"journal={folder}", "-o", "journal_segment_bytes=4MiB"]


def ask(path: pathlib.Path, command: str, **arguments: object) -> Any:
    """Does what `bowline ctl` does, which the demo's build lacks."""
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as lines:
        connection.settimeout(PATIENCE_S)
        try:
            connection.connect(str(path))
            connection.sendall(json.dumps({"command": command, **arguments}).encode() + b"\n")
            answer = json.loads(lines.readline())
        except (OSError, ValueError) as error:
            raise Failure(f"{path.stem} does not answer '{command}' ({error})") from error
    check(answer["ok"], f"{path.stem} refuses '{command}': {answer.get('error')}")
    return answer


def answers(path: pathlib.Path) -> bool:
    try:
        return bool(ask(path, "view"))
    except Failure:
        return False
