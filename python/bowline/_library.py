"""Loads libbowline and declares the parts of bowline.h and batch.h that the package uses."""

import ctypes
import functools
import os
import struct
from ctypes import c_char_p, c_int, c_int64, c_size_t, c_uint64, c_void_p
from typing import Any

from ._errors import BY_STATUS, Error

BATCH_ITEM = struct.Struct("PQQIiII")
PEER_STATUS = struct.Struct("N9QqQ8x")

# ctypes.string_at() ends at 2 GiB. Takes a c_void_p and a c_size_t.
bytes_at = ctypes.PYFUNCTYPE(ctypes.py_object)(("PyBytes_FromStringAndSize", ctypes.pythonapi))


class BatchContent(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("items", c_void_p), ("count", c_size_t), ("payloads", c_void_p), ("length", c_size_t)]


# The result, then the arguments.
SIGNATURES: dict[str, list[Any]] = {
    "last_error": [c_char_p],
    "config_create": [c_int, c_void_p],
    "config_load": [c_int, c_char_p, c_void_p],
    "config_set": [c_int, c_void_p, c_char_p, c_char_p],
    "config_get": [c_int, c_void_p, c_char_p, c_char_p, c_size_t, c_void_p],
    "config_destroy": [None, c_void_p],
    "engine_start": [c_int, c_void_p, c_void_p],
    "engine_collect": [c_int, c_void_p, c_void_p, c_size_t, c_void_p],
    "engine_confirm": [c_int, c_void_p],
    "engine_wait": [c_int, c_void_p, c_int64, c_void_p],
    "engine_descriptor": [c_int, c_void_p, c_void_p],
    "engine_stop": [c_int, c_void_p, c_void_p, c_int64],
    "engine_stop_requested": [c_int, c_void_p],
    "engine_destroy": [c_int, c_void_p],
    "engine_peer": [c_int, c_void_p, c_char_p, c_void_p],
    "engine_install_view": [c_int, c_void_p, c_void_p, c_size_t],
    "engine_counters": [c_int, c_void_p, c_void_p],
    "counters_count": [c_size_t, c_void_p],
    "counters_name": [c_char_p, c_void_p, c_size_t],
    "counters_value": [c_uint64, c_void_p, c_size_t],
    "counters_free": [None, c_void_p],
    "peer_name": [c_char_p, c_void_p],
    "peer_send": [c_int, c_void_p, c_char_p, c_size_t, c_void_p],
    "peer_send_batch": [c_int, c_void_p, c_char_p, c_void_p, c_size_t, c_void_p, c_void_p],
    "peer_withdraw": [c_int, c_void_p, c_uint64, c_void_p],
    "peer_get_status": [c_int, c_void_p, c_void_p],
    "batch_create": [c_int, c_void_p],
    "batch_destroy": [None, c_void_p],
    "batch_handler": [c_void_p, c_void_p],
    "batch_take": [c_int, c_void_p, c_void_p],
}
# Each poll calls these, and passes nothing but objects of ctypes. Checking them would take as long as the call.
UNCHECKED = {"engine_collect", "engine_confirm", "batch_take"}


@functools.cache
def library() -> ctypes.CDLL:
    path = os.environ.get("BOWLINE_LIBRARY", "libbowline.so.1")
    try:
        loaded = ctypes.CDLL(path)
        for name, (result, *arguments) in SIGNATURES.items():
            function = getattr(loaded, "bowline_" + name)
            function.restype = result
            if name not in UNCHECKED:
                function.argtypes = arguments
    except (OSError, AttributeError) as error:
        raise Error(f"cannot use {path} ({error}): install a libbowline1 as new as this package, or set "
                    "BOWLINE_LIBRARY to the library's path") from None
    return loaded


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
        raise BY_STATUS.get(status, Error)(library().bowline_last_error().decode(errors="replace"))


def c_string(text: str | os.PathLike[str]) -> bytes:
    encoded = os.fsencode(text)
    if b"\0" in encoded:
        raise ValueError(f"{text!r} contains a NUL character")
    return encoded
