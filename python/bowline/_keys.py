"""Turns Python values into a configuration."""

from __future__ import annotations

import numbers
import os
from collections.abc import Collection, Mapping
from ctypes import byref, c_void_p, create_string_buffer
from datetime import timedelta

from ._library import c_string, check, library, new_handle

Value = str | int | float | bool | timedelta | Collection[str | int] | os.PathLike[str] | None

_TOO_LARGE = 4
_TABLES = "peer", "public_key", "permission", "ingest"  # each use of these keys adds an entry


def new_config(file: str | os.PathLike[str] | None = None) -> c_void_p:
    config = new_handle("config_destroy")
    check(library().bowline_config_create(byref(config)) if file is None
          else library().bowline_config_load(c_string(file), byref(config)))
    return config


def _require_known(key: str) -> None:
    """A misspelt key is an error whatever its value."""
    lib, config = library(), new_config()
    if key not in _TABLES and lib.bowline_config_get(config, c_string(key), None, 0, None) != _TOO_LARGE:
        check(lib.bowline_config_set(config, c_string(key), b""))


def has_value(config: c_void_p, key: str, value: bytes) -> bool:
    text = create_string_buffer(len(value) + 1)
    return library().bowline_config_get(config, c_string(key), text, len(text), None) == 0 and text.value == value


def _is_switch(key: str) -> bool:
    """Asks the library, which may know more keys than this package. A key for text takes any word."""
    lib, config = library(), new_config()
    return [lib.bowline_config_set(config, c_string(key), word) == 0 for word in (b"on", b"word")] == [True, False]


def _text_of(what: str, value: object) -> str:
    """Takes what has a text of its own, such as a number or an IP address, and nothing that only has a repr()."""
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    if isinstance(value, (bool, bytes, bytearray)) or not (
            isinstance(value, numbers.Number) or type(value).__str__ is not object.__str__):
        raise TypeError(f"{what} cannot be {type(value).__name__}: give text, or None to leave a key unset")
    return str(value)


def _value_of(key: str, value: object) -> str:
    if key in ("journal", "key", "key_log") or key.endswith("_file"):
        if not isinstance(value, (str, os.PathLike)):
            raise TypeError(f"key {key!r} cannot be {type(value).__name__}: give a path, or None to leave it unset")
    elif isinstance(value, timedelta):
        return f"{value // timedelta(microseconds=1)}us"
    elif key == "cpus" and isinstance(value, (set, frozenset)):  # as from os.sched_getaffinity()
        return _value_of(key, sorted(value))
    elif isinstance(value, (list, tuple, range)):
        return ",".join(_text_of(f"an element of key {key!r}", element) for element in value)
    elif isinstance(value, bool) and _is_switch(key):
        return "on" if value else "off"
    return _text_of(f"key {key!r}", value)


def set_keys(config: c_void_p, peers: Mapping[str, str] | None, public_keys: Mapping[str, str | None] | None,
             keys: Mapping[str, Value]) -> None:
    if peers is not None and not isinstance(peers, Mapping):
        raise TypeError('peers must map names to addresses, such as {"b": "10.0.0.2"}')
    if public_keys is not None and not isinstance(public_keys, Mapping):
        raise TypeError("public_keys must map names to public keys")

    def assign(key: str, text: str) -> None:
        check(library().bowline_config_set(config, c_string(key), c_string(text)))

    for key, value in keys.items():
        key = key.lower() if isinstance(key, str) else key
        _require_known(key)
        if key in ("permission", "ingest") and isinstance(value, (list, tuple)):
            for entry in value:
                assign(key, _text_of("a rule in permission" if key == "permission" else "an entry in ingest", entry))
        elif value is not None:
            assign(key, _value_of(key, value))
    for name, address in (peers or {}).items():
        assign("peer", _text_of("a name in peers", name) + "=" + _text_of(f"the address of peer {name!r}", address))
    for name, digits in (public_keys or {}).items():
        if digits is not None:
            assign("public_key",
                   _text_of("a name in public_keys", name) + "=" + _text_of(f"the public key of {name!r}", digits))
