"""A configuration as a value, and what a reload has changed."""

from __future__ import annotations

import copy
import ctypes
import operator
import os
from collections.abc import Mapping
from ctypes import byref, c_char_p, c_int, c_size_t, c_void_p
from typing import NamedTuple

from ._keys import Value, new_config, set_keys
from ._library import c_string, check, library, new_handle


class Change(NamedTuple):
    """Such as "mtu: 1500 -> 9000". One that `needs_restart` was not applied."""

    what: str
    needs_restart: bool


def _in_lower_case(keys: Mapping[str, Value]) -> dict[str, Value]:
    return {key.lower(): value for key, value in keys.items()}


class Config:
    """A TOML file and the keys that win over it. Each use reads the file again."""

    def __init__(self, file: str | os.PathLike[str] | None = None, /, *, peers: Mapping[str, str] | None = None,
                 public_keys: Mapping[str, str | None] | None = None, **keys: Value) -> None:
        """Takes what Engine() takes."""
        self._file = file
        self._text: tuple[str, str] | None = None
        self._peers, self._public_keys, self._keys = peers, public_keys, _in_lower_case(keys)
        self._folder: str | None = None

    @classmethod
    def parse(cls, text: str, source: str = "<text>") -> Config:
        """From TOML text, which errors call `source`."""
        config = cls()
        config._text = text, source
        config._make()
        return config

    def __getitem__(self, key: str) -> str:
        """The value as a file would spell it, such as "100ms". Not for peers."""
        get, config, length = library().bowline_config_get, self._make(), c_size_t()
        get(config, c_string(key), None, 0, byref(length))
        text = ctypes.create_string_buffer(length.value + 1)
        check(get(config, c_string(key), text, len(text), None))
        return os.fsdecode(text.value)

    def __setitem__(self, key: str, value: Value) -> None:
        set_keys(new_config(), None, None, {key: value})
        self._keys = {**self._keys, key.lower(): value}

    def validate(self) -> None:
        """Raises the ConfigurationError that a start would."""
        check(library().bowline_config_validate(self._make()))

    def _with(self, source: Config | str | os.PathLike[str] | None, peers: Mapping[str, str] | None,
              public_keys: Mapping[str, str | None] | None, keys: Mapping[str, Value]) -> Config:
        """A copy in which what is given replaces what there was."""
        config = copy.copy(source if isinstance(source, Config) else self)
        if source is not None and not isinstance(source, Config):
            config._file, config._text, config._folder = source, None, None
        config._peers = config._peers if peers is None else copy.copy(peers)
        config._public_keys = config._public_keys if public_keys is None else copy.copy(public_keys)
        config._keys = {**config._keys, **{key: value for key, value in _in_lower_case(keys).items()
                                           if value is not None or key not in config._keys}}
        return config

    def _make(self) -> c_void_p:
        if self._text is not None:
            config = new_handle("config_destroy")
            check(library().bowline_config_parse(*map(c_string, self._text), byref(config)))
        elif self._file is None or os.path.isabs(self._file):
            config = new_config(self._file)
        else:  # a reload must find the file after a chdir()
            self._folder = self._folder or os.getcwd()
            config = new_config(self._file if self._folder == os.getcwd() else os.path.join(self._folder, self._file))
        set_keys(config, self._peers, self._public_keys, self._keys)
        return config


# No bytecode runs in it, so no signal handler can raise there, which ctypes would swallow.
_note_change = ctypes.CFUNCTYPE(None, ctypes.py_object, c_char_p, c_int)(operator.setitem)


def apply_config(engine: c_void_p, config: c_void_p) -> list[Change]:
    changes: dict[bytes, int] = {}
    check(library().bowline_engine_reload(engine, config, _note_change, changes))
    return [Change(what.decode(errors="replace"), bool(needs_restart)) for what, needs_restart in changes.items()]
