"""Many messages of a journal as buffers, which numpy can use without a loop."""

from __future__ import annotations

import ctypes
import struct
from ctypes import c_size_t, c_void_p
from dataclasses import dataclass
from typing import ClassVar

from ._journal_items import EntryStruct
from ._library import bytes_at

DEFAULT_MESSAGES = 8192
_FORMATS = "QqQBI"  # of the arrays that have one element for each message


@dataclass(frozen=True, repr=False)
class JournalBatch:
    """Consecutive messages, as one read-only buffer for each field. `numpy.asarray(batch.keys)` copies nothing.

    The buffers belong to the batch, and stay valid when the reader goes on or is closed.
    """

    HAS_KEY: ClassVar[int] = 1  # in `flags`: the message has a message key
    HAS_SEND_TIME: ClassVar[int] = 2  # in `flags`: the message's time is its send time
    RETIRES_KEY: ClassVar[int] = 4  # in `flags`: the message is the last of its key

    numbers: memoryview  # uint64: the sequence numbers
    times_ns: memoryview  # int64, since 1970: when each message was sent, or else when it was journaled
    keys: memoryview  # uint64: the message keys; 0 for a message without one
    flags: memoryview  # uint8
    log_indices: memoryview  # uint32: places in MergedJournalReader.logs; 0 from a JournalReader
    offsets: memoryview  # uint64: where each message begins in `payloads`, and then where the last one ends
    payloads: bytes  # without padding between them

    def __len__(self) -> int:
        return len(self.numbers)

    def __repr__(self) -> str:
        return f"<JournalBatch of {len(self)} messages, {len(self.payloads)} bytes>"

    def payload(self, index: int) -> bytes:
        """The payload of one message. A negative index counts from the end."""
        index = range(len(self))[index]
        return self.payloads[self.offsets[index]:self.offsets[index + 1]]


def _view(content: bytes, code: str) -> memoryview:
    return memoryview(content).cast(code)


def _copy(address: int, count: int, code: str) -> memoryview:
    return _view(bytes_at(c_void_p(address), c_size_t(count * struct.calcsize(code))), code)


class BatchStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("count", c_size_t), ("numbers", c_void_p), ("times_ns", c_void_p),
                ("keys", c_void_p), ("flags", c_void_p), ("log_indices", c_void_p), ("offsets", c_void_p),
                ("payloads", c_void_p)]

    def batch(self) -> JournalBatch:
        addresses = self.numbers, self.times_ns, self.keys, self.flags, self.log_indices
        numbers, times, keys, flags, logs = (_copy(at, self.count, code) for at, code in zip(addresses, _FORMATS))
        offsets = _copy(self.offsets, self.count + 1, "Q")
        return JournalBatch(numbers, times, keys, flags, logs, offsets,
                            bytes_at(c_void_p(self.payloads), c_size_t(offsets[-1])))


def batch_of_one(entry: EntryStruct) -> JournalBatch:
    values = (entry.number, entry.send_time_ns if entry.has_send_time else entry.time_ns, entry.key,
              entry.has_key * JournalBatch.HAS_KEY | entry.has_send_time * JournalBatch.HAS_SEND_TIME
              | entry.retires_key * JournalBatch.RETIRES_KEY, entry.log_index)
    numbers, times, keys, flags, logs = (_view(struct.pack(code, it), code) for it, code in zip(values, _FORMATS))
    return JournalBatch(numbers, times, keys, flags, logs, _view(struct.pack("2Q", 0, entry.length), "Q"),
                        entry.payload())
