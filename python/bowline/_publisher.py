"""A topic of this node, and the ways to send into it."""

from __future__ import annotations

import ctypes
from collections.abc import Callable, Iterable, Mapping
from ctypes import byref, c_char_p, c_int64, c_size_t, c_uint32, c_uint64, c_void_p
from functools import partial
from typing import NamedTuple

from . import _waiting
from ._claim import Claim
from ._deadline import Deadline
from ._errors import BackPressured
from ._gather import gather
from ._library import BACK_PRESSURED, Data, as_bytes, as_ns, as_unsigned, c_string, c_strings, check
from ._members import read_view
from ._outlet import Outlet, Shared
from ._peer import Peer


class PublisherStatus(NamedTuple):
    oldest: int  # the number of the oldest message that is kept
    sent: int  # that of the last; 0: none yet


class SubscriberStatus(NamedTuple):
    """A subscriber as its publisher sees it."""

    peer: Peer
    handled: int  # it has had every message up to this one, or a gap; told within 0.1 s
    up: bool  # one that is down is listed only while it holds
    holds: bool  # nothing is dropped from the log before it has had it
    shares_log: bool  # it reads the log in this process's memory


class PublishOptions(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("history_bytes", c_size_t), ("hold_for", ctypes.POINTER(c_char_p)),
                ("hold_for_count", c_size_t), ("hold_limit_ns", c_int64), ("hold_for_all", c_uint32),
                ("keys_max", c_uint32), ("keyed_message_max", c_uint32), ("subscribers_max", c_uint32)]


class _Subscriber(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("peer", c_void_p), ("handled", c_uint64), ("up", c_uint32), ("holds", c_uint32),
                ("shares_log", c_uint32)]


def publish_options(history_bytes: int | None, hold_for: Iterable[str], hold_for_all: bool, hold_limit: float | None,
                    keys_max: int | None, keyed_message_max: int | None, subscribers_max: int | None) -> PublishOptions:
    def limit(what: str, value: int | None, bits: int = 32) -> int:
        return 0 if value is None else as_unsigned(what, value, bits, least=1)  # the library takes 0 for the default

    if hold_limit is not None and not hold_limit > 0:
        raise ValueError(f"hold_limit must be more than 0 seconds, not {hold_limit}")
    names = c_strings(hold_for)
    return PublishOptions(
        ctypes.sizeof(PublishOptions), limit("history_bytes", history_bytes, 64), names, len(names),
        0 if hold_limit is None else max(as_ns(hold_limit), 1), bool(hold_for_all), limit("keys_max", keys_max),
        limit("keyed_message_max", keyed_message_max), limit("subscribers_max", subscribers_max))


class Publisher(Outlet):
    """From Engine.publish(). Subscribers join and move on while the program polls or waits, or its event loop runs.

    A timeout is in seconds, and None means for ever. Only a subscriber that holds can leave the topic without room.
    """

    def __init__(self, shared: Shared, peers: Mapping[int, Peer], topic: str, options: PublishOptions) -> None:
        node, handle = shared.node, c_void_p()
        engine = node.enter()
        check(node.library.bowline_engine_publish(engine, c_string(topic), byref(options), byref(handle)))
        super().__init__(shared, handle.value or 0, topic)
        self._peers = peers
        self.epoch: int = node.library.bowline_publisher_epoch(handle)  # tells this log from those of other runs
        self.message_max: int = node.library.bowline_publisher_message_max(handle)  # bytes, without a key
        node.add_publisher(self._handle, topic)

    def __repr__(self) -> str:
        return f"Publisher({self.name!r})"

    def send(self, data: Data, timeout: float | None = 0, *, key: int | None = None) -> int:
        """Returns the message's number, or raises BackPressured, TooLarge, TooManyKeys or Closed.

        With a timeout it waits that long for room. The newest message of each `key`, a number of 64 bits, is kept for
        subscribers with when_behind="latest".
        """
        node, payload, number = self._node, data if isinstance(data, bytes) else as_bytes(data), c_uint64()
        handle = node.enter_peer(self._handle)
        if key is None:
            status = node.library.bowline_publisher_send(handle, payload, len(payload), byref(number))
        else:
            status = node.library.bowline_publisher_send_keyed(
                handle, as_unsigned("key", key), payload, len(payload), byref(number))
        if status:
            if status == BACK_PRESSURED and timeout != 0:
                return _waiting.with_room(node, partial(self.send, payload, key=key), Deadline(timeout))
            check(status)
        return number.value

    async def send_async(self, data: Data, timeout: float | None = None, *, key: int | None = None) -> int:
        """Waits for room, after the tasks that came earlier. If it is cancelled, it has sent nothing."""
        driver, send = self._node.drive(), partial(self.send, as_bytes(data), key=key)
        if not driver.has_line(self._handle):
            try:
                return send()
            except BackPressured:
                pass
        return await driver.with_room(self._handle, send, Deadline(timeout))

    def claim(self, size: int, *, key: int | None = None) -> Claim:
        """For `with`: `size` bytes of the log, to be filled in place. They are published at its end."""
        lib, number = self._node.library, None if key is None else as_unsigned("key", key)

        def try_claim(handle: c_void_p, length: int, address: object) -> int:
            if number is None:
                return int(lib.bowline_publisher_try_claim(handle, length, address))
            return int(lib.bowline_publisher_try_claim_keyed(handle, number, length, address))

        return Claim(self, size, try_claim, lib.bowline_publisher_commit, lib.bowline_publisher_abandon)

    def transmit(self) -> None:
        """Puts what has been published on the device and wakes sleeping subscribers at once, not at the next poll."""
        check(self._node.library.bowline_publisher_transmit(self._node.enter_peer(self._handle)))

    def status(self) -> PublisherStatus:
        filled = (c_uint64 * 3)(3 * 8)
        check(self._node.library.bowline_publisher_get_status(self._node.enter_peer(self._handle), filled))
        return PublisherStatus(filled[1], filled[2])

    def subscribers(self) -> list[SubscriberStatus]:
        """As of the last poll."""
        return gather(self._node.library.bowline_publisher_subscribers, self._node.enter_peer(self._handle),
                      _Subscriber, lambda it: SubscriberStatus(self._peers[it.peer], it.handled, bool(it.up),
                                                               bool(it.holds), bool(it.shares_log)))

    def wait_for_subscribers(self, count: int = 1, timeout: float | None = None) -> None:
        """Waits until that many are up, or raises TimeoutError. Like a flush, it reads ahead of the program."""
        if not _waiting.until(self._node, lambda: self._count_up() >= count, Deadline(timeout)):
            raise self._too_few(count)

    async def wait_for_subscribers_async(self, count: int = 1, timeout: float | None = None) -> None:
        """The same, while other tasks run."""
        if not await _waiting.until_async(self._node, lambda: self._count_up() >= count, Deadline(timeout)):
            raise self._too_few(count)

    def _count_up(self) -> int:
        return sum(subscriber.up for subscriber in self.subscribers())

    def _too_few(self, count: int) -> TimeoutError:
        return TimeoutError(f"only {self._count_up()} of {count} subscribers have joined {self.name!r} in time")

    def _is_drained(self) -> bool:
        """Whether the other nodes have everything. This one stops reading as it stops."""
        sent = self.status().sent
        behind = {it.peer.name for it in self.subscribers() if it.up and it.handled < sent}
        return not behind or behind == {read_view(self._node.enter()).name}

    def _senders(self) -> tuple[Callable[..., int], Callable[..., int]]:
        return self._node.library.bowline_publisher_send, self._node.library.bowline_publisher_send_batch
