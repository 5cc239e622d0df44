"""Makes a list of what the library hands to a callback."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Generator
from ctypes import c_void_p
from types import GeneratorType
from typing import TypeVar

from ._library import check

S = TypeVar("S", bound=ctypes.Structure)
T = TypeVar("T")


def _callback(struct: type[S], convert: Callable[[S], T], results: list[T],
              failures: list[BaseException]) -> Generator[None, int, None]:
    """ctypes swallows a KeyboardInterrupt, and only a generator is in its `try` from the first step."""
    try:
        while True:
            results.append(convert(struct.from_address((yield))))
    except GeneratorExit:
        raise
    except BaseException as failure:
        failures.append(failure)
    while True:
        yield


_resume = ctypes.CFUNCTYPE(None, ctypes.py_object, c_void_p)(GeneratorType.send)


def gather(function: Callable[..., int], handle: c_void_p | bytes, struct: type[S],
           convert: Callable[[S], T]) -> list[T]:
    """`function` takes the handle, a callback and its context, and calls back with a pointer to each `struct`."""
    results: list[T] = []
    failures: list[BaseException] = []
    callback = _callback(struct, convert, results, failures)
    try:
        next(callback)
        check(function(handle, _resume, callback))
    finally:
        callback.close()  # left to the collector, that would swallow a KeyboardInterrupt too
    if failures:
        raise failures[0]
    return results
