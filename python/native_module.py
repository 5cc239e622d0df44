"""How pip builds the extension module. Unlike meson.build, it asks only for C++20, so that older compilers work."""

import os
import pathlib
import shlex
import shutil
import sysconfig
from typing import Any

PACKAGE = pathlib.Path(__file__).resolve().parent
HAS_STABLE_ABI = not sysconfig.get_config_var("Py_GIL_DISABLED")


def lacking() -> list[str]:
    """What the build needs and this machine does not have."""
    compilers = [shlex.split(os.environ.get(name) or sysconfig.get_config_var(name) or "c++")[0]
                 for name in ("CC", "CXX")]
    needs = {**{f"the compiler {compiler}": bool(shutil.which(compiler)) for compiler in compilers},
             "Python's headers (libpython3-dev)": os.path.exists(f"{sysconfig.get_path('include')}/Python.h"),
             "the whole source tree": (PACKAGE.parent / "include" / "bowline" / "batch.h").exists()}
    return [what for what, is_there in needs.items() if not is_there]


def check_tools() -> None:
    if missing := lacking():
        raise SystemExit(f"bowline: the extension module needs {' and '.join(missing)}. For a wheel that uses the "
                         "module and the library of an installed libbowline1, set BOWLINE_WHEEL_LIBRARY=none.")


def description() -> dict[str, Any]:
    """The arguments of setuptools.Extension. As one unit, the sources compile sooner, and the module is quicker."""
    sources = sorted(PACKAGE.glob("native/*.cpp"))
    (PACKAGE / "build").mkdir(exist_ok=True)
    (PACKAGE / "build/native.cpp").write_text("".join(f'#include "python/native/{it.name}"\n' for it in sources))
    return {"name": "bowline._native",
            "sources": ["build/native.cpp"],
            "include_dirs": [str(PACKAGE.parent), str(PACKAGE.parent / "include")],
            "define_macros": [("Py_LIMITED_API", "0x030A0000")] if HAS_STABLE_ABI else [],
            "py_limited_api": HAS_STABLE_ABI,
            "extra_compile_args": ["-std=c++20", "-O2", "-g0", "-fvisibility=hidden"],
            "language": "c++"}
