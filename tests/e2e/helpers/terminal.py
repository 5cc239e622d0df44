"""Drives a full-screen command on a pseudo-terminal and exits with its status.

Usage: terminal.py STEP… -- COMMAND ARGUMENTS…

  see TEXT     waits until the screen shows it (after a redraw, Ctrl-L, which the command must support)
  press KEYS   types them; \\x1b and the like as in Python
  size Y X     resizes the terminal
  run COMMAND  runs it in a shell meanwhile
"""

import codecs
import fcntl
import os
import pty
import select
import struct
import subprocess
import sys
import termios
import time

REDRAW = b"\x0c"


class Terminal:
    def __init__(self, command):
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.execvp(command[0], command)
        self.size("24", "200")

    def read(self, patience):
        """Returns new output, b"" if there is none yet, or None at the end."""
        if not select.select([self.fd], [], [], patience)[0]:
            return b""
        try:
            return os.read(self.fd, 65536) or None
        except OSError:  # the other end is closed
            return None

    def see(self, *words):
        text = " ".join(words).encode()
        seen = b""
        next_redraw = time.monotonic()
        deadline = next_redraw + 20
        while text not in seen:
            if time.monotonic() > deadline:
                sys.exit(f"waited in vain for {text}, seen: {seen!r}")
            # Not after each read: the terminal echoes until the command has started, and later keys would wait behind
            # thousands of redraws.
            if time.monotonic() >= next_redraw:
                os.write(self.fd, REDRAW)
                next_redraw = time.monotonic() + 0.2
            part = self.read(0.2)
            if part is None:
                sys.exit(f"it has ended, without {text}: {seen!r}")
            seen += part

    def press(self, keys):
        os.write(self.fd, codecs.decode(keys, "unicode_escape").encode())

    def size(self, lines, columns):
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("HHHH", int(lines), int(columns), 0, 0))

    def run(self, *command):
        subprocess.run(" ".join(command), shell=True, check=True)

    def end(self):
        while self.read(10):
            pass
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])


def main():
    split = sys.argv.index("--")
    terminal = Terminal(sys.argv[split + 1 :])
    for step in sys.argv[1:split]:
        verb, *arguments = step.split()
        getattr(terminal, verb)(*arguments)
    sys.exit(terminal.end())


main()
