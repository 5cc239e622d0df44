"""Runs behaviours.txt against the binding of each language, and lets the languages talk with each other.

    run.py BUILD-FOLDER [LANGUAGE…] [--only BEHAVIOUR]

Each folder beside this file is a language. Its `build.sh FOLDER` leaves an executable FOLDER/program, which takes the
name of a behaviour or a role as its argument. BOWLINE is the command, and BOWLINE_LIBRARY the shared library.
"""

import argparse
import contextlib
import itertools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
MODES = ("inline", "dedicated")
PATIENCE = 60


class Failure(Exception):
    pass


def read_behaviours(folder: pathlib.Path = HERE) -> dict[str, list[str]]:
    """The lines that each must print."""
    _, *parts = re.split(r"^\[(\w+)\]$", (folder / "behaviours.txt").read_text(), flags=re.MULTILINE)
    found = {name: re.findall(r"^> (.*)$", text, re.MULTILINE) for name, text in zip(parts[::2], parts[1::2])}
    assert found and all(found.values()) and 2 * len(found) == len(parts), "each entry needs its own name, and lines"
    return found


@contextlib.contextmanager
def new_folder(mode: str) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="bowline-") as name:
        folder = pathlib.Path(name)
        replica = {"replicas": "orders=r1,r2", "failover_after": "1min"}
        nodes = {"a": {}, "b": {}, "c": {"journal": folder / "journal"},
                 "r1": {"journal": folder / "r1", **replica}, "r2": {"journal": folder / "r2", **replica}}
        for node, own in nodes.items():
            keys = {"name": node, "device": f"host:{folder}/host", "mode": mode, "idle_sleep": "200us",
                    "suspect_after": "60s", "give_up": "120s", "control_socket": "none", "message_max": "256KiB",
                    "log_level": "warning", **own}
            lines = [f'{key} = "{value}"\n' for key, value in keys.items()]
            (folder / f"{node}.toml").write_text("".join(lines) + "peers_max = 4\n")
        yield folder


@contextlib.contextmanager
def in_background(command: list[str], folder: pathlib.Path) -> Iterator["subprocess.Popen[bytes]"]:
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def expect(command: list[str], folder: pathlib.Path, expected: list[str]) -> None:
    ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=PATIENCE, check=False)
    if ended.returncode != 0:
        raise Failure(f"status {ended.returncode}\n{ended.stdout[-2000:]}{ended.stderr[-4000:]}")
    for number, (wanted, found) in enumerate(itertools.zip_longest(expected, ended.stdout.splitlines()), 1):
        if wanted != found:
            raise Failure(f"line {number}: expected {wanted!r}, found {found!r}\n{ended.stderr[-4000:]}")


def check_behaviour(program: str, name: str, mode: str, expected: list[str]) -> None:
    with new_folder(mode) as folder, contextlib.ExitStack() as replicas:
        for replica in {"replicated_topic": ["r1", "r2"], "order_flow": ["r1"]}.get(name, []):
            command = [os.environ["BOWLINE"], "node", "--config", f"{replica}.toml"]
            replicas.enter_context(in_background(command, folder))
        expect([program, name], folder, expected)


def symbol_key(symbol: bytes) -> int:
    """FNV-1a, computed without the library."""
    key = 0xcbf29ce484222325
    for byte in symbol:
        key = (key ^ byte) * 0x100000001b3 % 2**64
    return key


def check_talk(asker: str, answerer: str) -> None:
    questions = [f"{number} Zürich 𝄞 {'x' * (number % 500)}".encode() for number in range(2000)]
    with new_folder("inline") as folder, in_background([answerer, "answer"], folder) as process:
        (folder / "questions").write_bytes(b"".join(it + b"\n" for it in questions))
        expect([asker, "ask"], folder,
               [f"{number} {symbol_key(it)} {it[::-1].hex()}" for number, it in enumerate(questions, 1)])
        if process.wait(PATIENCE) != 0:
            raise Failure(f"the answering program has ended with status {process.returncode}")


def main() -> int:
    behaviours = read_behaviours()
    languages = sorted(it.name for it in HERE.iterdir() if it.is_dir() and it.name != "__pycache__")
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=lambda name: pathlib.Path(name).resolve())
    parser.add_argument("languages", nargs="*", default=languages)
    parser.add_argument("--only", choices=[*behaviours, "talk"])
    options = parser.parse_args()
    for name in "BOWLINE", "BOWLINE_LIBRARY":
        os.environ[name] = os.path.abspath(os.environ[name])

    programs = {}
    for language in options.languages:
        (options.folder / language).mkdir(parents=True, exist_ok=True)
        subprocess.run([HERE / language / "build.sh", options.folder / language], check=True)
        programs[language] = str(options.folder / language / "program")

    checks = [(f"{language} {name} {mode}", check_behaviour, (programs[language], name, mode, lines))
              for language in programs for name, lines in behaviours.items() for mode in MODES
              if options.only in (None, name)]
    checks += [(f"{asker} asks {answerer}", check_talk, (programs[asker], programs[answerer]))
               for asker in programs for answerer in programs if options.only in (None, "talk")]
    failed = 0
    for what, check, arguments in checks:
        try:
            check(*arguments)
        except (Failure, subprocess.TimeoutExpired) as failure:
            print(f"FAILED: {what}: {failure}", flush=True)
            failed += 1
    print(f"{' '.join(programs)}: {len(checks) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
