"""Finds and loads the extension module. Like the library, it is not needed before the first engine."""

from __future__ import annotations

import ctypes
import functools
import os
import sys
from importlib.machinery import EXTENSION_SUFFIXES, ExtensionFileLoader, ModuleSpec
from types import ModuleType

from ._errors import Error
from ._library import library, library_path

_INTERFACE = 1  # as in python/native/module.cpp
_NAME, _FILE = "bowline._native", "_native.abi3.so"


def _folder_of_library() -> str:
    path = library_path()
    if "/" not in path:  # the system's loader has found it
        found = (ctypes.c_char_p * 4)()  # a Dl_info, which begins with the path
        ctypes.CDLL(None).dladdr(library().bowline_version, found)
        path = os.fsdecode(found[0] or b"")
    return os.path.dirname(os.path.realpath(path))


def _candidates() -> list[str]:
    """A wheel has its own. Otherwise the library has one, installed or in its build directory, or this tree has."""
    package, folder = os.path.dirname(os.path.abspath(__file__)), _folder_of_library()
    tree = os.path.dirname(os.path.dirname(package))
    return [*(f"{package}/_native{suffix}" for suffix in EXTENSION_SUFFIXES),
            f"{folder}/bowline/{_FILE}", f"{os.path.dirname(folder)}/python/{_FILE}",
            *(f"{tree}/{build}/python/{_FILE}" for build in ("build", "build-test", "build-demo"))]


def _load(path: str) -> ModuleType:
    loader = ExtensionFileLoader(_NAME, path)
    module = loader.create_module(ModuleSpec(_NAME, loader, origin=path))
    module.__file__ = path
    loader.exec_module(module)
    if getattr(module, "INTERFACE", None) != _INTERFACE:
        raise ImportError("it belongs to another version of the package")
    return module


def _load_own() -> ModuleType:
    """Loads the module that pip has built for this very interpreter."""
    try:
        return _load(f"{os.path.dirname(os.path.abspath(__file__))}/_native{EXTENSION_SUFFIXES[0]}")
    except ImportError as error:
        raise Error(f"a free-threaded Python needs an extension module of its own ({error}): install a C++ compiler, "
                    "and then install the package with this Python's pip") from error


@functools.cache
def extension() -> ModuleType:
    """_native.pyi describes it."""
    if "t" in sys.abiflags:  # free-threaded, so it has no stable ABI, and a module for that one could crash it
        return _load_own()
    failures = []
    for path in dict.fromkeys(filter(os.path.exists, _candidates())):
        try:
            return _load(path)
        except ImportError as error:
            failures.append(f"{path} ({error})")
    what = (f"cannot use {' or '.join(failures)}" if failures
            else f"neither the package nor {library_path()} has {_FILE}")
    raise Error(f"{what}: install a C++ compiler and Python's headers, such as libpython3-dev, and then install the "
                "package again with pip, or run `./run build` in its source tree")
