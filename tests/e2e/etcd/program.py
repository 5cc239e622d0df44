"""A program on the C interface that streams numbered messages to every peer. Usage: program.py LIBRARY KEY=VALUE...

It answers each line of input with its state as JSON. After the line `freeze` it does not poll until the next one. It
stops at the end of input. With PROGRAM_IS_QUIET in the environment it sends nothing.
"""

import collections
import ctypes
import json
import os
import pathlib
import select
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
import c_interface


class Member(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), *((name, ctypes.c_char_p) for name in ("name", "address", "source", "refusal")),
                ("incarnation", ctypes.c_uint64), ("since_ns", ctypes.c_int64), ("listed", ctypes.c_uint32),
                ("answers", ctypes.c_uint32)]


ON_MEMBER = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.POINTER(Member))
PEER_UP, VIEW_CHANGED = 0, 4


def main(library, *settings):
    os.environ["BOWLINE_LIBRARY"] = library
    lib = c_interface.load()
    lib.bowline_peer_name.argtypes, lib.bowline_peer_name.restype = [ctypes.c_void_p], ctypes.c_char_p
    config, engine = ctypes.c_void_p(), ctypes.c_void_p()
    sent, received, upsets = {}, collections.Counter(), collections.Counter()

    def check(status):
        if status != 0:
            sys.exit(lib.bowline_last_error().decode())

    def on_message(_context, message):
        name = lib.bowline_peer_name(message[0].peer).decode()
        received[name] += 1
        if int(ctypes.string_at(message[0].data, message[0].length)) != received[name]:
            upsets[name] += 1

    def on_event(_context, event):
        if event[0].kind == PEER_UP:
            sent.setdefault(event[0].peer, 0)
        elif event[0].kind != VIEW_CHANGED:
            upsets[lib.bowline_peer_name(event[0].peer).decode()] += 1

    def report():
        members = []

        def on_member(_context, member):
            members.append({name: getattr(member[0], name) for name, _ in Member._fields_})

        check(lib.bowline_engine_members(engine, ON_MEMBER(on_member), None))
        print(json.dumps({"members": members, "received": received, "upsets": upsets}, default=bytes.decode), flush=True)

    check(lib.bowline_config_create(ctypes.byref(config)))
    for setting in settings:
        check(lib.bowline_config_set(config, *setting.encode().split(b"=", 1)))
    check(lib.bowline_engine_start(config, ctypes.byref(engine)))
    handler = c_interface.Handler(
        ctypes.sizeof(c_interface.Handler), None, c_interface.ON_MESSAGE(on_message), c_interface.ON_EVENT(on_event))
    line, quiet = "", "PROGRAM_IS_QUIET" in os.environ
    while True:
        if line == "freeze\n" or select.select([sys.stdin], [], [], 0.05 if quiet else 0.005)[0]:
            if not (line := sys.stdin.readline()):
                return check(lib.bowline_engine_destroy(engine))
            report()
            if line == "freeze\n":
                continue
        for peer in () if quiet else sent:
            text = b"%d" % (sent[peer] + 1)
            sent[peer] += lib.bowline_peer_send(peer, text, len(text), None) == 0
        check(lib.bowline_engine_poll(engine, handler, 256, None))


if __name__ == "__main__":
    main(*sys.argv[1:])
