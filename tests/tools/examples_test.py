"""The help of every command ends with examples, and they work when typed in an empty folder.

usage: examples_test.py BOWLINE [bench]     bench: only its example, which takes long and is otherwise left out
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

PATIENCE = 60  # seconds
# Its example needs a cluster in etcd, in which tests/e2e/etcd/revocation_test.py runs the command.
NEEDS_ITS_FILE = "bowline key revoke"


def pages(bowline, *path):
    """Yields each command with the lines of its examples."""
    page = subprocess.check_output([bowline, "help", *path], text=True)
    assert page == subprocess.check_output([bowline, *path, "--help"], text=True), path
    examples = re.search(r"\nExamples:\n((?:  [$#] .*\n)+)\n*$", page)
    assert examples and " ".join(["bowline", *path[:1]]) in examples[1], f"the help of {path} ends with no example"
    yield path, tuple(re.findall(r"^  \$ (.*)", examples[1], re.MULTILINE))
    for name in re.findall(r"^  ([a-z-]+) ", page.partition("\nSubcommands:\n")[2], re.MULTILINE):
        yield from pages(bowline, *path, name)


def sockets_in(folder):
    return {it for it in pathlib.Path(folder).rglob("*") if it.is_socket()}


def end(job):
    with contextlib.suppress(ProcessLookupError):
        os.killpg(job.pid, signal.SIGTERM)
    job.wait(PATIENCE)


def type_in(lines, bowline):
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as jobs:
        os.makedirs(f"{folder}/bowline-host/default")  # otherwise the host group would be in /tmp
        how = {"cwd": folder, "stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL,
               "env": {**os.environ, "BOWLINE_RUN_DIR": folder, "XDG_RUNTIME_DIR": folder,
                       "PATH": f"{os.path.dirname(os.path.abspath(bowline))}:{os.environ['PATH']}"}}
        started = []
        for line in lines:
            shell = ["bash", "-o", "pipefail", "-c", line.removesuffix("&")]
            if not line.endswith("&"):
                done = subprocess.run(shell, stderr=subprocess.PIPE, text=True, timeout=10 * PATIENCE, **how)
                is_excused = line.startswith(NEEDS_ITS_FILE) and "cannot read the configuration" in done.stderr
                assert done.returncode == 0 or is_excused, f"{line}: {done.stderr}"
                continue
            before, deadline = sockets_in(folder), time.monotonic() + PATIENCE
            started.append(subprocess.Popen(shell, start_new_session=True, **how))
            jobs.callback(end, started[-1])
            # A person is slower than that. A node also has a control socket.
            while len(sockets_in(folder) - before) < (2 if line.startswith("bowline node") else 1):
                assert started[-1].poll() is None and time.monotonic() < deadline, f"{line}: does not run"
                time.sleep(0.01)
        assert all(job.poll() in (None, 0) for job in started), f"a job has failed: {lines}"


def main(bowline, only=None):
    blocks = {lines: path for path, lines in reversed(list(pages(bowline)))}
    assert len(blocks) > 25, blocks
    for lines, path in blocks.items():
        if (path == ("bench",)) == (only == "bench"):
            print("bowline", *path, flush=True)
            type_in(lines, bowline)


if __name__ == "__main__":
    main(*sys.argv[1:])
