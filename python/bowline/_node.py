"""The library's engine, and the ways in which it ends without stop()."""

from __future__ import annotations

import atexit
import gc
import os
import sys
import threading
import weakref
from ctypes import byref, c_void_p
from functools import partial
from operator import length_hint
from typing import Any

from ._errors import Closed, Error
from ._inbox import Cursor, Inbox, Parcel
from ._library import check, library, new_handle

_LINGER_NS = 1_000_000_000
_STOPPED = "the engine has stopped"
_OTHER_THREAD = "this engine belongs to another thread: use it on the one that started it"


class _PeerHandle(c_void_p):
    engine: c_void_p | None


class Node:
    """Holds no Engine, Peer or Message, so that it outlives them and can end the engine afterwards."""

    def __init__(self) -> None:
        self.library = library()
        self.inbox = Inbox()
        self.owner = threading.get_ident()
        # The library frees the engine with the last reference to any of these handles. So a signal handler that stops
        # the engine cannot free what an interrupted call is about to use.
        self.engine: c_void_p | None = None
        self._peers: dict[int, _PeerHandle] = {}
        self.user: weakref.ref[object] | None = None
        self._names: dict[int, str] = {}
        self._stops: list[Any] = []  # what the steps of stop() have returned: a 0 once the library has stopped

    def start(self, config: c_void_p, user: object) -> None:
        """The engine ends with the last reference to `user`, with this thread or with the process."""
        if _running:
            gc.collect()  # an engine that is garbage in a cycle may still hold the address, or DPDK
        for node in list(_running):
            if node.user is None or node.user() is None:  # let go of on another thread, or while a handler raised
                node.end_if_ours()
        _watch_this_thread()
        _watch_this_worker()
        self.user = weakref.ref(user, lambda _: self.end_if_ours())
        _running.add(self)
        engine = self.engine = new_handle("engine_destroy")
        check(self.library.bowline_engine_start(config, byref(engine)))

    def enter(self) -> c_void_p:
        engine = self.engine
        if engine is None:
            raise Closed(_STOPPED)
        if threading.get_ident() != self.owner:
            raise Error(_OTHER_THREAD)
        return engine

    def enter_peer(self, peer: int) -> c_void_p:
        handle = self._peers.get(peer)
        if handle is None or self.engine is None:
            raise Closed(_STOPPED)
        if threading.get_ident() != self.owner:
            raise Error(_OTHER_THREAD)
        return handle

    def come_back(self) -> tuple[Cursor, Parcel] | None:
        """Returns what the program has yet to read. Only if that is nothing may the library confirm or collect."""
        inbox = self.inbox
        read = [*inbox.parcels]  # first: a signal handler's poll may add another
        if inbox.in_batch or any(map(length_hint, read)):
            self.check_thread()
            if found := inbox.oldest():
                return found
        for cursor in read:
            inbox.parcels.pop(cursor, None)
        return None

    def name_of(self, peer: int) -> str:
        """Also prepares for enter_peer()."""
        engine = self.engine
        if peer not in self._names:
            handle = _PeerHandle(peer)
            handle.engine = engine
            self._peers[peer] = handle
            self._names[peer] = self.library.bowline_peer_name(handle).decode()
        return self._names[peer]

    def stop(self, handler: c_void_p | None, linger_ns: int, is_finished: bool = False) -> None:
        """Without a handler, what is unread is not handed out any more. May be interrupted, and called again."""
        if engine := self.engine:
            self.check_thread()
            if 0 not in self._stops:
                if handler is None:
                    self._settle(engine, is_finished)
                prepare = (partial(self.inbox.parcels.clear) if handler is None
                           else partial(setattr, self.inbox.in_batch, "value", 1))
                stop = partial(self.library.bowline_engine_stop, engine, handler, linger_ns)
                self._stops += map(partial.__call__, (prepare, stop))  # in one bytecode
                check(self._stops[-1])
            for peer, _, _ in self.inbox.unread_items():  # their names go with the engine
                self.name_of(peer)
        self.engine = self.user = None
        self._peers.clear()
        _running.discard(self)

    def _settle(self, engine: c_void_p, is_finished: bool) -> None:
        """A program may have left its loop over the last list at any item. Unconfirmed, the list is uncertain."""
        if not self.inbox.oldest() and (is_finished or self.inbox.count() <= 1):
            self.library.bowline_engine_confirm(engine)

    def end(self, is_finished: bool = False) -> None:
        """Sends what was accepted, which otherwise leaves only with a poll. Senders learn what is unread.

        `is_finished`: the program is known to be done with the last list.
        """
        self.stop(None, _LINGER_NS, is_finished)

    def end_if_ours(self) -> None:
        if self in _running and threading.get_ident() == self.owner:
            self.end()

    def check_thread(self) -> None:
        if self.engine is not None and threading.get_ident() != self.owner:
            raise Error(_OTHER_THREAD)


_running: set[Node] = set()
_of_thread = threading.local()


def _end_ours() -> None:
    for node in list(_running):
        node.end_if_ours()


@atexit.register
def _end_all() -> None:
    """An engine of a thread that is still running cannot be stopped, and raises."""
    for node in list(_running):
        node.end()


def _disown() -> None:
    """In a forked child. The library refuses its calls, and the parent's messages are not for it."""
    for node in _running:
        node.inbox.in_batch.value = 0
        node.inbox.parcels.clear()
    _running.clear()


os.register_at_fork(after_in_child=_disown)


class _Watch:
    """Python drops a thread's local values on that thread, as it ends."""

    def __init__(self) -> None:
        self._thread = threading.get_ident()

    def __del__(self) -> None:
        if threading.get_ident() == self._thread and not sys.is_finalizing():
            _end_ours()


def _watch_this_thread() -> None:
    # A thread that Python did not start loses its local values each time that it returns to C, and goes on.
    thread = threading.current_thread()
    if not (thread is threading.main_thread() or isinstance(thread, threading._DummyThread)
            or hasattr(_of_thread, "watch")):
        _of_thread.watch = _Watch()


_watched_processes: set[int] = set()


def _watch_this_worker() -> None:
    """A worker of multiprocessing ends with os._exit(), and runs the finalizers of that package in place of atexit."""
    if "multiprocessing.util" in sys.modules and os.getpid() not in _watched_processes:
        util = sys.modules["multiprocessing.util"]

        def watch(_: object = None) -> None:
            util.Finalize(None, _end_ours, exitpriority=0)

        watch()
        # A worker drops all finalizers before its target runs, also those from importing the main module.
        util.register_after_fork(_end_ours, watch)
        _watched_processes.add(os.getpid())
