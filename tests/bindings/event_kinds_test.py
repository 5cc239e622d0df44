"""The public headers and the bindings have the kinds of event of protocol/event_kinds.hpp, with the same numbers.

This reads only the sources, so it also covers a language whose compiler is not installed.
"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIST = "protocol/event_kinds.hpp"
ROWS = re.findall(r'^ +(?:NODE|TOPIC)_EVENT\((\w+), "(\w+)"', (ROOT / LIST).read_text(), re.M)


def camel_case(name):
    return name.title().replace("_", "")


def enumerators(path, start, end):
    """The names and numbers between `start` and `end`. A name without a number has that of its position."""
    code = re.sub(r"/\*.*?\*/|(//|#)[^\n]*", "", (ROOT / path).read_text(), flags=re.S)
    body = re.search(f"{start}(.*?){end}", code, re.S)[1]
    found = re.findall(r"(\w+)(?: = (\d+))?", body)
    return {(name, int(number or position)) for position, (name, number) in enumerate(found)}


class EventKinds(unittest.TestCase):
    def check(self, path, start, end, spell):
        listed = {(spell(name), number) for number, (name, _) in enumerate(ROWS)}
        found = enumerators(path, start, end)
        self.assertFalse(listed - found, f"{path} lacks these names and numbers of {LIST}")
        self.assertFalse(found - listed, f"{LIST} lacks these names and numbers of {path}")

    def test_titles(self):
        self.assertEqual(ROWS[0], ("peer_up", "PeerUp"))
        for name, title in ROWS:
            self.assertEqual(title, camel_case(name), LIST)

    def test_cpp(self):
        self.check("include/bowline/message.hpp", "enum class Kind : std::uint8_t {", "}", str)

    def test_c(self):
        self.check("include/bowline/bowline.h", "enum bowline_event_kind {", "}",
                   lambda name: "BOWLINE_EVENT_" + name.upper())

    def test_python(self):
        self.check("python/bowline/_items.py", r"class EventKind\(enum.Enum\):", r"\bUNKNOWN\b", str.upper)

    def test_rust(self):
        self.check("rust/src/event.rs", "sys::bowline_event_kind_name, {", "}", camel_case)

    def test_java(self):
        self.check("java/src/main/java/bowline/EventKind.java", "enum EventKind {", r"\bUNKNOWN\b", str.upper)


if __name__ == "__main__":
    unittest.main()
