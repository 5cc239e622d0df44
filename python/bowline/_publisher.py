"""A topic of this node, and the ways to send into it."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager, nullcontext
from ctypes import byref, c_char_p, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from functools import partial
from typing import NamedTuple

from . import _waiting
from ._claim import Claim
from ._deadline import Deadline
from ._errors import BackPressured, Error, JournalFailed
from ._gather import gather
from ._grown import Grown
from ._items import Event, EventKind
from ._journal_items import IngestEvent, JournalFeedEvent, JournalIngestGap, JournalIngestRestarted
from ._library import Data, as_bytes, as_choice, as_duration, as_unsigned, c_string, c_strings, check, in_range
from ._members import read_view
from ._outlet import Outlet, Shared
from ._peer import Peer
from ._sender import Sender
from ._symbols import KEYS_MOST, Key, as_key
from ._watermarks import PublisherStatus, SubmitterStatus, read_journal_error, read_status, read_submitter_status


class _SubscriberFields(NamedTuple):
    peer: Peer
    handled: int  # it has had every message up to this one, or a gap; told within 0.1 s
    up: bool  # one that is down is listed only while it holds
    holds: bool  # nothing is dropped from the log before it has had it
    shares_log: bool  # it reads the log in this process's memory


class SubscriberStatus(Grown, _SubscriberFields):
    """A subscriber as its publisher sees it."""

    missed = 0  # messages in gaps, since it began to read the topic


class PublishOptions(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("history_bytes", c_size_t), ("hold_for", ctypes.POINTER(c_char_p)),
                ("hold_for_count", c_size_t), ("hold_limit_ns", c_int64), ("hold_for_all", c_uint32),
                ("keys_max", c_uint32), ("keyed_message_max", c_uint32), ("subscribers_max", c_uint32),
                ("deliver", c_uint32), ("reserved", c_uint32), ("timestamps", c_uint32), ("restore_latest", c_uint32),
                ("submit", c_uint32), ("reserved_2", c_uint32), ("expire_after_ns", c_int64), ("service", c_char_p)]


class _Subscriber(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("peer", c_void_p), ("handled", c_uint64), ("up", c_uint32), ("holds", c_uint32),
                ("shares_log", c_uint32)]


class _Event(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("peer", c_void_p), ("first", c_uint64), ("last", c_uint64), ("kind", c_uint32),
                ("certainty", c_uint32), ("down", c_uint32), ("reserved", c_uint32)]


_EVENT_TYPES = (Event, JournalIngestGap, JournalIngestRestarted, JournalFeedEvent)


def _struct_of(event: Event | IngestEvent) -> _Event:
    if not isinstance(event, _EVENT_TYPES):
        raise TypeError(f"events must come from a poll or a journal's reader, and cannot be {type(event).__name__}")
    kind = (EventKind.INGEST_GAP if isinstance(event, JournalIngestGap) else
            EventKind.INGEST_RESTARTED if isinstance(event, JournalIngestRestarted) else event.kind)
    return _Event(kind=kind.value, first=as_unsigned("first", event.first), last=as_unsigned("last", event.last))


def publish_options(history_bytes: int | None, hold_for: Iterable[str], hold_for_all: bool, hold_limit: float | None,
                    keys_max: int | None, keyed_message_max: int | None, subscribers_max: int | None,
                    deliver: str, timestamps: bool, restore_latest: bool, submit: bool,
                    expire_after: float | None, service: str | None) -> PublishOptions:
    def limit(what: str, value: int | None, least: int, most: int) -> int:
        return 0 if value is None else in_range(what, value, least, most)  # the library takes 0 for the default

    names = c_strings(hold_for)
    return PublishOptions(
        ctypes.sizeof(PublishOptions), limit("history_bytes", history_bytes, 64 << 10, 1 << 30), names, len(names),
        as_duration("hold_limit", hold_limit), bool(hold_for_all),
        limit("keys_max", keys_max, 1, KEYS_MOST), limit("keyed_message_max", keyed_message_max, 1, 1 << 16),
        limit("subscribers_max", subscribers_max, 1, 2**32 - 1), as_choice("deliver", deliver, "at_once", "synced"),
        0, bool(timestamps), bool(restore_latest), bool(submit), 0, as_duration("expire_after", expire_after),
        None if service is None else c_string(service))


class Publisher(Outlet):
    """From Engine.publish(). Subscribers join and move on while the program polls or waits, or its event loop runs.

    A timeout is in seconds, and None means for ever. Only the journal, a subscriber that holds, or for a submitter the
    leader, can leave the topic without room.
    """

    _is_topic = True

    def __init__(self, shared: Shared, peers: Mapping[int, Peer], topic: str, options: PublishOptions) -> None:
        node, handle = shared.node, c_void_p()
        engine = node.enter()
        check(node.library.bowline_engine_publish(engine, c_string(topic), byref(options), byref(handle)))
        super().__init__(shared, handle.value or 0, topic)
        self._peers, self._submits, self._is_service = peers, bool(options.submit), bool(options.service)
        self.epoch: int = node.library.bowline_publisher_epoch(handle)  # tells this log from those of other runs
        self.message_max: int = node.library.bowline_publisher_message_max(handle)  # bytes, without a key
        self._is_closed = False
        node.add_publisher(self._handle, topic, self)

    def __repr__(self) -> str:
        return f"Publisher({self.name!r})"

    def send(self, data: Data, timeout: float | None = 0, *, key: Key | None = None) -> int:
        """Returns the message's number, or raises BackPressured, TooLarge, TooManyKeys, JournalFailed or Closed.

        With a timeout it waits that long for room. `key` is a number of 64 bits, or a symbol: see symbol_key().
        Subscribers can select by key, and the topic keeps the newest message of each.
        """
        try:
            return self._native.send_to_topic(self._handle, data, key, False)
        except BackPressured:
            if timeout == 0:
                raise
        with self._awaiting_room():
            return _waiting.with_room(self._node, partial(self.send, as_bytes(data), key=key), Deadline(timeout))

    async def send_async(self, data: Data, timeout: float | None = None, *, key: Key | None = None) -> int:
        """Waits for room, after the tasks that came earlier. If it is cancelled, it has sent nothing."""
        return await self._send_in_turn(partial(self.send, as_bytes(data), key=key), timeout)

    def retire_key(self, key: Key, last_message: Data, timeout: float | None = 0) -> int:
        """Sends the last message of `key` like send(), and frees the key's place among `keys_max`.

        The key then has no initial value. Subscribers get the message like any other, with `retires_key` set.
        """
        try:
            return self._native.send_to_topic(self._handle, last_message, as_key(key), True)
        except BackPressured:
            if timeout == 0:
                raise
        with self._awaiting_room():
            return _waiting.with_room(
                self._node, partial(self.retire_key, key, as_bytes(last_message)), Deadline(timeout))

    async def retire_key_async(self, key: Key, last_message: Data, timeout: float | None = None) -> int:
        """Like retire_key(), and waits for room like send_async()."""
        return await self._send_in_turn(partial(self.retire_key, key, as_bytes(last_message)), timeout)

    def send_with_ingest_events(self, data: Data, events: Iterable[Event | IngestEvent] | Event | IngestEvent,
                                timeout: float | None = 0) -> int:
        """Like send(), to relay an exchange's feed. Every reader gets `events` right before this message.

        They are up to four of INGEST_GAP, INGEST_RESTARTED, FEED_STARTED, FEED_OVERLAP and FEED_INCOMPLETE, from a
        poll or a journal. A single one needs no list. FEED_SILENT is skipped, because it concerns no message. Without
        events this is a plain send(). With some, the topic must have timestamps, and must not be replicated.
        """
        listed = [events] if isinstance(events, _EVENT_TYPES) else events
        given = [it for it in listed if not (isinstance(it, Event) and it.kind is EventKind.FEED_SILENT)]
        if not given:
            return self.send(data, timeout)
        node, payload, number = self._node, as_bytes(data), c_uint64()
        pointers = [ctypes.pointer(_struct_of(it)) for it in given]
        try:
            check(node.library.bowline_publisher_send_with_ingest_events(
                node.enter_peer(self._handle), payload, len(payload), (ctypes.POINTER(_Event) * len(given))(*pointers),
                len(given), byref(number)))
            return number.value
        except BackPressured:
            if timeout == 0:
                raise
        with self._awaiting_room():
            return _waiting.with_room(node, partial(self.send_with_ingest_events, payload, given), Deadline(timeout))

    async def _send_in_turn(self, send: partial[int], timeout: float | None) -> int:
        driver = self._node.drive()
        if not driver.has_line(self._handle):
            try:
                return send()
            except BackPressured:
                pass
        with self._awaiting_room():
            return await driver.with_room(self._handle, send, Deadline(timeout))

    def claim(self, size: int, *, key: Key | None = None) -> Claim:
        """For `with`: `size` bytes of the log, to be filled in place. They are published at its end."""
        lib, number = self._node.library, None if key is None else as_key(key)

        def try_claim(handle: c_void_p, length: int, address: object) -> int:
            if number is None:
                return int(lib.bowline_publisher_try_claim(handle, length, address))
            return int(lib.bowline_publisher_try_claim_keyed(handle, number, length, address))

        return Claim(self, size, try_claim, lib.bowline_publisher_commit, lib.bowline_publisher_abandon)

    def transmit(self) -> None:
        """Puts what has been published on the device and wakes sleeping subscribers at once, not at the next poll."""
        self._native.transmit(self._handle, True)

    def open_sender(self, queue_bytes: int = 1 << 20) -> Sender:
        """For another thread. `queue_bytes` is a power of two from 4 KiB to 1 GiB; a message may fill a quarter."""
        return Sender(self._native, self._node.enter_peer(self._handle), queue_bytes, is_topic=True)

    def close(self) -> None:
        """Ends the topic. Sends raise Closed from now on, but what Senders have queued is still published.

        It does not wait. Subscribers get the remaining messages and then TOPIC_ENDED. This node gets TOPIC_CLOSED once
        the journal is synced and the name is free. It does nothing the second time, or after the stop.
        """
        if self._node.handle is not None:
            check(self._node.library.bowline_publisher_close(self._node.enter_peer(self._handle)))
            self._is_closed = True

    def status(self) -> PublisherStatus:
        """Also after the stop, which syncs the journal."""
        last = self._node.last_words.get(self._handle)
        return last[0] if last else read_status(self._node.enter_peer(self._handle))

    def journal_error(self) -> str | None:
        """Why the journal takes no messages, or None while it does. Also after the stop."""
        last = self._node.last_words.get(self._handle)
        return (last[1] if last else read_journal_error(self._node.enter_peer(self._handle))) or None

    def request_sync(self) -> None:
        """Has the journal sync all that has been sent, ahead of journal_sync_delay. It does not wait."""
        if self._node.handle is not None:
            check(self._node.library.bowline_publisher_request_sync(self._node.enter_peer(self._handle)))

    def wait_for_sync(self, number: int | None = None, timeout: float | None = None) -> None:
        """Waits until the journal has synced that message, or all that have been sent, and so all before it.

        Raises TimeoutError, as while the disk is full, or JournalFailed. With journal_when_full="gap" it also passes
        the messages that JOURNAL_GAP reports.
        """
        last, deadline = self._last_to_sync(number), Deadline(timeout)
        while left := self._time_to_sync(last, deadline):
            self._node.pause(left)

    async def wait_for_sync_async(self, number: int | None = None, timeout: float | None = None) -> None:
        """The same, while other tasks run. Those that wait at one time share a sync."""
        last, deadline = self._last_to_sync(number), Deadline(timeout)
        while left := self._time_to_sync(last, deadline):
            await self._node.drive().await_turn(left)

    def submitter_status(self) -> SubmitterStatus:
        """With submit=True, how far this node has got. Also after the stop."""
        last = self._node.last_words.get(self._handle)
        return last[2] if last else read_submitter_status(self._node.enter_peer(self._handle))

    def is_committed(self, number: int) -> bool:
        """Whether this process has submitted that message, and it is committed, rather than reported or under way."""
        return bool(self._node.library.bowline_publisher_is_committed(
            self._node.enter_peer(self._handle), as_unsigned("number", number)))

    def withdraw(self, first: int, last: int | None = None) -> None:
        """Withdraws that submission, or those up to `last`, unless a leader has already put them in order.

        It does not wait. Each is later either committed, or reported by SUBMISSIONS_DROPPED.
        """
        check(self._node.library.bowline_publisher_withdraw(
            self._node.enter_peer(self._handle), as_unsigned("first", first),
            as_unsigned("last", first if last is None else last)))

    def set_cause(self, cause: int) -> None:
        """With service=, the following messages are the results of `cause`, such as the number of an order.

        Causes never decrease. Every instance must send the same results for the same cause, in the same order.
        """
        check(self._node.library.bowline_publisher_set_cause(
            self._node.enter_peer(self._handle), as_unsigned("cause", cause)))

    def set_input(self, topic: str) -> None:
        """With service=, names the replicated topic whose message numbers are the causes. Call it before set_cause().

        You need it only if this node reads several replicated topics besides that of the results, and has not loaded
        the snapshot of exactly one.
        """
        check(self._node.library.bowline_publisher_set_input(self._node.enter_peer(self._handle), c_string(topic)))

    def wait_for_leader(self, timeout: float | None = None) -> SubmitterStatus:
        """Waits until a leader has said where this submitter goes on, or raises TimeoutError."""
        if not _waiting.until(self._node, self._has_committed(0), Deadline(timeout)):
            raise self._not_committed(0)
        return self.submitter_status()

    async def wait_for_leader_async(self, timeout: float | None = None) -> SubmitterStatus:
        """The same, while other tasks run."""
        if not await _waiting.until_async(self._node, self._has_committed(0), Deadline(timeout)):
            raise self._not_committed(0)
        return self.submitter_status()

    def wait_for_commit(self, number: int | None = None, timeout: float | None = None) -> None:
        """Waits until that submission is committed, or all that have been sent, or raises TimeoutError.

        It also passes the messages that SUBMISSIONS_UNCERTAIN or SUBMISSIONS_DROPPED reports: see is_committed().
        """
        last = self._sent_number(number)
        if not _waiting.until(self._node, self._has_committed(last), Deadline(timeout)):
            raise self._not_committed(last)

    async def wait_for_commit_async(self, number: int | None = None, timeout: float | None = None) -> None:
        """The same, while other tasks run."""
        last = self._sent_number(number)
        has_committed, deadline = self._has_committed(last), Deadline(timeout)
        with _waiting.reading_ahead(self._node):
            while not has_committed():
                if not (left := deadline.left()):
                    raise self._not_committed(last)
                await self._node.drive().await_turn(left)

    def subscribers(self) -> list[SubscriberStatus]:
        """As of the last poll."""
        def status_of(it: _Subscriber) -> SubscriberStatus:
            status = SubscriberStatus(self._peers[it.peer], it.handled, bool(it.up), bool(it.holds),
                                      bool(it.shares_log))
            status.missed = self._node.library.bowline_subscriber_missed(byref(it))
            return status

        return gather(self._node.library.bowline_publisher_subscribers, self._node.enter_peer(self._handle),
                      _Subscriber, status_of)

    def wait_for_subscribers(self, count: int = 1, timeout: float | None = None) -> None:
        """Waits until that many are up, or raises TimeoutError. Like a flush, it reads ahead of the program."""
        if not _waiting.until(self._node, lambda: self._count_up() >= count, Deadline(timeout)):
            raise self._too_few(count)

    async def wait_for_subscribers_async(self, count: int = 1, timeout: float | None = None) -> None:
        """The same, while other tasks run."""
        if not await _waiting.until_async(self._node, lambda: self._count_up() >= count, Deadline(timeout)):
            raise self._too_few(count)

    def _last_to_sync(self, number: int | None) -> int:
        if self._submits:
            raise Error(f"{self.name!r} has no journal on this node, which only submits to it: use wait_for_commit()")
        if not self.status().is_journaled:
            raise Error(f"{self.name!r} has no journal, so nothing syncs it: see the keys journal and journal_topics")
        return self._sent_number(number)

    def _sent_number(self, number: int | None) -> int:
        sent = self.status().sent
        return sent if number is None else in_range("the number of a sent message", number, 0, sent)

    def _has_committed(self, last: int) -> Callable[[], bool]:
        if not self._submits:
            raise Error(f"{self.name!r} is this node's own topic, and has no leader: see submit= of Engine.publish()")
        return lambda: (status := self.submitter_status()).first != 0 and status.committed >= last

    def _awaiting_room(self) -> AbstractContextManager[None]:
        """A submitter gets room by commits, and the library reads none while items of a topic are unread."""
        reads_topics = self._is_service or (self._submits and self._node.readings)
        return _waiting.reading_ahead(self._node) if reads_topics else nullcontext()

    def _not_committed(self, last: int) -> TimeoutError:
        status = self.submitter_status()
        if not status.first:
            return TimeoutError(f"no leader of {self.name!r} has taken this submitter on in time")
        return TimeoutError(f"submissions {status.committed + 1} to {last} of {self.name!r} were not committed in time")

    def _time_to_sync(self, last: int, deadline: Deadline) -> float:
        """How long one may still wait, or 0 if all up to `last` is synced."""
        status = self.status()
        if status.synced >= last:
            return 0
        if (left := deadline.left()) and not status.has_journal_failed:
            self.request_sync()
            return left
        what, why = f"messages {status.synced + 1} to {last} of {self.name!r}", self.journal_error()
        if status.has_journal_failed:
            raise JournalFailed(f"{what} are not synced: {why}")
        raise TimeoutError(f"{what} were not synced in time" + (f": {why}" if why else ""))

    def _count_up(self) -> int:
        return sum(subscriber.up for subscriber in self.subscribers())

    def _too_few(self, count: int) -> TimeoutError:
        return TimeoutError(f"only {self._count_up()} of {count} subscribers have joined {self.name!r} in time")

    def _is_drained(self) -> bool:
        """Whether the other nodes have everything. This one stops reading as it stops."""
        status = self.status()
        if self._submits:
            return self.submitter_status().committed >= status.sent
        if status.is_journaled and status.synced < status.sent and not self.journal_error():
            self.request_sync()
            return False  # the stop would wait for the disk, and the event loop with it
        behind = {it.peer.name for it in self.subscribers() if (it.up or it.holds) and it.handled < status.sent}
        return not behind or behind == {read_view(self._node.enter()).name}
