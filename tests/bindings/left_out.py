"""Holds the table in docs/reference/LANGUAGES.md against the headers and the bindings.

A language has each function of the C interface, or has it in another form, or the table says that it lacks it. C is
held against C++ in the same way. tests/python/surface_test.py checks Python with this module.
"""

import fnmatch
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
LANGUAGES = {"C++", "C", "Python", "Rust", "Java"}

# C has three ways to poll, and two to get the log. A language needs one of each.
BATCH_POLL = "batch_* *_collect* *_confirm *_put_back"
ITEM_POLL = "engine_begin_poll engine_end_poll engine_*overdue*"
SHORTHANDS = "sender_send sender_send_keyed engine_peer_count certainty_text down_text event_kind_text world_partition"
# What a language does with its own types, or with other functions.
OTHER_FORMS = {
    "Rust": f"{BATCH_POLL} {ITEM_POLL} {SHORTHANDS} config_set_log held_message_peer",
    "Java": f"{BATCH_POLL} {SHORTHANDS} engine_poll engine_break_poll config_set_log config_create counters_count "
            "engine_reload_file event_restarted down_name event_kind_name gap_cause_name journal_state_name "
            "publisher_name",
    "C++": f"{BATCH_POLL} {ITEM_POLL} *_create *_destroy *_free *_abandon *_count *_at *_text *_name log_queue_* "
           "config_set_log* config_get counters_value view_* held_message_* journal_list *_open_log* *_seek_time "
           "message_request message_fragment requests_certainty last_error version snapshot_move_state "
           "steady_time_ns system_time_ns world_elapsed_ns world_fail world_next_fault world_store_* subscriber_missed",
    "C": "*::explain *::wait_for *::text Peer::send_now PeerGroup::is_over Engine::describe Engine::peers "
         "Requests::open Node::* World::elapsed World::faults World::store WorldStore::*",
}


def source(pattern):
    """Without comments."""
    text = "".join(path.read_text() for path in sorted(ROOT.glob(pattern)))
    assert text, pattern
    return re.sub(r"/\*.*?\*/|//[^\n]*", "", text, flags=re.DOTALL)


C_FUNCTIONS = set(re.findall(r"\bbowline_(\w+)\(", source("include/bowline/*.h")))
CPP_METHODS = {f"{name}::{method}"
               for name, body in re.findall(r"^class (\w+) \{\npublic:(.*?)^(?:private:|\};)",
                                            source("include/bowline/*.hpp"), re.DOTALL | re.MULTILINE)
               for method in re.findall(r"^    (?!explicit|using)\S[^(\n]*? ([a-z_]+)\(", body, re.MULTILINE)}


def matching(patterns):
    return {name for it in patterns for name in fnmatch.filter(CPP_METHODS if "::" in it else C_FUNCTIONS, it)}


def left_out(language):
    lines = (ROOT / "docs/reference/LANGUAGES.md").read_text().splitlines()
    found = set()
    for what, functions, languages, advice in [it[2:-2].split(" | ") for it in lines if it.startswith("| ")][1:]:
        lacking = set(languages.split(", "))
        assert advice and lacking <= LANGUAGES, what
        assert "C" not in lacking or lacking == LANGUAGES - {"C++"}, f"{what}: the bindings have only what C has"
        for pattern in re.findall(r"`(.*?)`", functions) if language in lacking else []:
            assert (names := matching([pattern])), f"no function matches {pattern}"
            found |= names
    return found


class LeftOut(unittest.TestCase):
    def check(self, language, functions, present):
        listed = left_out(language) & functions
        self.assertEqual(functions - present - listed - matching(OTHER_FORMS[language].split()), set(),
                         f"add these to {language}, or to docs/reference/LANGUAGES.md")
        self.assertEqual(listed & present, set(), f"{language} has these: remove them from docs/reference/LANGUAGES.md")

    def test_rust(self):
        self.check("Rust", C_FUNCTIONS, set(re.findall(r"fn bowline_(\w+)", source("rust/src/sys.rs"))))

    def test_java(self):
        self.check("Java", C_FUNCTIONS, set(re.findall(r"\bbowline_(\w+)", source("java/src/main/c/*.c"))))

    def test_cpp_has_a_function_of_each_name(self):
        names = set(re.findall(r"(\w+)\(", source("include/bowline/*.hpp")))
        handle = re.compile(r"^(held_message|\w+_reader|[a-z]+)_(get_)?")
        names.discard("attach")  # the recorder's
        self.check("C++", C_FUNCTIONS, {it for it in C_FUNCTIONS if {it, handle.sub("", it)} & names})

    def test_c_calls_each_method(self):
        code = source("engine/c/*.?pp")

        def is_called(name, method):
            receiver = r"(engine\.|Engine::)" if name == "Engine" else r"(\.|->|::)"
            return re.search(rf"\b{name}\b", code) and re.search(rf"{receiver}{method}\b", code)

        self.check("C", CPP_METHODS, {it for it in CPP_METHODS
                                      if is_called(*it.split("::")) or it.lower().replace("::", "_") in C_FUNCTIONS})


if __name__ == "__main__":
    unittest.main()
