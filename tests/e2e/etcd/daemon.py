"""A program on the C interface that starts in FOLDER and then leaves it. Usage: daemon.py LIBRARY FOLDER

Each line of input is a whole configuration in JSON. The first starts the engine, and the others reload it. It answers
each with the list of changes.
"""

import ctypes
import json
import os
import sys

ON_CHANGE = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_char_p, ctypes.c_int)


def main(library, folder):
    lib, engine = ctypes.CDLL(library), ctypes.c_void_p()
    lib.bowline_last_error.restype = ctypes.c_char_p

    def check(status):
        if status != 0:
            sys.exit(lib.bowline_last_error().decode())

    def read_config():
        config = ctypes.c_void_p()
        check(lib.bowline_config_create(ctypes.byref(config)))
        for key, value in json.loads(sys.stdin.readline()).items():
            check(lib.bowline_config_set(config, key.encode(), value.encode()))
        return config

    os.chdir(folder)
    check(lib.bowline_engine_start(read_config(), ctypes.byref(engine)))
    os.chdir("/")
    changes = []
    on_change = ON_CHANGE(lambda _context, what, _needs_restart: changes.append(what.decode()))
    while True:
        print(json.dumps(changes), flush=True)
        changes.clear()
        check(lib.bowline_engine_reload(engine, read_config(), on_change, None))


if __name__ == "__main__":
    main(*sys.argv[1:])
