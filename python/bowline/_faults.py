"""The faults of a simulated world, and their structs in bowline/testing.h."""

from __future__ import annotations

import ctypes
import dataclasses
import enum
import os
from ctypes import POINTER, c_char_p, c_double, c_int64, c_size_t, c_uint32, c_uint64


class Fault(enum.Flag):
    """The basic kinds of faults. For random faults, they can be combined with `|`."""

    LOSS = 1
    DELAY = 2
    PARTITION = 4
    PAUSE = 8
    CRASH = 16
    RESTART = 32
    POWER_CUT = 64
    FULL_DISK = 128
    CLOCK_SKEW = 256
    ALL = 511


class ExtendedFault(enum.Flag):
    """The extended kinds of faults. They can be combined with each other, but not with a Fault."""

    ONE_WAY_CUT = 512
    DATA_CUT = 1024
    ETCD_CUT = 2048
    SLOW_LINK = 4096
    SLOW_DISK = 8192
    SLOW_PROGRAM = 16384
    STUCK_PROGRAM = 32768
    CRASH_IN_STEP = 65536
    POWER_CUT_IN_STEP = 131072
    ALL = 261632


def bits_of(argument: str, kinds: Fault | ExtendedFault) -> int:
    if not isinstance(kinds, (Fault, ExtendedFault)):
        raise TypeError(f"{argument} is {kinds!r}: give a Fault or an ExtendedFault, such as Fault.LOSS")
    return kinds.value


@dataclasses.dataclass(frozen=True)
class OpenFault:
    """A fault that has begun and not ended. The fields from `kind` on are the arguments of World.begin_fault()."""

    id: int  # for World.end_fault()
    text: str  # as in the report
    began: float  # World.elapsed() at its beginning
    dropped: int  # packets that have found no room in a slow link's buffer
    kind: Fault | ExtendedFault
    nodes: list[str]
    others: list[str]
    share: float
    time: float
    bits_per_second: int
    buffer_bytes: int
    burst_bytes: int
    point: str
    skip: int


class RandomFaultsStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("kinds", c_uint32), ("every_ns", c_int64), ("longest_ns", c_int64),
                ("keep_running", POINTER(c_char_p)), ("keep_running_count", c_size_t), ("staying", c_double)]


class FaultSpecStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("kind", c_uint32), ("nodes", POINTER(c_char_p)), ("nodes_count", c_size_t),
                ("others", POINTER(c_char_p)), ("others_count", c_size_t), ("share", c_double), ("time_ns", c_int64),
                ("bits_per_second", c_uint64), ("buffer_bytes", c_uint64), ("burst_bytes", c_uint64),
                ("point", c_char_p), ("skip", c_uint64)]


class OpenFaultStruct(ctypes.Structure):
    _fields_ = [("id", c_uint64), ("fault", POINTER(FaultSpecStruct)), ("text", c_char_p), ("began_ns", c_int64),
                ("dropped", c_uint64)]

    def read(self) -> OpenFault:
        spec = self.fault.contents
        kind: Fault | ExtendedFault = Fault(spec.kind) if spec.kind & Fault.ALL.value else ExtendedFault(spec.kind)
        return OpenFault(self.id, os.fsdecode(self.text), self.began_ns / 1e9, self.dropped, kind,
                         [name.decode() for name in spec.nodes[:spec.nodes_count]],
                         [name.decode() for name in spec.others[:spec.others_count]], spec.share, spec.time_ns / 1e9,
                         spec.bits_per_second, spec.buffer_bytes, spec.burst_bytes, os.fsdecode(spec.point), spec.skip)
