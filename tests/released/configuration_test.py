#!/usr/bin/env python3
"""The configuration files that released versions took (RELEASE/configuration) are read by this one, and mean the same:
RELEASE/values.json has the value of every key of each, as the C interface gives it. "FILE as NAME" is one of the nodes
that a file describes.

usage: configuration_test.py LIBRARY FOLDER     LIBRARY: libbowline.so; FOLDER: that of assemble.py
"""

import ctypes
import json
import pathlib
import sys


def library(path):
    bowline = ctypes.CDLL(path)
    bowline.bowline_last_error.restype = ctypes.c_char_p
    bowline.bowline_config_load.argtypes = [ctypes.c_char_p, ctypes.POINTER(ctypes.c_void_p)]
    bowline.bowline_config_get.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_char_p, ctypes.c_size_t,
                                           ctypes.c_void_p]
    bowline.bowline_config_set.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_char_p]
    bowline.bowline_config_validate.argtypes = [ctypes.c_void_p]
    bowline.bowline_config_destroy.argtypes = [ctypes.c_void_p]
    return bowline


def values_of(bowline, file, node, keys):
    """What the file sets each key to, as text."""
    config = ctypes.c_void_p()

    def call(status):
        if status != 0:
            raise AssertionError(f"{file}: {bowline.bowline_last_error().decode()}")

    call(bowline.bowline_config_load(str(file).encode(), ctypes.byref(config)))
    if node:
        call(bowline.bowline_config_set(config, b"name", node.encode()))
    call(bowline.bowline_config_validate(config))
    values = {}
    for key in keys:
        text = ctypes.create_string_buffer(256)
        call(bowline.bowline_config_get(config, key.encode(), text, len(text), None))
        values[key] = text.value.decode()
    bowline.bowline_config_destroy(config)
    return values


def main():
    bowline = library(sys.argv[1])
    releases = [path.parent for path in pathlib.Path(sys.argv[2]).glob("*/values.json")]
    checked = 0
    for release in releases:
        for name, expected in json.loads((release / "values.json").read_text()).items():
            file, _, node = name.partition(" as ")
            found = values_of(bowline, release / "configuration" / file, node, expected)
            assert found == expected, f"{release.name}/{name}: {found} is not {expected}"
            checked += 1
    assert checked >= 5, f"only {checked} configurations"
    print(f"{checked} configurations mean what they meant")


if __name__ == "__main__":
    main()
