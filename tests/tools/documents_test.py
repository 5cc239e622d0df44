"""The documents name only what exists: each `bowline SUBCOMMAND --option` in them is in --help, each configuration key in
`bowline keys`. Run in the project root. Usage: documents_test.py BOWLINE
"""

import functools
import pathlib
import re
import subprocess
import sys
import tomllib
import unittest

BOWLINE = ""
CONSOLE = re.compile(r"^```console.*?\n(.*?)^```$", re.MULTILINE | re.DOTALL)
TOML = re.compile(r"^```toml.*?\n(.*?)^```$", re.MULTILINE | re.DOTALL)
FENCE = re.compile(r"^```.*?^```$", re.MULTILINE | re.DOTALL)
SPAN = re.compile(r"`([^`]+)`")
CALL = re.compile(r"(?<!cargo add)(?<!cargo doc -p)(?:^|[\s/])bowline(?= )([^|<>&;#`]*)")
ENVIRONMENT = re.compile(r"^(?:[A-Z_]+=[\w/.-]* +)+")  # a variable's value, such as /run/bowline, is not a command
OF_OTHER_BUILDS = {"--mutant"}  # -Dmutants=true
SETTING = re.compile(r'^([a-z_]+) = (?:"[^"]*"|[\d.]+)$')


def documents():
    return [pathlib.Path("README.md"), pathlib.Path("CONTRIBUTING.md"), *sorted(pathlib.Path("docs").rglob("*.md"))]


@functools.cache
def known(*subcommands):
    """Subcommands and options of a subcommand."""
    page = subprocess.run([BOWLINE, *subcommands, "--help"], capture_output=True, text=True, check=True).stdout
    names = page.partition("Subcommands:\n")[2].partition("\n\n")[0]
    return (set(re.findall(r"^  ([a-z][\w-]*) ", names, re.MULTILINE)),
            set(re.findall(r"^ +(?:-\w,)?(--?[\w-]+)", page, re.MULTILINE)))


@functools.cache
def keys():
    listed = subprocess.run([BOWLINE, "keys"], capture_output=True, text=True, check=True).stdout
    return {"node", "peer", "permission", "ingest", *re.findall(r"^([a-z_]+)\b", listed, re.MULTILINE)}


def commands(text):
    """The words that follow `bowline` in each command."""
    lines = [line[2:] for block in CONSOLE.findall(text) for line in block.replace("\\\n", " ").splitlines()
             if line[:2] in ("# ", "$ ")]
    lines += SPAN.findall(FENCE.sub("", text).replace("\n", " "))
    for line in lines:
        for call in CALL.findall(ENVIRONMENT.sub("", line)):
            yield call.replace("[", " ").replace("]", " ").split()


def fault(words):
    """Returns the part of a command that does not exist, or None."""
    path, options = [], known()[1] | OF_OTHER_BUILDS
    while words and words[0] in known(*path)[0]:
        path.append(words.pop(0))
        options |= known(*path)[1]
    if not path and words and re.fullmatch(r"[a-z][\w-]*", words[0]):
        return words[0]
    for word, following in zip(words, [*words[1:], ""]):
        if word == "-o" and following.lstrip("'").partition("=")[0] not in keys() | {"KEY"}:
            return f"-o {following}"
        if word.startswith("-") and word.rstrip(",.").partition("=")[0] not in options:
            return word
    return None


class DocumentsTest(unittest.TestCase):
    def test_commands_and_their_options_exist(self):
        seen = 0
        for page in documents():
            for words in commands(page.read_text()):
                seen += 1
                with self.subTest(page=str(page), command=" ".join(words)):
                    self.assertIsNone(fault(list(words)))
        self.assertGreater(seen, 50)

    def test_what_does_not_exist_is_noticed(self):
        for command in ("tie", "ping b --sise 64", "ping b -o windoww=64", "ctl peers --frobnicate"):
            self.assertIsNotNone(fault(command.split()), command)

    def test_keys_exist(self):
        seen = 0
        for page in documents():
            text = page.read_text()
            named = [match.group(1) for span in SPAN.findall(FENCE.sub("", text)) if (match := SETTING.match(span))]
            for block in TOML.findall(text):
                named += tomllib.loads(block)
            seen += len(named)
            for key in named:
                with self.subTest(page=str(page), key=key):
                    self.assertIn(key, keys())
        self.assertGreater(seen, 20)


if __name__ == "__main__":
    BOWLINE = sys.argv.pop(1)
    unittest.main()
