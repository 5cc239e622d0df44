"""Works around two places where some versions of CPython run a signal handler, which may raise.

Python 3.14 runs handlers between an __enter__ that is written in C and the body of its `with`. See Lock.

Python 3.10 runs them after a function has returned and before its caller has stored the result. The exception then
frees the result while the caller is still at the call instruction. A *watched* result notices that it is freed in this
way, and has the call undone, so that the next call returns the same items. The extension module watches lists.
"""

from __future__ import annotations

import _thread
import sys
from collections.abc import Callable, Iterator
from functools import partial
from itertools import chain, islice
from opcode import opname
from operator import attrgetter, eq
from typing import Any, TypeVar

T = TypeVar("T", bound=tuple[Any, ...])

MAY_DROP_RESULTS = sys.version_info < (3, 11)

_RLock: Any = vars(_thread)["RLock"]


class Lock(_RLock):  # type: ignore[misc]
    """A reentrant lock that an interrupted `with` never leaves locked (CPython issue 148874)."""

    def __enter__(self) -> None:
        _ = [*map(self.acquire, [True])]  # a plain call would be followed by the signal handlers


class Finalized:
    """Calls `finalizer` when its last reference goes."""

    # The finalizer is written in C. One in Python could be interrupted, and would swallow the KeyboardInterrupt.
    __del__ = property(attrgetter("finalizer"))
    finalizer: Callable[[], object] = bool


class _Watched(Finalized):
    def watch(self, depth: int, undo: Callable[[], object]) -> None:
        """`depth` counts the frames from the caller of this method up to the frame that is to store the result."""
        try:
            references = sys.getrefcount(sys._getframe(depth + 1))
        except ValueError:  # the call comes straight from C, as from atexit
            return
        frame = sys._getframe(depth + 1)
        code, place = frame.f_code, (id(frame), frame.f_lasti)  # a reference to the frame would keep its engine alive

        def undo_if_raised(_: object) -> None:
            # During the call, the callee referred to the frame. Now this function does, and a traceback if it raised.
            if sys.getrefcount(sys._getframe(1)) > references and sys._getframe(1).f_code is code:
                undo()

        if opname[code.co_code[frame.f_lasti]].startswith("CALL"):
            self.finalizer = partial(any, map(undo_if_raised, filter(all, [map(eq, _place_of_thread(), place)])))


def _place_of_thread() -> Iterator[int]:
    """Gives the id of the running frame and its instruction, as they are when they are drawn. Runs no bytecode."""
    get: Callable[..., object] = dict.get
    frames = map(get, iter(sys._current_frames, None), iter(_thread.get_ident, None))  # None as a thread ends
    return chain(map(id, islice(frames, 1)), map(attrgetter("f_lasti"), map(sys._getframe, [0])))


class _WatchedInt(_Watched, int):
    def __reduce__(self) -> tuple[Any, ...]:
        return int, (int(self),)


def watched_tuple(result: T, undo: Callable[[], object]) -> T:
    """Copies a named tuple that the caller returns to the program. Its first field, a number, is what is watched."""
    number = _WatchedInt(result[0])
    number.watch(2, undo)
    return tuple.__new__(type(result), (number, *result[1:]))
