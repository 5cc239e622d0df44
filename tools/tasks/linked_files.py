#!/usr/bin/env python3
"""Prints the files outside the manual to which its pages link, one on each line, so that they are installed with it.

A link to a directory stands for the files in it.
"""

import os
import pathlib
import re
from collections.abc import Iterator

LINK = re.compile(r"\]\(([^)\s:#]+)(?:#[^)]*)?\)")
# meson.build installs these whole.
INSTALLED = ("README.md", "CHANGELOG.md", "docs", "examples", "rust", "tests/scenarios")


def files_at(path: pathlib.Path) -> list[pathlib.Path]:
    return [it for it in (sorted(path.rglob("*")) if path.is_dir() else [path]) if it.is_file()]


def linked_files() -> Iterator[pathlib.Path]:
    pending = [file for name in INSTALLED if name != "rust" for file in files_at(pathlib.Path(name))]
    seen = set(pending)
    while pending:
        page = pending.pop()
        links = LINK.findall(page.read_text(encoding="utf-8")) if page.suffix == ".md" else []
        for link in links:
            target = pathlib.Path(os.path.normpath(page.parent / link))
            if target.is_absolute() or target.parts[:1] in ((), ("..",)) or any(map(target.is_relative_to, INSTALLED)):
                continue
            for file in set(files_at(target)) - seen:
                seen.add(file)
                pending.append(file)
                yield file


if __name__ == "__main__":
    os.chdir(pathlib.Path(__file__).resolve().parents[2])
    print("\n".join(sorted(map(str, linked_files()))))
