"""What a configured build folder knows: its tests, and the commands that compile and link."""

import dataclasses
import json
import os
import re
import shlex
import subprocess
from pathlib import Path


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    command: list[str]
    environment: dict[str, str]
    folder: Path  # where it runs
    files: list[Path]  # the command's words as paths from the project's root
    needs: list[str]  # ninja's names
    suites: list[str]


@dataclasses.dataclass(frozen=True)
class Unit:
    sources: list[Path]  # several, if it is a batch
    compiler: str  # its shell command, without the input and the outputs


class MesonTree:
    """The current folder is the project's root."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._compiled_for: dict[str, set[Path]] = {}
        self.ask_ninja("build.ninja")  # a meson.build may have changed
        targets = json.loads((folder / "meson-info/intro-targets.json").read_text())
        names = {target["id"]: os.path.relpath(target["filename"][0], folder) for target in targets}
        self.tests = [Test(test["name"], test["cmd"], test["env"], Path(test["workdir"] or folder),
                           [self.from_root(word) for word in test["cmd"]], [names[need] for need in test["depends"]],
                           test["suite"])
                      for test in json.loads((folder / "meson-info/intro-tests.json").read_text())]
        # By the name of the object.
        self.units = {entry["output"]: Unit(self.sources_in(entry["file"]), entry["command"].partition(" -MD ")[0])
                      for entry in json.loads((folder / "compile_commands.json").read_text())}
        self.sources = {source for unit in self.units.values() for source in unit.sources}
        programs = [names[target["id"]] for target in targets if target["type"] == "executable"]
        self.programs = {program: [source for name, unit in self.units.items() if name.startswith(f"{program}.p/")
                                   for source in unit.sources] for program in programs}

    def sources_in(self, name: str) -> list[Path]:
        file = self.from_root(name)
        if not re.search(r"-unity\d+$", file.stem):
            return [file]
        return [self.from_root(source) for source in re.findall(r"#include ?<(.*)>", file.read_text())]

    def from_root(self, name: str) -> Path:
        return Path(os.path.relpath(self.folder / name))

    def ask_ninja(self, *arguments: str) -> str:
        return subprocess.run(["ninja", "-C", self.folder, *arguments], stdout=subprocess.PIPE, text=True,
                              check=True).stdout

    def build(self, targets: list[str], manifest: str = "build.ninja") -> None:
        if targets:  # none means all to ninja
            command = ["ninja", str(self.folder), "-f", manifest, *dict.fromkeys(targets)]
            if status := subprocess.call(["bash", "-c", 'source tools/tasks/build.sh; compile "$@"', *command]):
                raise subprocess.CalledProcessError(status, command)

    def link_command(self, program: str) -> list[str]:
        return shlex.split(self.ask_ninja("-t", "commands", "-s", program).splitlines()[-1])

    def link_inputs(self, program: str) -> list[str]:
        """Objects and libraries: what must be built before that command."""
        lines = self.ask_ninja("-t", "query", program).partition("  outputs:")[0].splitlines()
        return [line.lstrip(" |") for line in lines if line.startswith("    ")]

    def compiled_for(self, target: str) -> set[Path]:
        """The sources that go into it, through libraries too."""
        if target not in self._compiled_for:
            words = self.ask_ninja("-t", "commands", target).split()
            self._compiled_for[target] = {source for name in self.units.keys() & words
                                          for source in self.units[name].sources}
        return self._compiled_for[target]

    def tests_naming(self, file: Path) -> list[Test]:
        """Those with this script, or this built program, in their command."""
        return [test for test in self.tests if file in test.files]
