#!/usr/bin/env python3
"""Compiles the documents' C++ and C snippets against the public headers, without linking. Run in the project root.

A page's snippets form one program, in order: types at file scope, statements in functions that can use what
`BEFORE` declares. A snippet with a `main` is a program of its own, and one that names its file is
left to the test that follows its page. Errors name the page's line.
"""

import pathlib
import re
import subprocess
import sys

BLOCK = re.compile(r"^```(cpp|c)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
BEFORE = """
#include <chrono>
#include <cstdio>
#include <cstring>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>
#include "bowline/bowline.hpp"
#include "bowline/request.hpp"
#include "bowline/testing.hpp"
struct Source {
    std::optional<std::string> peek();
    void pop();
};
struct Handler;
void serve_other_things();
"""
ARGUMENTS = ("bowline::Engine& engine, bowline::Peer peer, std::span<const std::byte> bytes, Handler& handler, "
             "Source& source, const bool& running")
COMPILERS = {
    "cpp": ["g++", "-std=c++20", "-x", "c++"],
    "c": ["gcc", "-std=c11", "-x", "c"],
}
WARNINGS = ["-Wall", "-Wextra", "-Werror", "-Wno-unused", "-Wno-shadow"]


def programs(page):
    """Returns a page's code to compile, as (language, text) pairs."""
    text = page.read_text()
    pieces = ""
    for number, block in enumerate(BLOCK.finditer(text)):
        language, code = block.groups()
        line = text.count("\n", 0, block.start(2)) + 1
        code = f'#line {line} "{page}"\n{code}'
        if " main(" in code:
            yield language, code
        elif re.match(r"#line.*\n(struct|class|template) ", code):
            pieces += code
        else:
            pieces += f"void piece{number}({ARGUMENTS}) {{\n{code}}}\n"
    if pieces:
        yield "cpp", BEFORE + pieces


def main():
    failed = False
    for page in [pathlib.Path("README.md"), *sorted(pathlib.Path("docs").rglob("*.md"))]:
        if page.parent.name == "api":  # declarations, quoted from the headers
            continue
        for language, code in programs(page):
            command = [*COMPILERS[language], *WARNINGS, "-fsyntax-only", "-Iinclude", "-"]
            failed |= subprocess.run(command, input=code, text=True, check=False).returncode != 0
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
