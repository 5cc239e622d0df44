"""Puts the library into the wheel. pyproject.toml has the rest."""

import importlib
import os
import pathlib
import shutil
import sys
from typing import Any

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import carried_library  # noqa: E402

setuptools: Any = importlib.import_module("setuptools")  # it has no types
LIBRARY = carried_library.Source()


class Distribution(setuptools.Distribution):  # type: ignore[misc]
    def has_ext_modules(self) -> bool:
        return LIBRARY.is_wanted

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
            carried_library.carry(LIBRARY.path(), package / "lib")


class Wheel:
    def get_tag(self) -> tuple[str, str, str]:
        """ctypes loads the library, so one wheel serves every Python."""
        return "py3", "none", carried_library.platform_tag() if LIBRARY.is_wanted else "any"


setuptools.setup(distclass=Distribution)
