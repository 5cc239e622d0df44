"""Runs behaviours.txt against the binding of each language, and lets the languages talk with each other.

    run.py BUILD-FOLDER [LANGUAGE…] [--only BEHAVIOUR] [--all]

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
import time
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
MODES = ("inline", "dedicated")
PATIENCE = 60
ROLES_ONLY = ("c", "cpp")
STOPS = [(way, other_end) for way in ("send", "claim", "sender", "publish", "close")
         for other_end in ("running", "late", "absent") if (way, other_end) != ("publish", "late")]
QUICK_STOPS = [("send", "running"), ("claim", "late"), ("sender", "absent"), ("close", "running")]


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
        if wanted is None or found is None or not re.fullmatch(".+".join(map(re.escape, wanted.split("…"))), found):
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


def check_calls(caller: str, server: str) -> None:
    questions = [b"", "Zürich 𝄞".encode(), b"0123456789" * 500]
    with new_folder("inline") as folder, in_background([server, "serve"], folder) as process:
        (folder / "questions").write_bytes(b"".join(it + b"\n" for it in questions))
        expect([caller, "call"], folder, [it[::-1].hex() for it in questions])
        if process.wait(PATIENCE) != 0:
            raise Failure(f"the serving program has ended with status {process.returncode}")


def check_stop(program: str, way: str, other_end: str, mode: str) -> None:
    """This process is node b."""
    import bowline

    is_absent, items = other_end == "absent", []
    with new_folder(mode) as folder, contextlib.ExitStack() as stack:
        b = stack.enter_context(bowline.Engine(folder / "b.toml")) if other_end == "running" else None
        if b:
            b.subscribe("orders")
        command = [program, "send_and_stop", way, str(50 if is_absent else 1000 * PATIENCE)]
        process = stack.enter_context(subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True))
        stack.callback(process.kill)
        output = process.stdout.readline()
        if other_end == "late":
            time.sleep(0.05)  # a stop that does not wait would be over by now
            b = stack.enter_context(bowline.Engine(folder / "b.toml"))
        deadline = time.monotonic() + PATIENCE / 2  # the stop must not use up its linger
        while b and process.poll() is None and time.monotonic() < deadline:
            items += b.poll(0.005)
        status = process.wait(deadline - time.monotonic())
        items += b.stop() if b else []
        found = status, output + process.stdout.read(), [it.data for it in items if isinstance(it, bowline.Message)]
    reports = int(is_absent and way not in ("publish", "close"))
    if found != (wanted := (0, f"sent\nreports {reports}\n", [] if is_absent else [b"cancel all"])):
        raise Failure(f"expected {wanted}, found {found}")


def main() -> int:
    behaviours = read_behaviours()
    languages = sorted(it.name for it in HERE.iterdir() if it.is_dir() and it.name != "__pycache__")
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=lambda name: pathlib.Path(name).resolve())
    parser.add_argument("languages", nargs="*", default=languages)
    parser.add_argument("--only", choices=[*behaviours, "talk", "calls", "stops"])
    parser.add_argument("--all", action="store_true", help="every pair for the calls, and every case of the stops")
    options = parser.parse_args()
    for name in "BOWLINE", "BOWLINE_LIBRARY":
        os.environ[name] = os.path.abspath(os.environ[name])

    sys.path.append(str(HERE.parents[1] / "python"))
    sys.dont_write_bytecode = True
    programs = {}
    for language in options.languages:
        (options.folder / language).mkdir(parents=True, exist_ok=True)
        subprocess.run([HERE / language / "build.sh", options.folder / language], check=True)
        programs[language] = str(options.folder / language / "program")

    bindings = [it for it in programs if it not in ROLES_ONLY]
    checks = [(f"{language} {name} {mode}", check_behaviour, (programs[language], name, mode, lines))
              for language in bindings for name, lines in behaviours.items() for mode in MODES
              if options.only in (None, name)]
    checks += [(f"{asker} asks {answerer}", check_talk, (programs[asker], programs[answerer]))
               for asker in bindings for answerer in bindings if options.only in (None, "talk")]
    names = [*programs]
    pairs = itertools.product(names, names) if options.all else zip(names, names[1:] + names[:1])
    checks += [(f"{caller} calls {server}", check_calls, (programs[caller], programs[server]))
               for caller, server in pairs if options.only in (None, "calls")]
    checks += [(f"{language} stops: {way}, {other_end}, {mode}", check_stop, (programs[language], way, other_end, mode))
               for language in programs for way, other_end in (STOPS if options.all else QUICK_STOPS)
               for mode in (MODES if options.all else MODES[:1]) if options.only in (None, "stops")]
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
