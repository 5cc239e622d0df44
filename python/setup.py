"""Puts the extension module and the library into the wheel. pyproject.toml has the rest."""

import importlib
import os
import pathlib
import shutil
import sys
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import carried_library  # noqa: E402
import native_module  # noqa: E402

setuptools: Any = importlib.import_module("setuptools")  # it has no types
LIBRARY = carried_library.Source()
HAS_MODULE = LIBRARY.is_wanted or not native_module.lacking()  # otherwise it uses that of the installed library


class Distribution(setuptools.Distribution):  # type: ignore[misc]
    def get_command_class(self, command: str) -> Any:
        """The class of `bdist_wheel` has moved from one package to another, so it is not imported."""
        base = super().get_command_class(command)
        mixin = {"build_py": BuildPy, "bdist_wheel": Wheel}.get(command)
        return type(command, (mixin, base), {}) if mixin else base


class BuildPy:
    build_lib: str

    def run(self) -> None:
        package = pathlib.Path(self.build_lib, "bowline")
        shutil.rmtree(package, ignore_errors=True)  # of an earlier build
        super().run()  # type: ignore[misc]
        if LIBRARY.is_wanted:
            native_module.check_tools()  # before the long build
            carried_library.carry(LIBRARY.path(), package / "lib")


class Wheel:
    def get_tag(self) -> tuple[str, str, str]:
        """With the stable ABI, one wheel serves every Python."""
        if not HAS_MODULE:
            return "py3", "none", "any"
        python, abi = ("cp310", "abi3") if native_module.HAS_STABLE_ABI else super().get_tag()[:2]  # type: ignore[misc]
        return python, abi, carried_library.platform_tag()


setuptools.setup(distclass=Distribution,
                 ext_modules=[setuptools.Extension(**native_module.description())] if HAS_MODULE else [])
