"""The build backend: that of setuptools, which also asks pip for the tools that this machine lacks."""

import importlib
from typing import Any

import carried_library

_setuptools: Any = importlib.import_module("setuptools.build_meta")  # it has no types


def get_requires_for_build_wheel(config_settings: dict[str, Any] | None = None) -> list[str]:
    return [*_setuptools.get_requires_for_build_wheel(config_settings), *carried_library.Source().tools_from_pip()]


def __getattr__(hook: str) -> Any:
    return getattr(_setuptools, hook)
