"""An engine and its peers."""

from __future__ import annotations

import array
import atexit
import ctypes
import enum
import os
import threading
import time
from collections.abc import Iterable, Mapping
from ctypes import byref, c_size_t, c_uint64, c_void_p
from typing import NamedTuple

from ._errors import Closed, Error
from ._library import BATCH_ITEM, PEER_STATUS, BatchContent, bytes_at, c_string, check, library


class EventKind(enum.Enum):
    PEER_UP = 0
    PEER_DOWN = 1
    UNDELIVERED = 2
    GAP = 3
    VIEW_CHANGED = 4
    UNKNOWN = -1  # from a library that is newer than this package

    @classmethod
    def _missing_(cls, value: object) -> EventKind:
        return cls.UNKNOWN


class Down(enum.Enum):
    NONE = 0
    STOPPED = 1
    SILENT = 2
    RESTARTED = 3
    GAVE_UP = 4
    EXCLUDED = 5


class Message(NamedTuple):
    peer: Peer
    number: int
    data: bytes


class Event(NamedTuple):
    """`first` to `last` are the messages of UNDELIVERED and GAP. `uncertain` ones may have been delivered."""

    peer: Peer
    kind: EventKind
    first: int
    last: int
    uncertain: bool
    down: Down


class PeerStatus(NamedTuple):
    """As of the last poll. `sent`, `acknowledged` and `delivered` are message numbers; 0 means none yet."""

    up: bool
    sent: int
    acknowledged: int
    delivered: int
    queued_packets: int
    in_flight_packets: int
    packets_sent: int
    retransmits: int
    acks_received: int
    srtt_ns: int


def _as_bytes(data: bytes | bytearray | memoryview) -> bytes:
    return data if isinstance(data, bytes) else memoryview(data).tobytes()


def _as_ns(seconds: float) -> int:
    return int(min(max(seconds, 0), 1e9) * 1e9)


class Peer:
    """Another node. Engine.peer() and every message and event give the same object for it."""

    def __init__(self, engine: Engine, handle: int) -> None:
        self._engine = engine
        self._handle = handle
        self.name: str = library().bowline_peer_name(handle).decode()

    def __repr__(self) -> str:
        return f"Peer({self.name!r})"

    def send(self, data: bytes | bytearray | memoryview) -> int:
        """Returns the message's number, or raises BackPressured, Excluded, TooLarge or Closed. Never blocks."""
        payload, number = _as_bytes(data), c_uint64()
        check(self._engine._library().bowline_peer_send(self._handle, payload, len(payload), byref(number)))
        return number.value

    def send_many(self, messages: Iterable[bytes | bytearray | memoryview]) -> range:
        """Sends messages until one is refused, and returns their numbers. Raises as send() if the first is refused."""
        payloads = list(map(_as_bytes, messages))
        lengths, accepted, last = array.array("Q", map(len, payloads)), c_size_t(), c_uint64()
        status = self._engine._library().bowline_peer_send_batch(
            self._handle, b"".join(payloads), *lengths.buffer_info(), byref(accepted), byref(last))
        if accepted.value == 0:
            check(status)
        return range(last.value + 1 - accepted.value, last.value + 1)

    def status(self) -> PeerStatus:
        filled = (c_size_t * (PEER_STATUS.size // 8))(PEER_STATUS.size)
        check(self._engine._library().bowline_peer_get_status(self._handle, filled))
        _, up, *numbers = PEER_STATUS.unpack(bytes(filled))
        return PeerStatus(bool(up), *numbers)


class Engine:
    """A running node. Only the thread that made it may use it and its peers. End it with stop() or `with`."""

    def __init__(self, file: str | os.PathLike[str] | None = None, /, *, peers: Mapping[str, str] | None = None,
                 public_keys: Mapping[str, str] | None = None,
                 **keys: str | int | float | bool | list[str]) -> None:
        """`keys` are configuration keys, and win over the TOML `file`.

        `peers` maps names to addresses, and `public_keys` maps names to what `bowline key show` prints.
        """
        if peers is not None and not isinstance(peers, Mapping):
            raise TypeError('peers must map names to addresses, such as {"b": "10.0.0.2"}')
        if public_keys is not None and not isinstance(public_keys, Mapping):
            raise TypeError("public_keys must map names to public keys")
        lib, config = library(), c_void_p()
        self._owner = threading.get_ident()
        self._handle, self._batch = c_void_p(), c_void_p()
        self._content = BatchContent(ctypes.sizeof(BatchContent))
        self._heeds_stop = False
        self._peers: dict[int, Peer] = {}
        check(lib.bowline_config_create(byref(config)) if file is None
              else lib.bowline_config_load(c_string(file), byref(config)))
        try:
            for key, value in keys.items():
                text = (",".join(value) if isinstance(value, list)
                        else ("on" if value else "off") if isinstance(value, bool) else str(value))
                check(lib.bowline_config_set(config, c_string(key), c_string(text)))
            for name, address in (peers or {}).items():
                check(lib.bowline_config_set(config, b"peer", c_string(f"{name}={address}")))
            for name, digits in (public_keys or {}).items():
                check(lib.bowline_config_set(config, b"public_key", c_string(f"{name}={digits}")))
            check(lib.bowline_engine_start(config, byref(self._handle)))
        finally:
            lib.bowline_config_destroy(config)
        check(lib.bowline_batch_create(byref(self._batch)))
        self._handler = lib.bowline_batch_handler(self._batch)
        atexit.register(self._stop_at_exit, os.getpid())

    def __enter__(self) -> Engine:
        return self

    def __exit__(self, *_exception: object) -> None:
        self.stop()

    def peer(self, name: str) -> Peer:
        handle = c_size_t()
        check(self._library().bowline_engine_peer(self._handle, c_string(name), byref(handle)))
        return self._peer_at(handle.value)

    def poll(self, timeout: float | None = 0, limit: int = 256) -> list[Message | Event]:
        """Moves packets, and returns up to `limit` messages and events in order.

        Sleeps for up to `timeout` seconds until there is one; None means for ever.
        """
        lib, count = self._library(), c_size_t()
        if limit < 1:
            raise ValueError(f"limit must be at least 1, not {limit}")
        end = time.monotonic() + (float("inf") if timeout is None else timeout)
        while True:
            check(lib.bowline_engine_poll(self._handle, self._handler, limit, byref(count)))
            if count.value > 0:
                return self._take()
            left = end - time.monotonic()
            if left <= 0 or (self._heeds_stop and self.stop_requested()):
                return []
            self.wait(left)

    def wait(self, timeout: float | None = None) -> bool:
        """Sleeps until poll() has work, which includes room after BackPressured. False on a timeout or a signal."""
        ready = ctypes.c_int()
        check(self._library().bowline_engine_wait(self._handle, -1 if timeout is None else _as_ns(timeout), byref(ready)))
        return bool(ready.value)

    def fileno(self) -> int:
        """A descriptor for select and asyncio that is readable when poll() has work. Do not read or close it."""
        descriptor = ctypes.c_int()
        check(self._library().bowline_engine_descriptor(self._handle, byref(descriptor)))
        return descriptor.value

    def stop_requested(self) -> bool:
        """Whether an operator has said `bowline ctl stop`, which is refused until this has been called once."""
        self._heeds_stop = True
        return bool(self._library().bowline_engine_stop_requested(self._handle))

    def install_view(self, names: Iterable[str]) -> None:
        """With views="external": sets the members. VIEW_CHANGED follows."""
        encoded = list(map(c_string, names))
        pointers = (ctypes.c_char_p * len(encoded))(*encoded)
        check(self._library().bowline_engine_install_view(self._handle, pointers, len(encoded)))

    def counters(self) -> dict[str, int]:
        lib, counters = self._library(), c_void_p()
        check(lib.bowline_engine_counters(self._handle, byref(counters)))
        try:
            return {lib.bowline_counters_name(counters, i).decode(): lib.bowline_counters_value(counters, i)
                    for i in range(lib.bowline_counters_count(counters))}
        finally:
            lib.bowline_counters_free(counters)

    def stop(self, linger: float = 1.0) -> list[Message | Event]:
        """Waits up to `linger` seconds for acks, and ends. Returns what came meanwhile, and what is UNDELIVERED."""
        if not self._handle:
            return []
        lib = self._library()
        check(lib.bowline_engine_stop(self._handle, self._handler, _as_ns(linger)))
        atexit.unregister(self._stop_at_exit)
        items = self._take()
        handle, self._handle = self._handle, c_void_p()
        lib.bowline_batch_destroy(self._batch)
        check(lib.bowline_engine_destroy(handle))
        return items

    def _stop_at_exit(self, pid: int) -> None:
        """Accepted messages leave only with a poll. An engine of another thread cannot be stopped, and raises."""
        if os.getpid() == pid:
            self.stop()

    def _library(self) -> ctypes.CDLL:
        """Keeps freed handles from reaching the library, also those that the owner is freeing at this moment."""
        if not self._handle:
            raise Closed("the engine has stopped")
        if threading.get_ident() != self._owner:
            raise Error("this engine belongs to another thread: use it on the one that started it")
        return library()

    def _peer_at(self, handle: int) -> Peer:
        return self._peers.get(handle) or self._peers.setdefault(handle, Peer(self, handle))

    def _take(self) -> list[Message | Event]:
        content = self._content
        check(library().bowline_batch_take(self._batch, byref(content)))
        payloads = bytes_at(content.payloads, content.length)
        items: list[Message | Event] = []
        at = 0
        for handle, first, last, length, kind, certainty, down in BATCH_ITEM.iter_unpack(
                bytes_at(content.items, content.count * BATCH_ITEM.size)):
            peer = self._peer_at(handle)
            if kind < 0:
                items.append(Message(peer, first, payloads[at:at + length]))
                at += length
            else:
                items.append(Event(peer, EventKind(kind), first, last, bool(certainty), Down(down)))
        return items
