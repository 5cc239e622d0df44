#!/usr/bin/env python3
"""Two nodes greet each other over shared memory. Run `hello.py a` in one terminal and `hello.py b` in another."""

import argparse

import bowline

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("name", choices=["a", "b"])
parser.add_argument("device", nargs="?", default="host:hello")
arguments = parser.parse_args()

with bowline.Engine(name=arguments.name, device=arguments.device) as engine:
    other = engine.peer("b" if arguments.name == "a" else "a")
    other.send(f"hello from {arguments.name}".encode())  # it waits in the engine until the other one is there
    for item in engine:
        if isinstance(item, bowline.Message):
            print(f"message {item.number}: {item.data.decode()}")
            break
    other.flush()
