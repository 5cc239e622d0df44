"""Our C and C++ files, and which includes which. Paths are relative to the project's root, the current folder."""

import collections
import os
import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

SOURCES = (".c", ".cpp")
HEADERS = (".h", ".hpp")
# Build folders, what dpkg-buildpackage leaves, and what is kept of a release.
NOT_OURS = re.compile(r"build(-[^/]*)?|obj-[^/]*|debian|bench-report|python/build|java/(.*/)?target|\.git"
                      r"|tests/released/\d[^/]*")
INCLUDE = re.compile(r'^\s*#\s*include\s*["<]([^">]+)[">]', re.MULTILINE)


def our_files(top: str = ".") -> list[Path]:
    found = []
    for folder, folders, names in os.walk(top):
        folders[:] = [name for name in folders
                      if name != "__pycache__" and not NOT_OURS.fullmatch(str(Path(folder, name)))]
        found += [Path(folder, name) for name in names]
    return sorted(file for file in found if file.is_file())


def rings(start: Iterable[Path], neighbours: Callable[[Path], Iterable[Path]]) -> Iterator[list[Path]]:
    """Yields `start`, then the files one step away from it, and so on; each file once."""
    ring = sorted(set(start))
    seen = set(ring)
    while ring:
        yield ring
        ring = sorted({other for file in ring for other in neighbours(file)} - seen)
        seen.update(ring)


class SourceGraph:
    """Read from the text, so an include counts whatever #if it is under."""

    def __init__(self) -> None:
        self.text = {file: file.read_text(errors="replace") for file in our_files() if file.suffix in SOURCES + HEADERS}
        self.includes: dict[Path, list[Path]] = {file: [] for file in self.text}  # in the file's order
        self.includers: dict[Path, list[Path]] = collections.defaultdict(list)
        for file, text in self.text.items():
            for name in INCLUDE.findall(text):
                places = (Path(os.path.normpath(folder / name)) for folder in (file.parent, Path(), Path("include")))
                if header := next((place for place in places if place in self.text), None):
                    self.includes[file].append(header)
                    self.includers[header].append(file)

    def seen_by(self, files: Iterable[Path]) -> set[Path]:
        """These files and all that they include, directly or not."""
        return {file for ring in rings(files, self.includes.__getitem__) for file in ring}
