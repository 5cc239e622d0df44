#!/usr/bin/env python3
"""Checks what the documents refer to: links, headings, source paths, `./run` tasks, test names and the messages that the
troubleshooting page quotes must exist, and debian/control must list what a build needs. Run in the project's folder."""

import pathlib
import re
import subprocess
import sys

LINK = re.compile(r"(?<!!)\[[^\]]*\]\(([^)\s]+)\)|!\[[^\]]*\]\(([^)\s]+)\)")
TASK = re.compile(r"\./run +([a-z][a-z-]*)")
TEST_NAME = re.compile(r"`([A-Z]\w+\.[A-Z]\w+)`")
TEST = re.compile(r"^\s*(?:TEST|TEST_F|TEST_P|RC_GTEST_PROP)\((\w+),\s*(\w+)", re.MULTILINE)
SOURCE = re.compile(r"`((?:os|protocol|journal|dataplane|control|topics|poll|engine|sim|testing|tools|bench/command|tests)/[a-z0-9_/.]*(?:/|\.[ch]pp|\.sh|\.py))`")
HEADING = re.compile(r"^#+ +(.*?)#*$", re.MULTILINE)
FENCE = re.compile(r"^(```+|~~~+).*?^\1", re.MULTILINE | re.DOTALL)
QUOTED = re.compile(r"^\| `([^`]* [^`]*)` \|", re.MULTILINE)
LITERAL = re.compile(r'"((?:[^"\\\n]|\\.)*)"')
# Of what `./run deps` installs for a build: what every Debian build has, or meson brings.
NOT_IN_CONTROL = {"g++", "ninja-build", "python3"}
SKIPPED_FOLDERS = re.compile(r"^(build(-.*)?|\.git|bench-report)$")


def documents():
    for path in sorted(pathlib.Path(".").rglob("*.md")):
        if not SKIPPED_FOLDERS.match(path.parts[0]):
            yield path


def anchors(text):
    """Returns the anchors of a Markdown page's headings."""
    return {re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
            for heading in HEADING.findall(FENCE.sub("", text))}


def tasks():
    page = subprocess.run(["./run", "help"], check=True, capture_output=True, text=True).stdout
    return set(re.findall(r"^  ([a-z]+)  ", page, re.MULTILINE))


def tests():
    """Names of all GoogleTest cases, as Suite.Test."""
    return {".".join(match.groups()) for path in pathlib.Path("tests").rglob("*.cpp")
            for match in TEST.finditer(path.read_text())}


def message_faults():
    """Quoted messages must match the sources. `…` stands for a message's variable parts."""
    sources = [path.read_text() for folder in ("engine", "control", "dataplane", "journal", "os", "tools", "topics", "bench/command")
               for path in pathlib.Path(folder).rglob("*.cpp")]
    # Join adjacent string literals, as the compiler does.
    said = "\n".join(text for source in sources for text in LITERAL.findall(re.sub(r'"\s*\n\s*"', "", source)))
    page = pathlib.Path("docs/operate/TROUBLESHOOTING.md")
    for message in QUOTED.findall(page.read_text()):
        for part in message.split("…"):
            if len(part) > 3 and part not in said:
                yield f"{page}: no message has the words \"{part}\""


def package_faults():
    """The Debian package must build against the same libraries as ./run build."""
    listed = subprocess.run(["bash", "-c", "source tools/tasks/deps.sh; deps_of build"], check=True, capture_output=True,
                            text=True).stdout
    control = pathlib.Path("debian/control").read_text().partition("\n\n")[0]
    asked = set(re.findall(r"^ ([a-z0-9.+-]+)", control.partition("Build-Depends:")[2], re.MULTILINE))
    for package in sorted(set(listed.split()) - NOT_IN_CONTROL - asked):
        yield f"debian/control: Build-Depends lacks {package}, which `./run deps` installs for a build"


def faults(path, known_tasks, known_tests):
    text = path.read_text()
    for match in LINK.finditer(FENCE.sub("", text)):
        link = match.group(1) or match.group(2)
        if re.match(r"[a-z]+:", link):
            continue
        file, _, anchor = link.partition("#")
        target = (path.parent / file) if file else path
        if not target.exists():
            yield f"{path}: link to {link}, which does not exist"
        elif anchor and target.suffix == ".md" and anchor not in anchors(target.read_text()):
            yield f"{path}: link to {link}, which has no such heading"
    for source in SOURCE.findall(text):
        if not pathlib.Path(source).exists():
            yield f"{path}: there is no {source}"
    for task in TASK.findall(text):
        if task not in known_tasks:
            yield f"{path}: ./run {task} is no task (see ./run help)"
    for test in TEST_NAME.findall(text):
        if test not in known_tests:
            yield f"{path}: there is no test {test}"


def main():
    known_tasks = tasks()
    known_tests = tests()
    found = [fault for path in documents() for fault in faults(path, known_tasks, known_tests)]
    found += message_faults()
    found += package_faults()
    print("\n".join(found), end="\n" if found else "")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
