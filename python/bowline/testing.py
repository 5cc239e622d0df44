"""Runs ordinary engines in a simulated world, for a program's own tests. See docs/learn/TESTING_YOUR_PROGRAM.md."""

from __future__ import annotations

import ctypes
import errno
import functools
import inspect
import json
import os
import sys
import threading
from collections.abc import Callable, Generator, Iterable
from contextlib import suppress
from ctypes import byref, c_char_p, c_double, c_int, c_int64, c_size_t, c_uint64, c_void_p
from typing import Any, Generic, TypeVar, overload

from ._config import Config
from ._deadline import clock
from ._engine import Engine
from ._errors import Closed, Error
from ._faults import ExtendedFault, Fault, FaultSpecStruct, OpenFault, OpenFaultStruct, RandomFaultsStruct, bits_of
from ._library import (Data, as_bytes, as_duration, as_unsigned, c_string, c_strings, library, library_path, load,
                       steady_time_ns)
from ._simulated import Process

__all__ = ["ExtendedFault", "Fault", "Node", "OpenFault", "World", "WorldError", "WorldStore", "seeds"]

_P = TypeVar("_P")
_NAME = "libbowline-testing.so.1"
_Call = ctypes.CFUNCTYPE(None, c_void_p)
_Condition = ctypes.CFUNCTYPE(c_int, c_void_p)
_SIGNATURES: dict[str, list[Any]] = {
    "world_seeds": [c_int, c_uint64, c_void_p, c_void_p],
    "world_create": [c_int, c_uint64, c_void_p],
    "world_destroy": [c_int, c_void_p],
    "world_start": [c_int, c_void_p, c_char_p, c_void_p],
    "world_remove": [c_int, c_void_p, c_char_p],
    "world_run_for": [c_int, c_void_p, c_int64],
    "world_run_until": [c_int, c_void_p, _Condition, c_void_p, c_int64, c_void_p],
    "world_fail": [c_int, c_void_p, c_char_p],
    "world_set_link": [c_int, c_void_p, c_char_p, c_char_p, c_double, c_int64, c_int64],
    "world_pause": [c_int, c_void_p, c_char_p],
    "world_resume": [c_int, c_void_p, c_char_p],
    "world_stop": [c_int, c_void_p, c_char_p],
    "world_crash": [c_int, c_void_p, c_char_p],
    "world_cut_power": [c_int, c_void_p, c_char_p],
    "world_restart": [c_int, c_void_p, c_char_p],
    "world_set_disk_full": [c_int, c_void_p, c_char_p, c_int],
    "world_set_clock_skew": [c_int, c_void_p, c_char_p, c_int64],
    "world_begin_fault": [c_int, c_void_p, c_void_p, c_void_p],
    "world_end_fault": [c_int, c_void_p, c_uint64],
    "world_start_random_faults": [c_int, c_void_p, c_void_p],
    "world_stop_random_faults": [c_int, c_void_p],
    "world_heal": [c_int, c_void_p],
    "world_ctl": [c_int, c_void_p, c_char_p, c_char_p, c_void_p],
    "world_send_datagram": [c_int, c_void_p, c_char_p, c_char_p, c_size_t],
    "world_next_fault": [c_int, c_void_p, c_uint64, c_void_p],
    "world_crash_point": [c_int, c_void_p, c_char_p],
    "world_has_crashed": [c_int, c_void_p],
    "world_store_write": [c_int, c_void_p, c_char_p, c_char_p, c_char_p, c_size_t, c_void_p],
    "world_store_sync": [c_int, c_void_p, c_char_p],
    "world_store_read": [c_int, c_void_p, c_char_p, c_char_p, c_void_p, c_void_p],
    "world_elapsed_ns": [c_int64, c_void_p],
    "world_random": [c_uint64, c_void_p],
    "world_trace_hash": [c_uint64, c_void_p],
    "world_report": [c_char_p, c_void_p],
}


class _ProgramStruct(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("context", c_void_p), ("start", _Call), ("step", _Call), ("end", _Call)]


class WorldError(Error):
    """A world has refused a call."""


@functools.cache
def _testing_library() -> ctypes.CDLL:
    """It is installed beside libbowline, and a build directory has it in testing/."""
    folder = os.path.dirname(library_path())
    near = [f"{folder}/{_NAME}", f"{folder}/../testing/{_NAME}"] if folder else []
    try:
        return load(next(filter(os.path.exists, near), _NAME), _SIGNATURES)
    except (OSError, AttributeError) as error:
        raise WorldError(f"cannot use {_NAME} ({error}): install Bowline with that library, or set BOWLINE_LIBRARY to "
                         "a libbowline.so.1 that has it in its directory") from None


def _check(status: int) -> None:
    if status != 0:
        raise WorldError(library().bowline_last_error().decode(errors="replace"))


def _signed_ns(seconds: float) -> int:
    return round(min(max(seconds, -1e9), 1e9) * 1e9)


def seeds(count: int) -> range:
    """1 to `count`, unless the environment variable BOWLINE_SEEDS has one seed, or a range such as 1-5000."""
    first, last = c_uint64(), c_uint64()
    _check(_testing_library().bowline_world_seeds(as_unsigned("count", count), byref(first), byref(last)))
    return range(first.value, last.value + 1)


class Node(Generic[_P]):
    """From World.start(). It gives the program that runs on a node at present, and so follows restarts."""

    def __init__(self, config: Config, make: Callable[[Engine], _P]) -> None:
        self._config, self._make, self._name = config, make, config["name"]
        self._process = Process()
        self._engine: Engine | None = None
        self._programs: list[_P] = []  # one while the node is up

    def is_up(self) -> bool:
        """Whether the node is running or paused."""
        return bool(self._programs)

    @property
    def program(self) -> _P:
        """Raises WorldError if the node is down."""
        self._running()
        return self._programs[0]

    @property
    def engine(self) -> Engine:
        """Raises WorldError if the node is down."""
        return self._running()

    def _running(self) -> Engine:
        if self._engine is None or not self._programs:
            raise WorldError(f"the node {self._name!r} is down: restart it, or ask is_up() first")
        return self._engine

    def _start(self) -> None:
        self._engine = Engine(self._config)
        program: Any = self._make(self._engine)
        if not (program is None or hasattr(program, "step") or callable(program)):
            raise TypeError(f"the program of {self._name!r} is a {type(program).__name__}: return an object that has "
                            "step(), a function that takes an item, or None")
        self._programs.append(program)
        if inspect.iscoroutinefunction(getattr(program, "step", program)):
            raise TypeError("a world does not run asyncio: make the program's step an ordinary function")

    def _step(self) -> None:
        self._process.step(getattr(self.program, "step", self._pass_items))

    def _pass_items(self) -> None:
        handler = self.program
        for item in self.engine:
            if callable(handler):
                handler(item)

    def _end(self) -> None:
        """It is called again if it raises."""
        if self._programs and (close := getattr(self._programs.pop(), "close", None)):
            with suppress(Closed):  # the program has stopped its engine
                close()
        self._engine = None
        self._process.end()


class WorldStore:
    """From World.store(). Values by key on a node's disk, which stand in for a program's own files or database.

    A crash keeps all that was written before it. After a power cut, each key has any one of the values that it has had
    since the last sync(), whatever the other keys have.
    """

    def __init__(self, world: World, node: str) -> None:
        self._world, self._node = world, c_string(node)

    def write(self, key: str, value: Data) -> None:
        """Replaces a value. Raises OSError if the node's disk is full."""
        data, is_written = as_bytes(value), c_int()
        self._world._call_anywhere("store_write", self._node, c_string(key), data, len(data), byref(is_written))
        if not is_written:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), key)

    def sync(self) -> None:
        """Makes all values safe from a power cut. On a slow disk, the node's program waits for that."""
        self._world._call_anywhere("store_sync", self._node)

    def read(self, key: str) -> bytes:
        """A value, which is empty if there is none."""
        data, size = c_void_p(), c_size_t()
        self._world._call_anywhere("store_read", self._node, c_string(key), byref(data), byref(size))
        return ctypes.string_at(data, size.value)


class World:
    """Nodes with a simulated clock, network, etcd and disks. The same seed and the same calls give the same run.

    A thread has one world at a time, and no real engine beside it. Times are in seconds. An exception of a program is
    raised again by the world's call. If `with` ends with an exception, report() goes to standard error.

    Programs and conditions may call only send_datagram() and the methods after it.
    """

    _open: set[World] = set()  # the library calls back into these

    def __init__(self, seed: int = 1) -> None:
        self._library, self._handle = _testing_library(), c_void_p()
        self._thread = threading.current_thread()
        self._callbacks: list[_ProgramStruct] = []
        self._raised: list[BaseException] = []
        self._printed = ""
        _check(self._library.bowline_world_create(as_unsigned("seed", seed), byref(self._handle)))
        self._open.add(self)
        self._real_clock, clock.now = clock.now, lambda: steady_time_ns() / 1e9

    def __enter__(self) -> World:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        if kind is not None and self._handle:
            self._print_report()
        self.close()

    def close(self) -> None:
        """Crashes the nodes that are running, and ends the world."""
        if self._handle:
            _check(self._library.bowline_world_destroy(self._enter()))
            self._handle.value, clock.now = None, self._real_clock
            self._open.remove(self)
            self._callbacks.clear()
            if self._raised:
                raise self._raised.pop()

    @overload
    def start(self, config: Config) -> Node[None]: ...
    @overload
    def start(self, config: Config, make: Callable[[Engine], _P]) -> Node[_P]: ...

    def start(self, config: Config, make: Callable[[Engine], Any] = lambda engine: None) -> Node[Any]:
        """Adds a node. At each of its starts, the world starts an engine, and `make(engine)` returns the program.

        If the program has step(), that is one round of its main loop. Otherwise it is called with each item, and
        without a program the node only polls. If it has close(), that is called when the node's process ends.
        It may start further engines, each with a name of its own. They end with its process.

        For a node that is down, the call replaces the configuration and the program, and keeps the disk.
        """
        node = Node(Config()._with(config, None, None, {}), make)
        start, step, end = (functools.partial(node._process.run, it) for it in (node._start, node._step, node._end))
        calls = self._guarded(start), self._guarded(step), self._guarded(end, end)
        self._callbacks.append(program := _ProgramStruct(ctypes.sizeof(_ProgramStruct), None, *map(_Call, calls)))
        self._call("start", c_string(node._name), byref(program))
        return node

    def remove(self, node: str) -> None:
        """Takes a node out of the world, with its disk, its store and its faults. A running node crashes first."""
        self._call("remove", c_string(node))

    def run_for(self, duration: float) -> None:
        """Lets simulated time pass."""
        self._call("run_for", _signed_ns(duration))

    def run_until(self, condition: Callable[[], object], timeout: float) -> bool:
        """Asks `condition` after each step of a program. After `timeout`, it prints report() and returns False."""
        is_met = c_int()
        self._call("run_until", _Condition(self._guarded(condition)), None, _signed_ns(timeout), byref(is_met))
        if not is_met:
            print("the condition is still false at its deadline", file=sys.stderr)
            self._print_report()
        return bool(is_met)

    def set_link(self, source: str, target: str, *, loss: float = 0, delay: float = 10e-6, jitter: float = 0) -> None:
        """Sets one direction. "*" stands for every node, and "datagrams" for the sender of send_datagram().

        `loss` is from 0 to 1. `jitter` is the most that is added to the delay, which reorders packets.
        """
        self._call("set_link", c_string(source), c_string(target), loss, _signed_ns(delay), _signed_ns(jitter))

    def partition(self, these: Iterable[str], those: Iterable[str]) -> None:
        """Cuts all links between the two lists, which may also have "*", "datagrams" and "etcd"."""
        nodes, others = ([os.fsdecode(name or b"") for name in c_strings(it)] for it in (these, those))
        if nodes and others:
            self.begin_fault(Fault.PARTITION, nodes, others)

    def pause(self, node: str) -> None:
        """Suspends a node's process, as SIGSTOP does."""
        self._call("pause", c_string(node))

    def resume(self, node: str) -> None:
        """Ends a pause."""
        self._call("resume", c_string(node))

    def stop(self, node: str) -> None:
        """Stops a node in order. Its program takes one more step, in which Engine.stop_requested() is true."""
        self._call("stop", c_string(node))

    def crash(self, node: str) -> None:
        """Kills a node's process. The program's close() finds the engine stopped, and has_crashed() true."""
        self._call("crash", c_string(node))

    def cut_power(self, node: str) -> None:
        """Like crash(), and the node's disk loses some of what it has not synced."""
        self._call("cut_power", c_string(node))

    def restart(self, node: str) -> None:
        """Starts a node again. If it is running, it is stopped in order first."""
        self._call("restart", c_string(node))

    def set_disk_full(self, node: str, is_full: bool = True) -> None:
        """Fills a node's disk, so that every write fails, or makes room on it again."""
        self._call("set_disk_full", c_string(node), bool(is_full))

    def set_clock_skew(self, node: str, skew: float) -> None:
        """Sets how far a node's time of day is ahead of the world's. A negative value puts it behind."""
        self._call("set_clock_skew", c_string(node), _signed_ns(skew))

    def begin_fault(self, kind: Fault | ExtendedFault, nodes: str | Iterable[str], others: str | Iterable[str] = (), *,
                    share: float = 0, time: float = 0, bits_per_second: int = 0, buffer_bytes: int = 0,
                    burst_bytes: int = 0, point: str = "", skip: int = 0) -> int:
        """Begins one fault, which stays until end_fault() or heal(). Returns its id.

        `nodes` is the node that has it, or one side of the links that have it. `others` is the other side, by default
        "*". testing::FaultSpec in bowline/testing.hpp says which of the remaining arguments each kind uses.
        """
        these, those = (c_strings([it] if isinstance(it, str) else it) for it in (nodes, others))
        fault = c_uint64()
        spec = FaultSpecStruct(
            ctypes.sizeof(FaultSpecStruct), bits_of("kind", kind), these, len(these), those, len(those), share,
            _signed_ns(time), as_unsigned("bits_per_second", bits_per_second),
            as_unsigned("buffer_bytes", buffer_bytes), as_unsigned("burst_bytes", burst_bytes), c_string(point),
            as_unsigned("skip", skip))
        self._call("begin_fault", byref(spec), byref(fault))
        return fault.value

    def end_fault(self, fault: int) -> None:
        """Ends the fault with this id, unless it has ended already. A node that only it has kept down starts again."""
        self._call("end_fault", as_unsigned("fault", fault))

    def start_random_faults(self, kinds: Fault | ExtendedFault = Fault.ALL, *, extended: ExtendedFault | bool = False,
                            every: float = 0.5, longest: float = 2, keep_running: Iterable[str] = (),
                            staying: float = 0) -> None:
        """Has the seed choose faults until heal(). The nodes in `keep_running` get no crash, restart or power cut.

        It chooses among `kinds` and `extended` together. True stands for ExtendedFault.ALL.

        `every` is the mean time from one fault to the next, and `longest` is how long one lasts at most. `staying` is
        the share of faults that stay until the test ends them.
        """
        bits = bits_of("kinds", kinds)
        if extended:
            bits |= bits_of("extended", ExtendedFault.ALL if extended is True else extended)
        if not bits:
            raise ValueError("kinds is empty: name at least one kind of fault, or give extended=True")
        names = c_strings(keep_running)
        faults = RandomFaultsStruct(ctypes.sizeof(RandomFaultsStruct), bits, as_duration("every", every),
                                    as_duration("longest", longest), names, len(names), staying)
        self._call("start_random_faults", byref(faults))

    def stop_random_faults(self) -> None:
        """Has the seed choose no more faults. Those that are open end when they would have, or stay."""
        self._call("stop_random_faults")

    def heal(self) -> None:
        """Ends all faults, whether set by hand or at random, resets all links, and starts the nodes that are down."""
        self._call("heal")

    def ctl(self, engine: str, command: str, /, **fields: object) -> dict[str, Any]:
        """Gives an engine an operator's command, such as ctl("r2", "force-leader", topic="orders").

        Runs the world until the engine answers. The answer is that of the control socket, and may be a refusal.
        """
        answer = c_char_p()
        self._call("ctl", c_string(engine), c_string(json.dumps({"command": command, **fields})), byref(answer))
        return dict(json.loads(answer.value or b""))

    def send_datagram(self, line: str, data: Data) -> None:
        """Sends a datagram on an ingest's line, which is written as in the configuration."""
        payload = as_bytes(data)
        self._call_anywhere("send_datagram", c_string(line), payload, len(payload))

    def faults(self) -> list[OpenFault]:
        """The faults that have begun and not ended, oldest first."""
        found: list[OpenFault] = []
        fault = ctypes.POINTER(OpenFaultStruct)()
        while True:
            self._call_anywhere("next_fault", found[-1].id if found else 0, byref(fault))
            if not fault:
                return found
            found.append(fault.contents.read())

    def crash_point(self, name: str) -> None:
        """Marks a point at which ExtendedFault.CRASH_IN_STEP and POWER_CUT_IN_STEP can end the calling program.

        Its code then runs on to the end of its step. But nothing reaches the network, etcd, the disk or a store, and
        what it raises is ignored.
        """
        self._call_anywhere("crash_point", c_string(name))

    def has_crashed(self) -> bool:
        """Whether the caller is a program that has crashed. Ask before you note anything in the test's own memory."""
        return bool(self._library.bowline_world_has_crashed(self._enter()))

    def store(self, node: str) -> WorldStore:
        """A node's store. Its program and the test can use it from the node's first start on."""
        return WorldStore(self, node)

    def elapsed(self) -> float:
        """The simulated time since the world was created."""
        return int(self._library.bowline_world_elapsed_ns(self._enter())) / 1e9

    def random(self) -> int:
        """The next 64 bits of a series that depends only on the seed."""
        return int(self._library.bowline_world_random(self._enter()))

    def trace_hash(self) -> int:
        """A hash of all packets so far, with their times. Two runs with the same hash were the same."""
        return int(self._library.bowline_world_trace_hash(self._enter()))

    def report(self) -> str:
        """The seed, the faults so far, and each node's state and last log lines."""
        return str(self._library.bowline_world_report(self._enter()).decode(errors="replace"))

    def _enter(self) -> c_void_p:
        if threading.current_thread() is not self._thread:
            raise WorldError("this world belongs to another thread: give each thread its own")
        if not self._handle:
            raise WorldError("the world is closed: make this call inside its `with`")
        return self._handle

    def _call(self, function: str, *arguments: object) -> None:
        status = getattr(self._library, "bowline_world_" + function)(self._enter(), *arguments)
        if self._raised:
            self._print_report()
            raise self._raised.pop()
        _check(status)

    def _call_anywhere(self, function: str, *arguments: object) -> None:
        """For the calls that a program may make, which must not get the exception that is kept for the test."""
        _check(getattr(self._library, "bowline_world_" + function)(self._enter(), *arguments))

    def _fail_if_raised(self) -> None:
        if self._raised:
            self._library.bowline_world_fail(self._handle, b"a program or a condition has raised an exception")

    def _print_report(self) -> None:
        if (report := self.report()) != self._printed:
            self._printed = report
            sys.stderr.write(report)

    def _guarded(self, call: Callable[[], object], after_failure: Callable[[], object] = bool) -> Callable[..., bool]:
        """A callback that keeps the first exception for the test. Of a crashed program, it keeps only a Ctrl-C.

        It resumes a generator inside its `try`. A function would get a Ctrl-C before that, which ctypes would swallow.
        """
        def serve() -> Generator[bool, object, None]:
            while True:
                try:
                    yield False
                    while True:
                        self._fail_if_raised()  # which the library ignores when a crashed program asks for it
                        yield bool(call())
                except GeneratorExit:
                    return
                except BaseException as failure:
                    if isinstance(failure, KeyboardInterrupt) or not self.has_crashed():
                        self._raised = self._raised or [failure]
                        self._fail_if_raised()
                    with suppress(Exception):
                        after_failure()

        server = serve()
        next(server)
        return server.send
