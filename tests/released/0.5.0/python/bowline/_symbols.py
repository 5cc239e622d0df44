"""Message keys, which a program gives as numbers or as symbols."""

from __future__ import annotations

import ctypes
from array import array
from collections.abc import Iterable
from itertools import islice
from typing import Any, SupportsIndex

from ._library import as_unsigned, library

KEYS_MOST = 1 << 21  # of a topic, and of all subscriptions of a node

Key = SupportsIndex | str | bytes


def symbol_key(symbol: str | bytes) -> int:
    """The message key for a symbol, as `bowline pub --keyed` and `bowline sub --key` compute it.

    A decimal number without leading zeros is its own key. Any other symbol is hashed, a str as UTF-8.
    """
    encoded = symbol.encode(errors="surrogateescape") if isinstance(symbol, str) else symbol
    if not isinstance(encoded, bytes):
        raise TypeError(f"a symbol must be str or bytes, not {type(symbol).__name__}")
    return int(library().bowline_symbol_key(encoded, len(encoded)))


def as_key(key: Key) -> int:
    if isinstance(key, (str, bytes)):
        return symbol_key(key)
    if not hasattr(key, "__index__"):
        raise TypeError(f"a message key must be an int, or a symbol as str or bytes, not {type(key).__name__}")
    return as_unsigned("key", key.__index__())


def several_keys(keys: Iterable[Key]) -> Iterable[Key]:
    """Refuses a single symbol, whose letters would pass for keys."""
    if isinstance(keys, (str, bytes, bytearray)) or not isinstance(keys, Iterable):
        example = keys if isinstance(keys, (str, bytes, int)) else "ACME"
        raise TypeError(f"give a list of message keys or symbols, such as [{example!r}]")
    return keys


def as_keys(keys: Iterable[Key]) -> ctypes.Array[ctypes.c_uint64]:
    given: list[Any] = [*islice(several_keys(keys), KEYS_MOST + 1)]
    if len(given) > KEYS_MOST:
        raise ValueError(f"a node can subscribe to {KEYS_MOST:,} message keys at most, and more were given: give each "
                         "key only once, or subscribe without `keys` to get all messages")
    try:
        numbers = array("Q", given)
    except (TypeError, OverflowError):
        numbers = array("Q", map(as_key, given))
    return (ctypes.c_uint64 * len(numbers)).from_buffer(numbers)
