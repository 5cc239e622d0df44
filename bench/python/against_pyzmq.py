#!/usr/bin/env python3
"""Moves batches of messages from one process to another, with the package `bowline` and with pyzmq in turns.

Prints the median of each way's messages per second, and of its ratio to the faster way of pyzmq in the same round.
Each receiver gets every message as `bytes` in a loop of its own. The clock runs there, from the first to the last.
"""

import argparse
import asyncio
import functools
import importlib
import multiprocessing
import os
import statistics
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import bowline

zmq: Any = importlib.import_module("zmq")


class Load(NamedTuple):
    folder: str
    batch: list[bytes]
    batches: int

    def size(self) -> int:
        return sum(map(len, self.batch)) * self.batches


def engine(name: str, load: Load) -> bowline.Engine:
    return bowline.Engine(name=name, device=f"host:{load.folder}/group", control_socket="none", suspect_after="60s")


def send_with_bowline(load: Load) -> None:
    with engine("sender", load) as node:
        peer = node.peer("receiver")
        for _ in range(load.batches):
            peer.send_all(load.batch)
        peer.flush()


def receive_lists(load: Load) -> float:
    left, began = load.size(), 0.0
    with engine("receiver", load) as node:
        while left:
            for item in node.poll(None):
                if isinstance(item, bowline.Message):
                    began = began or time.perf_counter()
                    left -= len(item.data)
        return time.perf_counter() - began


def receive_in_a_loop(load: Load) -> float:
    left, began = load.size(), 0.0
    with engine("receiver", load) as node:
        for item in node:
            if isinstance(item, bowline.Message):
                began = began or time.perf_counter()
                if not (left := left - len(item.data)):
                    break
        return time.perf_counter() - began


def receive_with_asyncio(load: Load) -> float:
    async def receive() -> float:
        left, began = load.size(), 0.0
        async with engine("receiver", load) as node:
            async for item in node:
                if isinstance(item, bowline.Message):
                    began = began or time.perf_counter()
                    if not (left := left - len(item.data)):
                        break
            return time.perf_counter() - began

    return asyncio.run(receive())


def send_with_zmq(as_parts: bool, load: Load) -> None:
    with zmq.Context() as context, context.socket(zmq.PUSH) as socket:
        socket.connect(f"ipc://{load.folder}/socket")
        send = socket.send
        for _ in range(load.batches):
            if as_parts:
                socket.send_multipart(load.batch)
            else:
                for message in load.batch:
                    send(message)
        # libzmq drops what its receiver has yet to read when an ipc connection closes.
        while not os.path.exists(f"{load.folder}/received"):
            time.sleep(0.01)


def receive_with_zmq(as_parts: bool, load: Load) -> float:
    left = load.size()
    with zmq.Context() as context, context.socket(zmq.PULL) as socket:
        socket.bind(f"ipc://{load.folder}/socket")
        socket.poll()
        began, receive = time.perf_counter(), socket.recv
        while left and as_parts:
            for message in socket.recv_multipart():
                left -= len(message)
        while left:
            left -= len(receive())
        seconds = time.perf_counter() - began
        os.mkdir(f"{load.folder}/received")
        return seconds


Way = tuple[Callable[[Load], None], Callable[[Load], float]]
WAYS: dict[str, Way] = {
    "pyzmq, send and recv": (functools.partial(send_with_zmq, False), functools.partial(receive_with_zmq, False)),
    "pyzmq, multipart": (functools.partial(send_with_zmq, True), functools.partial(receive_with_zmq, True)),
    "bowline, poll": (send_with_bowline, receive_lists),
    "bowline, for": (send_with_bowline, receive_in_a_loop),
    "bowline, async for": (send_with_bowline, receive_with_asyncio),
}


def rates(batch: list[bytes], batches: int) -> Iterator[tuple[str, float]]:
    """One round."""
    for name, (send, receive) in WAYS.items():
        with tempfile.TemporaryDirectory() as folder:
            load = Load(folder, batch, batches)
            sender = multiprocessing.get_context("fork").Process(target=send, args=(load,), daemon=True)
            sender.start()
            seconds = receive(load)
            sender.join()
            if sender.exitcode != 0:
                raise SystemExit(f"the sender of '{name}' has failed")
        yield name, len(batch) * batches / seconds


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--size", type=positive, default=64, help="bytes in a message")
    parser.add_argument("--batch", type=positive, default=256, help="messages in a batch")
    parser.add_argument("--batches", type=positive, default=1000, help="batches of each way in a round")
    parser.add_argument("--rounds", type=positive, default=7, help="turns of each way")
    arguments = parser.parse_args()
    batch = [bytes([number % 256]) * arguments.size for number in range(arguments.batch)]
    rounds = [dict(rates(batch, arguments.batches)) for _ in range(arguments.rounds)]
    print(f"pyzmq {zmq.__version__} over ipc, bowline {bowline.version()} on host")
    print(f"{'way':22}{'messages/s':>12}{'ratio':>8}  least and most")
    for name in WAYS:
        ratios = [one[name] / max(one[way] for way in WAYS if way.startswith("pyzmq")) for one in rounds]
        print(f"{name:22}{statistics.median(one[name] for one in rounds):12,.0f}{statistics.median(ratios):8.2f}"
              f"  {min(ratios):.2f} {max(ratios):.2f}")


if __name__ == "__main__":
    main()
