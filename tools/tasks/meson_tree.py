"""What a configured build folder knows: its tests, and the commands that compile and link."""

import dataclasses
import json
import os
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


class MesonTree:
    """The current folder is the project's root."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._compiled_for: dict[str, set[Path]] = {}
        self.ask_ninja("build.ninja")  # a meson.build may have changed
        targets = json.loads((folder / "meson-info/intro-targets.json").read_text())
        names = {target["id"]: os.path.relpath(target["filename"][0], folder) for target in targets}
        parts = {target["id"]: [self.from_root(source) for part in target["target_sources"]
                                for source in part.get("sources", []) + part.get("unity_sources", [])]
                 for target in targets}
        self.sources = {source for sources in parts.values() for source in sources}
        self.programs = {names[target["id"]]: parts[target["id"]]
                         for target in targets if target["type"] == "executable"}
        self.tests = [Test(test["name"], test["cmd"], test["env"], Path(test["workdir"] or folder),
                           [self.from_root(word) for word in test["cmd"]], [names[need] for need in test["depends"]],
                           test["suite"])
                      for test in json.loads((folder / "meson-info/intro-tests.json").read_text())]
        # Batched sources have no object of their own.
        self.source_of: dict[str, Path] = {
            entry["output"]: self.from_root(entry["file"])
            for entry in json.loads((folder / "compile_commands.json").read_text())}

    def from_root(self, name: str) -> Path:
        return Path(os.path.relpath(self.folder / name))

    def ask_ninja(self, *arguments: str) -> str:
        return subprocess.run(["ninja", "-C", self.folder, *arguments], stdout=subprocess.PIPE, text=True,
                              check=True).stdout

    def build(self, targets: list[str]) -> None:
        if targets:  # none means all to ninja
            jobs = int(subprocess.check_output([Path(__file__).with_name("jobs.sh"), "gcc"]))
            subprocess.run(["ninja", "-C", self.folder, f"-j{jobs}", *dict.fromkeys(targets)], check=True)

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
            self._compiled_for[target] = {self.source_of[word] for word in words if word in self.source_of}
        return self._compiled_for[target]

    def tests_naming(self, file: Path) -> list[Test]:
        """Those with this script, or this built program, in their command."""
        return [test for test in self.tests if file in test.files]
