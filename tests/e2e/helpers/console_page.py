#!/usr/bin/env python3
"""Follows a page's instructions in the current directory: saves its files and types its commands.

    console_page.py [--unprivileged REASON] PAGE.md [HEADING]

With a heading, it follows only the section `## HEADING`. --unprivileged is for a caller that cannot make a network
namespace: free ports replace those of the page, and the blocks with the prompt `# ` are left out for that reason.

In a block ```console, what follows `# ` or `$ ` is typed into a terminal, `^C` is Ctrl-C, and the other lines must appear
in the output, in order; numbers, times and sizes may differ, and `…` matches anything. ```console terminal-2 selects
a second terminal. A block ```toml FILE is saved as FILE, and so are C++, Python, Rust, Java and XML.
```console build is skipped: the caller has already built. Every command must succeed.
A terminal whose prompt is `$ ` has no privilege. A command continues on the next line after a backslash.
A prompt without a command waits until the terminal's last command has ended.
"""

import argparse
import atexit
import contextlib
import os
import pathlib
import pty
import re
import select
import signal
import sys
import termios
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
import rights  # noqa: E402
from free_port import free_port  # noqa: E402

PATIENCE_S = 120  # some pages compile
BLOCK = re.compile(r"^```(\w+)(?: (\S+))?\n(.*?)^```$", re.MULTILINE | re.DOTALL)
PROMPT = re.compile(r"<(\d+) ready>")  # a job in the background may write behind it
AS_USER = rights.without_capabilities()


class Terminal:
    """A shell on a pseudo-terminal. `said` is the output since the last command was typed."""

    def __init__(self, name, prompt):
        self.name, self.prompt = name, prompt
        self.said = ""
        self.matched = 0  # length of `said` already compared with the page
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            settings = termios.tcgetattr(0)
            settings[3] &= ~termios.ECHO
            termios.tcsetattr(0, termios.TCSANOW, settings)
            shell = [*(AS_USER if prompt == "$ " else []), "bash", "--norc", "--noprofile", "--noediting"]
            os.execvpe(shell[0], shell, {**os.environ, "PS1": "<$? ready>"})
        atexit.register(self.close)

    def close(self):
        """Ends the shell and all that it has started. A hang-up would only make a node read its configuration."""
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(OSError):
                if os.getsid(pid) == self.pid:
                    os.kill(pid, signal.SIGKILL)

    def fail(self, what):
        sys.exit(f"{self.name}: {what}; it said:\n{self.said}")

    def wait(self, what, condition):
        deadline = time.monotonic() + PATIENCE_S
        while not (found := condition()):
            left = deadline - time.monotonic()
            if left <= 0:
                self.fail(f"waited in vain for {what}")
            if select.select([self.fd], [], [], left)[0]:
                self.said += os.read(self.fd, 65536).decode(errors="replace").replace("\r", "")
        return found

    def finish(self):
        """Waits for the prompt: the last command has finished successfully."""
        status = self.wait("the end of a command", lambda: PROMPT.search(self.said)).group(1)
        if status != "0":
            self.fail(f"a command ended with status {status}")

    def type(self, command):
        self.finish()
        print(f"{self.name}: {command}", flush=True)
        self.said, self.matched = "", 0
        os.write(self.fd, command.encode() + b"\n")

    def interrupt(self):
        os.write(self.fd, b"\x03")

    def expect(self, line):
        pattern = re.compile(pattern_of(line))
        found = self.wait(f"the line\n  {line}\n", lambda: pattern.search(self.said, self.matched))
        self.matched = found.end()


# Output that varies between runs: its pattern in the page, and the pattern accepted in its place.
VARYING = (
    (r"\b[0-9a-f]{16}\b", r"[0-9a-f]{16}"),
    (r"[\d.]+ ?(?:ns|us|ms|s)\b", r"[\d.]+ ?(?:ns|us|ms|s)"),
    (r"[\d.]+ (?:[KMG]i)?B\b", r"[\d.]+ (?:[KMG]i)?B"),
    (r"[\d.]+ [KMG]?bit/s", r"[\d.]+ [KMG]?bit/s"),
    (r"\b\d[\d.]*", r"\d[\d.]*"),
    (r"…", r".*"),
    (r"\s+", r"\s+"),
)
ANY_VARYING = re.compile("|".join(f"({kind})" for kind, _ in VARYING))


def pattern_of(line):
    """Returns a regular expression that matches this output line with any numbers."""
    pattern, end = "", 0
    for match in ANY_VARYING.finditer(line):
        pattern += re.escape(line[end:match.start()]) + VARYING[match.lastindex - 1][1]
        end = match.end()
    return pattern + re.escape(line[end:])


def with_free_ports(text):
    for port in set(re.findall(r"(?:127\.0\.0\.1:|\bport ?= ?)(\d{4})\b", text)):
        text = re.sub(rf"\b{port}\b", str(free_port()), text)
    return text


def main(page, heading, unprivileged):
    terminals = {}
    whole = open(page).read()
    section = whole.split(f"\n## {heading}\n")[1].split("\n## ")[0] if heading else whole
    blocks = BLOCK.findall(with_free_ports(section) if unprivileged else section)
    for_root = [block for block in blocks if block[0] == "console" and block[2].startswith("# ")]
    if unprivileged and for_root:
        print(f"left out in part: the commands for root: {unprivileged}")
        blocks = [block for block in blocks if block not in for_root]
    for language, word, text in blocks:
        if language in ("toml", "cpp", "python", "rust", "java", "xml") and word:
            os.makedirs(os.path.dirname(word) or ".", exist_ok=True)
            with open(word, "w") as file:
                file.write(text)
        if language != "console" or word == "build":
            continue
        terminal = terminals.setdefault(word, None) or Terminal(word or "terminal-1", text[:2])
        terminals[word] = terminal
        for line in text.replace("\\\n", "").splitlines():
            if line[:2] == terminal.prompt:
                terminal.type(line[2:])
            elif line == terminal.prompt.strip():
                terminal.finish()
            elif line == "^C":
                terminal.interrupt()
            else:
                terminal.expect(line)
    if not terminals:
        sys.exit(f"{page} has no commands")
    for terminal in terminals.values():
        terminal.finish()


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--unprivileged", metavar="REASON")
    parser.add_argument("page")
    parser.add_argument("heading", nargs="?")
    main(**vars(parser.parse_args()))
