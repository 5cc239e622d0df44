"""How the demo's text looks: at most 100 columns, and in colour only on a terminal."""

import os
import sys
import textwrap

WIDTH = 100
INDENT = "   "
LABEL_WIDTH = 15
PLAIN, BOLD, GREEN, YELLOW, CYAN = 0, 1, 32, 33, 36


def styled(text: str, style: int) -> str:
    if not sys.stdout.isatty() or os.environ.get("NO_COLOR") or os.environ.get("TERM", "dumb") == "dumb":
        return text
    return f"\033[{style}m{text}\033[0m"


def heading(text: str) -> None:
    print("\n" + styled(text, BOLD), flush=True)


def paragraph(text: str) -> None:
    print(textwrap.fill(text, WIDTH, initial_indent=INDENT, subsequent_indent=INDENT), flush=True)


def row(label: str, text: str, style: int = PLAIN) -> None:
    for line in textwrap.wrap(text, WIDTH - len(INDENT) - LABEL_WIDTH, break_on_hyphens=False):
        print(INDENT + styled(label.ljust(LABEL_WIDTH), CYAN) + styled(line, style), flush=True)
        label = ""


def result(text: str, label: str = "Result") -> None:
    row(label, text, GREEN)


def left_out(text: str) -> None:
    row("Left out", text, YELLOW)
