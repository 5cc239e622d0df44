"""Builds the library that a wheel carries, and makes it independent of the machine that it was built on.

BOWLINE_WHEEL_LIBRARY names one that is built already, or is `none` for a wheel that uses an installed library.
"""

import ctypes.util
import hashlib
import os
import pathlib
import platform
import re
import shutil
import subprocess

TREE = pathlib.Path(__file__).resolve().parents[1]
SMALL = ["-Ddpdk=disabled", "-Detcd=enabled", "-Dmetrics=disabled", "-Dcommand=disabled", "-Dpython=disabled"]
# Every machine that takes a manylinux wheel has these, and a process can have only one of each.
OF_THE_SYSTEM = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|gcc_s|stdc\+\+|z))\.so")
ADVICE = ("To build the library, run `./run deps` in the tree. For a wheel that uses an installed libbowline1, set "
          "BOWLINE_WHEEL_LIBRARY=none.")


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


class Source:
    def __init__(self) -> None:
        self._given = os.environ.get("BOWLINE_WHEEL_LIBRARY", "")
        self._missing = [tool for tool in ["patchelf", "strip", *([] if self._given else ["meson", "ninja"])]
                         if not shutil.which(tool)]
        if self._given:
            self.is_wanted = self._given != "none"
        elif self._missing:  # who has the library needs no tools
            self.is_wanted = self._has_tree() and not (
                os.environ.get("BOWLINE_LIBRARY") or ctypes.util.find_library("bowline"))
        else:
            self.is_wanted = self._has_tree()

    def tools_from_pip(self) -> list[str]:
        """The missing tools that pip can install for the build."""
        return [tool for tool in self._missing if tool != "strip"] if self.is_wanted else []

    def path(self) -> pathlib.Path:
        if self._missing:
            raise SystemExit(f"bowline: {' and '.join(self._missing)} not found. {ADVICE}")
        if self._given:
            if not (os.path.isabs(self._given) and os.path.isfile(self._given)):
                raise SystemExit(f"bowline: BOWLINE_WHEEL_LIBRARY={self._given}: expected the absolute path of "
                                 "libbowline.so.1, or `none`")
            return pathlib.Path(self._given)
        folder = TREE / "build-wheel"
        # The folder of an earlier build may have other options, and tools that pip has removed since.
        again = ["--reconfigure"] if (folder / "build.ninja").exists() else []
        jobs = output_of("bash", TREE / "tools/tasks/jobs.sh", "gcc", "1").strip()
        steps = [["meson", "setup", *again, str(folder), str(TREE), *SMALL],
                 ["meson", "compile", "-j", jobs, "-C", str(folder), "engine/bowline:shared_library"]]
        if any(subprocess.run(step, check=False).returncode != 0 for step in steps):
            raise SystemExit(f"bowline: the library was not built; see above. {ADVICE}")
        return folder / "engine" / "libbowline.so.1"

    @staticmethod
    def _has_tree() -> bool:
        return (TREE / "include" / "bowline" / "bowline.h").exists()


def platform_tag() -> str:
    """The library runs with the C and C++ libraries that it was built with, and with later ones."""
    name, version = platform.libc_ver()
    system = "manylinux_" + "_".join(version.split(".")[:2]) if name == "glibc" else "linux"
    return f"{system}_{platform.machine()}"


def _needed_by(library: pathlib.Path) -> dict[str, pathlib.Path]:
    """All but the system's, also through others, by the name under which they are asked for."""
    found = dict(re.findall(r"^\s*(\S+) => (.+?)(?: \(0x\w+\))?$", output_of("ldd", library), re.MULTILINE))
    if missing := [name for name, path in found.items() if path == "not found"]:
        raise SystemExit(f"bowline: {library} needs {' and '.join(missing)}: install that")
    if any(name.startswith("librte_") for name in found):
        raise SystemExit(f"bowline: {library} has DPDK, whose drivers a wheel cannot carry: build it with "
                         + " ".join(SMALL))
    return {name: pathlib.Path(path).resolve() for name, path in found.items() if not OF_THE_SYSTEM.match(name)}


def _copy_licence(library: pathlib.Path, folder: pathlib.Path) -> None:
    """Debian's, if the library is Debian's."""
    if shutil.which("dpkg-query"):
        owner = subprocess.run(["dpkg-query", "--search", f"*/{library.name}"], check=False, capture_output=True,
                               text=True).stdout.partition(":")[0]
        if owner and (licence := pathlib.Path("/usr/share/doc", owner, "copyright")).exists():
            shutil.copyfile(licence, folder / f"{owner}.copyright")


def carry(library: pathlib.Path, folder: pathlib.Path) -> None:
    """Copies it and what it needs. Those get names of their own: Python's `ssl` must not come upon this libcrypto."""
    folder.mkdir(parents=True)
    needed = _needed_by(library)
    renamed = {name: name.replace(".so", f"-{hashlib.sha256(path.read_bytes()).hexdigest()[:8]}.so", 1)
               for name, path in needed.items()}
    replacements = [word for name in needed for word in ("--replace-needed", name, renamed[name])]
    for name, path in {"libbowline.so.1": library, **{renamed[name]: path for name, path in needed.items()}}.items():
        copy = folder / name
        output_of("strip", "--strip-unneeded", "-o", copy, path)
        # One change at a time: patchelf 0.14 mixes up the strings otherwise.
        for change in (["--set-soname", name], replacements, ["--set-rpath", "$ORIGIN"]):
            if change:
                output_of("patchelf", *change, copy)
    for path in needed.values():
        _copy_licence(path, folder)
