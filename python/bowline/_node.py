"""The library's engine and its groups, and the ways in which they end without stop()."""

from __future__ import annotations

import atexit
import gc
import itertools
import os
import sys
import threading
import time
import weakref
from collections.abc import Iterable
from contextlib import suppress
from ctypes import byref, c_void_p
from functools import partial
from typing import TYPE_CHECKING

from ._deadline import TICK, Deadline
from ._errors import CLOSED_ADVICE, Closed, Error
from ._keys import has_value
from ._lane import Lane
from ._library import as_ns, c_string, c_strings, check, new_handle, system_time_ns
from ._log import LogForwarder
from ._positions import Reading, TopicPosition, first_unread
from ._watermarks import PublisherStatus, SubmitterStatus, read_journal_error, read_status, read_submitter_status

if TYPE_CHECKING:
    import logging

LINGER = 1.0  # seconds
_GROUP_PATIENCE = 10.0  # seconds for which a stop waits until a group's thread comes back for more


class _PeerHandle(c_void_p):
    engine: c_void_p | None


class Node(Lane):
    """The owner's lane."""

    def __init__(self) -> None:
        self.groups: dict[int, GroupLane] = {}  # by peer
        super().__init__("engine", {}, self.groups)
        self.owner = threading.get_ident()
        self.call_ids = itertools.count(system_time_ns())  # so that a late reply to an earlier engine matches nothing
        # The library frees the engine with the last reference to `handle` or to any of these. So a signal handler that
        # stops the engine cannot free what an interrupted call is about to use.
        self._peers: dict[int, _PeerHandle] = {}
        self.readings: set[Reading] = set()  # of the subscriptions
        self.heeds_stop = False  # the program has asked whether it is to stop
        self._publishers: dict[int, weakref.ref[object]] = {}
        self.last_words: dict[int, tuple[PublisherStatus, str, SubmitterStatus]] = {}  # of each publisher, at the stop
        self._unread: list[TopicPosition] = []  # where each log stood for the program, if it has ended without stop()
        self.user: weakref.ref[object] | None = None
        self.log: LogForwarder | None = None

    def start(self, config: c_void_p, user: object, logger: logging.Logger | None) -> None:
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
        if logger is not None:
            self.logger, self.log = logger, LogForwarder(logger)
            self.log.attach(config)
            self.log.start()
        self._start_engine(config)

    def _start_engine(self, config: c_void_p) -> None:
        if has_value(config, "on_undelivered", b"hold"):
            self.inbox.probe_hold = self.probe_hold
        engine = self.handle = new_handle("engine_destroy")
        check(self.library.bowline_engine_start(config, byref(engine)))

    def conflates(self) -> bool:
        return any(reading.conflation for reading in [*self.readings])

    def conflate_unread(self) -> None:
        for reading in [*self.readings]:
            if reading.conflation:
                reading.conflation.run_if_due(self, self.queue_of(reading), reading.pattern)

    def queue_of(self, reading: Reading) -> int:
        """That of its own loop, or else 0."""
        return reading.loop_queue if self.native.has_queue(reading.loop_queue) else 0

    def stop_requested(self) -> bool:
        self.heeds_stop = True
        return bool(self.library.bowline_engine_stop_requested(self.enter()))

    def begin_loop(self) -> None:
        with suppress(Closed):
            self.stop_requested()

    def is_asked_to_stop(self) -> bool:
        return self.heeds_stop and self.stop_requested()

    def enter_peer(self, peer: int) -> c_void_p:
        handle = self._peers.get(peer)
        if handle is None or self.handle is None:
            raise Closed(self.has_ended_text + CLOSED_ADVICE)
        lane = self.groups.get(peer, self)
        if threading.get_ident() != lane.owner or peer in lane.claims:
            lane.check_may_turn()
        return handle

    def find_peer(self, name: str) -> int:
        handle = c_void_p()
        check(self.library.bowline_engine_peer(self.enter(), c_string(name), byref(handle)))
        return handle.value or 0

    def name_of(self, peer: int) -> str:
        """Also prepares for enter_peer()."""
        engine = self.handle  # which keeps the name alive
        if engine is None and peer not in self.names:
            raise Closed(self.has_ended_text + CLOSED_ADVICE)
        if peer not in self._peers and engine is not None:
            handle = _PeerHandle(peer)
            handle.engine = engine
            self._peers[peer] = handle
        return super().name_of(peer)

    def add_publisher(self, publisher: int, topic: str, user: object) -> None:
        """From here on enter_peer() and name_of() take it like a peer."""
        self.names[publisher] = topic
        self.name_of(publisher)
        self._publishers[publisher] = weakref.ref(user)

    def forget_unused_publishers(self) -> None:
        for publisher in [handle for handle, user in self._publishers.items() if user() is None]:
            del self._publishers[publisher], self.names[publisher]
            self._peers.pop(publisher, None)

    def stop(self, hands_out: bool, linger: float, is_finished: bool = False) -> None:
        """Unless it `hands_out`, what is unread is not handed out any more. May be interrupted, and called again."""
        engine = self.handle  # which keeps the handles below alive
        if engine:
            self.check_may_turn()
            if not self.native.has_stopped:
                self._close_groups()
                self.end_driver()
                if not hands_out:
                    self._settle(is_finished)
                    self._unread = first_unread(self) if self.readings else []
            self.native.stop(hands_out, as_ns(linger))
            for peer in self.unread_peers():  # their names go with the engine
                self.name_of(peer)
            for reading in [*self.readings]:
                reading.outlive(self._unread)
            for publisher in self._publishers:
                it = c_void_p(publisher)
                self.last_words[publisher] = read_status(it), read_journal_error(it), read_submitter_status(it)
        self.handle = self.user = None
        self._peers.clear()
        self.inbox.calls.fail(self.has_ended_text)
        if self.log is not None and self in _running:
            self.log.finish()
        _running.discard(self)

    def _close_groups(self) -> None:
        groups, deadline = {*self.groups.copy().values()}, Deadline(_GROUP_PATIENCE)
        for group in groups:
            group.native.is_asked_to_close = True
            if group.adopt():
                group.end(False)
        while not all(group.has_closed for group in groups):
            if not deadline.left():
                raise Error("a group is open, and its thread does not poll it: close it there before the engine stops")
            time.sleep(TICK)

    def _settle(self, is_finished: bool) -> None:
        """A program may have left its loop over the last list at any item. Unconfirmed, the list is uncertain."""
        native = self.native
        if not native.is_listing:
            native.put_back()
        is_done = not native.is_listing or (native.is_empty and (is_finished or native.list_length <= 1))
        if is_done:
            with suppress(Error):  # the stop says what is wrong, if a signal handler has not made it already
                native.confirm()
        self.warn_of_lists(is_finished)
        self.warn_of_unread(is_done)

    def end(self, is_finished: bool = False, linger: float = LINGER) -> None:
        """Sends what was accepted, which otherwise leaves only with a poll. Senders learn what is unread.

        `is_finished`: the program is known to be done with the last list.
        """
        self.stop(False, linger, is_finished)

    def end_if_ours(self) -> None:
        if self in _running and threading.get_ident() == self.owner:
            self.end()


class GroupLane(Lane):
    """Belongs to the first thread that uses it."""

    has_ended_text = "the group is closed"
    other_thread_text = "this group and its peers belong to another thread: the first that has used them"
    longest_sleep = 0.05  # nothing wakes it when the engine is about to stop

    def __init__(self, node: Node, names: Iterable[str]) -> None:
        super().__init__("group", node.names, {})
        encoded, handle = c_strings(names), c_void_p()
        self.members = [node.find_peer(os.fsdecode(name or b"")) for name in encoded]
        if any(call.peer in self.members for call in node.inbox.calls.open.values()):
            raise Error("a request to a peer of this group is open: wait for its end first")
        node.turn()  # opening a group confirms, so this puts back what is unread
        node.native.put_back()
        self.logger = node.logger
        if node.inbox.probe_hold:
            self.inbox.probe_hold, self.inbox.holds = self.probe_hold, node.inbox.holds
        self.has_closed = False  # not a threading.Event, whose lock an interrupted wait can leave locked
        self._node = node
        self._first: dict[None, int] = {}
        check(self.library.bowline_engine_open_group(node.enter(), encoded, len(encoded), byref(handle)))
        self.handle = handle
        node.groups.update(dict.fromkeys(self.members, self))

    def adopt(self) -> bool:
        """Whether the group is this thread's, which it becomes if it is nobody's."""
        thread = threading.get_ident()
        if not self.owner and self._first.setdefault(None, thread) == thread:
            self.owner = thread
            _watch_this_thread()
            self.sleep(0)  # tells the library
        return self.owner == thread

    def check_may_turn(self) -> None:
        self.adopt()
        super().check_may_turn()

    def turn(self, catches_up: bool = False) -> bool:
        if self.driver is None:
            self.heed_stop()
        return super().turn(catches_up)

    def heed_stop(self) -> None:
        if self.native.is_asked_to_close and not self.claims:
            self.end(False)

    def close(self) -> None:
        """Puts back what it can. The rest stays in the inbox."""
        if (handle := self.handle) is not None:
            self.check_may_turn()
            self.end_driver()
            self.native.put_back()
            for peer in self.unread_peers():
                self._node.name_of(peer)
            # In one bytecode. A call that a signal handler has interrupted then passes NULL, which is refused.
            steps = [partial(self.library.bowline_group_close, handle), partial(setattr, handle, "value", None)]
            _ = [*map(partial.__call__, steps)]
            self.handle = None
        for peer in self.members:
            if self._node.groups.get(peer) is self:
                del self._node.groups[peer]
        self.inbox.calls.fail(self.has_ended_text)
        self.has_closed = True

    def end(self, is_finished: bool) -> None:
        if self.handle is not None:
            self.check_may_turn()
            self.warn_of_lists(is_finished, with_last=True)
        self.close()
        self.warn_of_unread(True)
        self.native.forget()


_running: set[Node] = set()
_of_thread = threading.local()


def _end_ours() -> None:
    for node in list(_running):
        for group in {*node.groups.copy().values()}:
            if group.owner == threading.get_ident():
                group.end(False)
        node.end_if_ours()


@atexit.register
def _end_all() -> None:
    """An engine of a thread that is still running cannot be stopped, and raises."""
    for node in list(_running):
        node.end()


def _disown() -> None:
    """In a forked child. The library refuses its calls, and the parent's messages are not for it."""
    for node in _running:
        for lane in (node, *node.groups.values()):
            lane.native.forget()
            lane.driver = None  # its loop shares the parent's epoll, so it must not be touched
        node.groups.clear()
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
