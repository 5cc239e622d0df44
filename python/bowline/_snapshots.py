"""A program's state, which the replicas of a topic keep for it."""

from __future__ import annotations

import ctypes
import itertools
import threading
from ctypes import byref, c_size_t, c_void_p
from typing import NamedTuple

from . import _waiting
from ._deadline import Deadline
from ._gather import gather
from ._library import Data, as_bytes, as_unsigned, c_string, check, library
from ._node import Node
from ._positions import PositionStruct, TopicPosition

_LENT_FROM = 1 << 20  # a shorter state is copied faster than another thread could give it back
_lent: dict[int, bytes] = {}
_loans = itertools.count(1)
# No bytecode runs in it, so no signal handler can raise there.
_take_back = ctypes.CFUNCTYPE(None, c_void_p)(_lent.pop)


class Snapshot(NamedTuple):
    position: TopicPosition  # subscribe with this in `positions`. Its `next` is 1 if there is no snapshot
    state: bytes  # as it was saved; empty if there is no snapshot


class SnapshotStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("position", PositionStruct), ("state", c_void_p), ("length", c_size_t)]

    def snapshot(self) -> Snapshot:
        at = self.position
        return Snapshot(TopicPosition(at.publisher.decode(), at.topic.decode(), at.epoch, at.next), self._take_state())

    def _take_state(self) -> bytes:
        if self.length < 2:  # Python shares such objects
            return ctypes.string_at(self.state, self.length) if self.length else b""
        state = bytes(self.length)  # nobody has seen it yet, and its pages take no memory until they are written
        check(library().bowline_snapshot_move_state(byref(self), state))
        return state


def save(node: Node, position: TopicPosition, state: Data) -> None:
    _, topic, epoch, following = position
    at = PositionStruct(None, c_string(topic), as_unsigned("epoch", epoch), as_unsigned("next", following))
    # The engine of a daemon thread may outlive the interpreter, and with it the state.
    if isinstance(state, bytes) and len(state) >= _LENT_FROM and not threading.current_thread().daemon:
        engine, loan = node.enter(), next(_loans)
        _lent[loan], node.native.has_lent_memory = state, True
        check(node.library.bowline_engine_save_snapshot_without_copy(
            engine, byref(at), state, len(state), _take_back, loan))
        return
    view = memoryview(state)
    # The other replicas wait for the library's copy, but not for one that Python makes.
    is_shared = not view.readonly and view.c_contiguous and view.nbytes > 0
    content = byref(ctypes.c_char.from_buffer(view)) if is_shared else as_bytes(state)
    check(node.library.bowline_engine_save_snapshot(node.enter(), byref(at), content, view.nbytes))


def report(node: Node, topic: str) -> None:
    check(node.library.bowline_engine_report_snapshots(node.enter(), c_string(topic)))


class Loading:
    """One search for a topic's newest snapshot."""

    def __init__(self, node: Node, topic: str) -> None:
        self._node, self._topic = node, topic
        self._found: list[Snapshot] = []

    def wait(self, timeout: float | None) -> Snapshot:
        _waiting.until(self._node, self._has_found, Deadline(timeout))
        return self._outcome()

    async def wait_async(self, timeout: float | None) -> Snapshot:
        await _waiting.until_async(self._node, self._has_found, Deadline(timeout))
        return self._outcome()

    def _has_found(self) -> bool:
        def load(engine: c_void_p, callback: object, context: object) -> int:
            return int(self._node.library.bowline_engine_load_snapshot(
                engine, c_string(self._topic), callback, context))

        self._found = gather(load, self._node.enter(), SnapshotStruct, SnapshotStruct.snapshot)
        return bool(self._found)

    def _outcome(self) -> Snapshot:
        if not self._found:
            raise TimeoutError(f"the replica of {self._topic!r} has not caught up and loaded a snapshot in time")
        return self._found[0]
