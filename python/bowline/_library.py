"""Loads libbowline and declares the parts of the C headers that the package uses."""

from __future__ import annotations

import ctypes
import functools
import operator
import os
import struct
from collections.abc import Iterable
from ctypes import c_char_p, c_int, c_int64, c_size_t, c_uint64, c_void_p
from typing import Any

from ._errors import BY_STATUS, Error

MESSAGE, PEER_DOWN, UNDELIVERED = -1, 1, 2  # kinds of items
TOPIC_STARTED, TOPIC_GAP, TOPIC_REWOUND = 5, 6, 11
PEER_STATUS = struct.Struct("N9QqQ8x")

BACK_PRESSURED, EXCLUDED, CLOSED, WRONG_THREAD = 1, 2, 3, 5  # statuses

_CARRIED = os.path.join(os.path.dirname(__file__), "lib", "libbowline.so.1")  # by a wheel

Data = bytes | bytearray | memoryview

# ctypes.string_at() ends at 2 GiB. Takes a c_void_p and a c_size_t.
bytes_at = ctypes.PYFUNCTYPE(ctypes.py_object)(("PyBytes_FromStringAndSize", ctypes.pythonapi))


# The result, then the arguments. python/native/library.hpp has the functions that send and poll.
SIGNATURES: dict[str, list[Any]] = {
    "last_error": [c_char_p],
    "version": [c_char_p],
    "steady_time_ns": [c_int64],
    "system_time_ns": [c_int64],
    "config_create": [c_int, c_void_p],
    "config_load": [c_int, c_char_p, c_void_p],
    "config_parse": [c_int, c_char_p, c_char_p, c_void_p],
    "config_validate": [c_int, c_void_p],
    "config_set_log_queue": [c_int, c_void_p, c_void_p],
    "config_set": [c_int, c_void_p, c_char_p, c_char_p],
    "config_get": [c_int, c_void_p, c_char_p, c_char_p, c_size_t, c_void_p],
    "config_destroy": [None, c_void_p],
    "engine_start": [c_int, c_void_p, c_void_p],
    "engine_descriptor": [c_int, c_void_p, c_void_p],
    "engine_stop_requested": [c_int, c_void_p],
    "engine_open_waker": [c_int, c_void_p, c_void_p],
    "group_open_waker": [c_int, c_void_p, c_void_p],
    "waker_wake": [None, c_void_p],
    "waker_request_stop": [None, c_void_p],
    "waker_close": [None, c_void_p],
    "engine_destroy": [c_int, c_void_p],
    "engine_peer": [c_int, c_void_p, c_char_p, c_void_p],
    "engine_peer_at": [c_void_p, c_void_p, c_size_t],
    "engine_describe": [c_char_p, c_void_p],
    "engine_reload": [c_int, c_void_p, c_void_p, c_void_p, ctypes.py_object],
    "engine_members": [c_int, c_void_p, c_void_p, ctypes.py_object],
    "engine_health": [c_int, c_void_p, c_void_p, ctypes.py_object],
    "engine_view": [c_int, c_void_p, c_void_p],
    "view_id": [c_uint64, c_void_p],
    "view_self": [c_char_p, c_void_p],
    "view_member_count": [c_size_t, c_void_p],
    "view_member_at": [c_int, c_void_p, c_size_t, c_void_p],
    "view_free": [None, c_void_p],
    "engine_open_group": [c_int, c_void_p, c_void_p, c_size_t, c_void_p],
    "group_descriptor": [c_int, c_void_p, c_void_p],
    "group_close": [c_int, c_void_p],
    "engine_install_view": [c_int, c_void_p, c_void_p, c_size_t],
    "engine_counters": [c_int, c_void_p, c_void_p],
    "counters_count": [c_size_t, c_void_p],
    "counters_name": [c_char_p, c_void_p, c_size_t],
    "counters_value": [c_uint64, c_void_p, c_size_t],
    "counters_free": [None, c_void_p],
    "peer_name": [c_char_p, c_void_p],
    "peer_withdraw": [c_int, c_void_p, c_uint64, c_void_p],
    "peer_get_status": [c_int, c_void_p, c_void_p],
    "peer_try_claim": [c_int, c_void_p, c_size_t, c_void_p],
    "peer_commit": [c_int, c_void_p, c_void_p],
    "peer_abandon": [c_int, c_void_p],
    "peer_claim_max": [c_size_t, c_void_p],
    "peer_close": [c_int, c_void_p],
    "peer_rotate": [c_int, c_void_p],
    "peer_forget": [c_int, c_void_p],
    "peer_deliver_fragments": [c_int, c_void_p, c_int],
    "peer_open_sender": [c_int, c_void_p, c_size_t, c_void_p],
    "sender_take_report": [c_int, c_void_p, c_void_p, c_void_p, c_void_p],
    "sender_acknowledged": [c_uint64, c_void_p],
    "sender_handled": [c_uint64, c_void_p],
    "sender_close": [None, c_void_p],
    "engine_publish": [c_int, c_void_p, c_char_p, c_void_p, c_void_p],
    "publisher_send_with_ingest_events": [c_int, c_void_p, c_char_p, c_size_t, c_void_p, c_size_t, c_void_p],
    "publisher_try_claim": [c_int, c_void_p, c_size_t, c_void_p],
    "publisher_try_claim_keyed": [c_int, c_void_p, c_uint64, c_size_t, c_void_p],
    "publisher_commit": [c_int, c_void_p, c_void_p],
    "publisher_abandon": [c_int, c_void_p],
    "publisher_request_sync": [c_int, c_void_p],
    "publisher_close": [c_int, c_void_p],
    "publisher_withdraw": [c_int, c_void_p, c_uint64, c_uint64],
    "publisher_set_cause": [c_int, c_void_p, c_uint64],
    "publisher_set_input": [c_int, c_void_p, c_char_p],
    "publisher_is_committed": [c_int, c_void_p, c_uint64],
    "engine_save_snapshot": [c_int, c_void_p, c_void_p, c_void_p, c_size_t],
    "engine_save_snapshot_without_copy": [c_int, c_void_p, c_void_p, c_void_p, c_size_t, c_void_p, c_void_p],
    "engine_report_snapshots": [c_int, c_void_p, c_char_p],
    "engine_load_snapshot": [c_int, c_void_p, c_char_p, c_void_p, ctypes.py_object],
    "snapshot_move_state": [c_int, c_void_p, c_void_p],
    "publisher_open_sender": [c_int, c_void_p, c_size_t, c_void_p],
    "publisher_epoch": [c_uint64, c_void_p],
    "publisher_message_max": [c_size_t, c_void_p],
    "publisher_get_status": [c_int, c_void_p, c_void_p],
    "publisher_get_submitter_status": [c_int, c_void_p, c_void_p],
    "publisher_journal_error": [c_int, c_void_p, c_char_p, c_size_t, c_void_p],
    "publisher_subscribers": [c_int, c_void_p, c_void_p, ctypes.py_object],
    "subscriber_missed": [c_uint64, c_void_p],
    "check_topic_name": [c_int, c_char_p],
    "check_topic_pattern": [c_int, c_char_p],
    "topic_matches": [c_int, c_char_p, c_char_p],
    "symbol_key": [c_uint64, c_char_p, c_size_t],
    "engine_subscribe": [c_int, c_void_p, c_char_p, c_void_p, c_void_p],
    "subscription_cancel": [c_int, c_void_p],
    "subscription_hold_until_stored": [c_int, c_void_p],
    "subscription_report_initial_values": [c_int, c_void_p],
    "subscription_include_closed_topics": [c_int, c_void_p],
    "subscription_awaits_closed_topics": [c_int, c_void_p],
    "subscription_mark_stored": [c_int, c_void_p, c_void_p, c_size_t],
    "subscription_add_keys": [c_int, c_void_p, c_void_p, c_size_t, c_void_p],
    "subscription_remove_keys": [c_int, c_void_p, c_void_p, c_size_t],
    "subscription_get_status": [c_int, c_void_p, c_void_p],
    "subscription_positions": [c_int, c_void_p, c_void_p, ctypes.py_object],
    "engine_request_topic_list": [c_int, c_void_p, c_char_p],
    "engine_is_topic_list_complete": [c_int, c_void_p],
    "engine_topic_list": [c_int, c_void_p, c_void_p, ctypes.py_object],
    "journal_list": [c_int, c_char_p, c_void_p, ctypes.py_object],
    "journal_reader_open": [c_int, c_char_p, c_char_p, c_char_p, c_void_p],
    "journal_reader_open_log": [c_int, c_char_p, c_void_p],
    "journal_reader_close": [None, c_void_p],
    "journal_reader_next": [c_int, c_void_p, c_int64, c_void_p],
    "journal_reader_next_batch": [c_int, c_void_p, c_size_t, c_int64, c_void_p, c_void_p],
    "journal_reader_report_ingest_events": [c_int, c_void_p],
    "journal_reader_report_feed_events": [c_int, c_void_p],
    "journal_reader_seek": [c_int, c_void_p, c_uint64],
    "journal_reader_seek_time": [c_int, c_void_p, c_int64],
    "journal_reader_log": [c_int, c_void_p, c_void_p, ctypes.py_object],
    "merged_reader_open": [c_int, c_char_p, c_char_p, c_void_p, c_size_t, c_void_p],
    "merged_reader_open_logs": [c_int, c_void_p, c_size_t, c_void_p, c_size_t, c_void_p],
    "merged_reader_close": [None, c_void_p],
    "merged_reader_next": [c_int, c_void_p, c_void_p],
    "merged_reader_next_batch": [c_int, c_void_p, c_size_t, c_void_p, c_void_p],
    "merged_reader_report_ingest_events": [c_int, c_void_p],
    "merged_reader_report_feed_events": [c_int, c_void_p],
    "merged_reader_seek": [c_int, c_void_p, c_uint64],
    "merged_reader_seek_time": [c_int, c_void_p, c_int64],
    "merged_reader_logs": [c_int, c_void_p, c_void_p, ctypes.py_object],
    "log_queue_create": [c_int, c_void_p],
    "log_queue_take": [c_int, c_void_p, c_void_p, c_void_p],
    "log_queue_close": [None, c_void_p],
    "log_queue_destroy": [None, c_void_p],
}


def load(path: str, signatures: dict[str, list[Any]]) -> ctypes.CDLL:
    loaded = ctypes.CDLL(path)
    for name, (result, *arguments) in signatures.items():
        function = getattr(loaded, "bowline_" + name)
        function.restype, function.argtypes = result, arguments
    return loaded


@functools.cache
def library() -> ctypes.CDLL:
    """An installed library goes before the wheel's own, which has no DPDK, unless it is too old for this package."""
    paths = ([os.environ["BOWLINE_LIBRARY"]] if os.environ.get("BOWLINE_LIBRARY")
             else ["libbowline.so.1", *filter(os.path.exists, [_CARRIED])])
    failures = []
    for path in paths:
        try:
            return load(path, SIGNATURES)
        except (OSError, AttributeError) as error:
            failures.append(f"{path} ({error})")
    raise Error(f"cannot use {' or '.join(failures)}: install a libbowline1 as new as this package, or set "
                "BOWLINE_LIBRARY to the library's path")


def library_path() -> str:
    """The library in use: BOWLINE_LIBRARY, else the name of an installed one, else the path of the wheel's own."""
    return str(library()._name)


def version() -> str:
    """The version of the library: "0.3.0" for that release, and "0.3.0+dev" for a build between it and the next."""
    return str(library().bowline_version().decode())


def steady_time_ns() -> int:
    """Like time.monotonic_ns(). On a thread that has a world of bowline.testing, it is the simulated time."""
    return int(library().bowline_steady_time_ns())


def system_time_ns() -> int:
    """Like time.time_ns(). On a thread that has a world of bowline.testing, it is the simulated time."""
    return int(library().bowline_system_time_ns())


@functools.cache
def _handle_type(free: str) -> type[c_void_p]:
    # A __del__ that is written in C: one in Python could be interrupted, and would swallow the KeyboardInterrupt.
    bind = functools.partial(functools.partial, getattr(library(), "bowline_" + free))
    return type("Handle", (c_void_p,), {"__del__": property(bind)})


def new_handle(free: str) -> c_void_p:
    """A NULL for the library to fill in. The function bowline_`free` gets it after its last reference."""
    return _handle_type(free)()


def check(status: int) -> None:
    if status != 0:
        text = library().bowline_last_error().decode(errors="replace")
        if status == WRONG_THREAD:
            text += " (it belongs to another thread, or to a group that this one has not entered)"
        elif "built without" in text and library_path() == _CARRIED:
            text += ". This is the wheel's own library: install libbowline1, or set BOWLINE_LIBRARY"
        raise BY_STATUS.get(status, Error)(text)


def as_bytes(data: Data) -> bytes:
    return data if isinstance(data, bytes) else memoryview(data).tobytes()


def as_ns(seconds: float) -> int:
    return int(min(max(seconds, 0), 1e9) * 1e9)


def as_duration(what: str, seconds: float | None) -> int:
    """In ns. None becomes 0, which the library takes for the default."""
    if seconds is not None and not seconds > 0:
        raise ValueError(f"{what} must be more than 0 seconds, not {seconds}")
    return 0 if seconds is None else max(as_ns(seconds), 1)


def as_unsigned(what: str, value: int, bits: int = 64, least: int = 0) -> int:
    """ctypes would wrap a number that does not fit."""
    if not least <= (number := operator.index(value)) < 1 << bits:
        raise ValueError(f"{what} must be from {least} to 2**{bits} - 1, not {number}")
    return number


def in_range(what: str, value: int, least: int, most: int) -> int:
    if not least <= (number := operator.index(value)) <= most:
        raise ValueError(f"{what} must be from {least} to {most}, not {number}")
    return number


def as_number(what: str, value: int) -> int:
    """Of a topic's message."""
    return as_unsigned(what, value, 63, least=1)


def as_choice(what: str, word: str, *words: str) -> int:
    if not isinstance(word, str) or word.lower() not in words:
        raise ValueError(f"{what} must be {' or '.join(map(repr, words))}, not {word!r}")
    return words.index(word.lower())


def c_string(text: str | os.PathLike[str]) -> bytes:
    encoded = os.fsencode(text)
    if b"\0" in encoded:
        raise ValueError(f"{text!r} contains a NUL character")
    return encoded


def c_strings(texts: Iterable[str]) -> ctypes.Array[c_char_p]:
    if isinstance(texts, str):
        raise TypeError(f"give a list of names, such as [{texts!r}]")
    encoded = list(map(c_string, texts))
    return (c_char_p * len(encoded))(*encoded)
