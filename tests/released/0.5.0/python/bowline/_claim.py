"""A message that is written where it leaves from."""

from __future__ import annotations

import ctypes
import operator
import weakref
from collections.abc import Callable, Iterator
from ctypes import byref, c_uint64, c_void_p
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING

from ._interrupts import Finalized
from ._library import check

if TYPE_CHECKING:
    from ._outlet import Outlet


class _BoundExit(Finalized, partial[None]):
    """Only the `with` statement refers to it, so it is finalized as that statement ends."""


class _Exit(property):
    """An __exit__ that ends the claim even if a signal handler raises before its first line."""

    def __call__(self, claim: Claim, *exception: object) -> None:  # ExitStack looks the method up in the class
        claim._end(*exception)


class Claim:
    """`with` gives a memoryview and sends its bytes at the end, unless it ends with an exception.

    Meanwhile the engine cannot poll, and the peer or topic takes nothing else. No slice of the view may outlive the
    `with`.
    """

    def __init__(self, outlet: Outlet, size: int, try_claim: Callable[..., int], commit: Callable[..., int],
                 abandon: Callable[..., int]) -> None:
        if not 0 <= operator.index(size) < 2**63:
            raise ValueError(f"a claim cannot have {size} bytes")
        self._outlet, self._size = outlet, size
        self._try_claim, self._commit, self._abandon = try_claim, commit, abandon
        self._cleanup: list[partial[object]] = []  # the steps that discard the claim, while it is open
        self.number = 0  # of the message, once it is sent

    def __enter__(self) -> memoryview:
        """Raises as Peer.send()."""
        outlet, address = self._outlet, c_void_p()
        self._handle, self._claims = outlet._node.enter_peer(outlet._handle), outlet._lane().claims
        check(self._try_claim(self._handle, self._size, byref(address)))
        memory = (ctypes.c_ubyte * self._size).from_address(address.value or 0)
        self._memory = weakref.ref(memory)
        self._view = memoryview(memory).cast("B")
        self._cleanup += [partial(self._claims.discard, outlet._handle), partial(self._abandon, self._handle),
                          partial(self._view.release)]
        self._claims.add(outlet._handle)
        return self._view

    def _bind_exit(self) -> _BoundExit:
        bound = _BoundExit(self._end)
        if not self._cleanup:
            steps: Iterator[partial[object]] = chain(self._cleanup, [partial(self._cleanup.clear)])
            bound.finalizer = partial(list, map(partial.__call__, steps))
        return bound

    def _end(self, failure: object, *_: object) -> None:
        handle, number = self._handle, c_uint64()
        self._claims.discard(self._outlet._handle)
        del self._handle
        try:
            self._view.release()
            if failure is None and self._memory() is not None:
                raise BufferError("a part of the claim is still referred to, so it was not sent: `del` that first")
            if failure is None:
                check(self._commit(handle, byref(number)))
        finally:
            self._abandon(handle)
            self._cleanup.clear()
        self.number = number.value

    if TYPE_CHECKING:
        __exit__ = _end
    else:
        __exit__ = _Exit(_bind_exit)
