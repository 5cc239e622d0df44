"""Which tests are those of a file: the nearest ones, not all that it could break. Used by check.py."""

import dataclasses
import re
from collections.abc import Iterable
from pathlib import Path

from meson_tree import MesonTree, Test
from source_graph import HEADERS, SOURCES, SourceGraph, our_files, rings

SCRIPTS = (".sh", ".py")


@dataclasses.dataclass(frozen=True)
class Choice:
    why: str = ""
    sources: list[Path] = dataclasses.field(default_factory=list)  # of GoogleTest programs; each can run alone
    whole: list[Test] = dataclasses.field(default_factory=list)  # which meson runs

    def __bool__(self) -> bool:
        return bool(self.sources or self.whole)


def in_tests(file: Path) -> bool:
    return file.parts[0] == "tests"


def is_gtest(file: Path) -> bool:
    return in_tests(file) and file.name.endswith("_test.cpp")


def scripts_of(test: Test) -> list[Path]:
    return [file for file in test.files if file.suffix in SCRIPTS and file.is_file()]


class CodeChooser:
    """Chooses for a C or C++ file."""

    def __init__(self, file: Path, graph: SourceGraph, tree: MesonTree) -> None:
        self.file, self.graph, self.tree = file, graph, tree
        self.tests = [source for source in graph.text if is_gtest(source)]
        # The sources that the compiler reads it for.
        self.sources = {user for ring in rings([file], graph.includers.__getitem__) for user in ring
                        if user.suffix in SOURCES}

    def choose(self) -> Choice:
        if is_gtest(self.file):
            return Choice("it is a test", [self.file])
        return self.by_name() or self.by_includes() or self.by_folder() or self.by_program()

    def own_header(self, file: Path) -> list[Path]:
        """What a source implements: its namesake, or the first include, for a class that spans several files."""
        if file.suffix in HEADERS:
            return []
        near = [header for header in self.graph.includes[file] if header.parent == file.parent
                or (file.parts[0], header.parts[0]) == ("engine", "include")]
        return [header for header in near if header.stem == file.stem] or near[:1]

    def reached_by(self, targets: Iterable[str]) -> bool:
        return any(self.sources & self.tree.compiled_for(target) for target in targets)

    def built_from_it(self, tests: Iterable[Path]) -> list[Path]:
        """A test whose program lacks the file would pass whatever is in it. Of other build folders we cannot tell."""
        def programs(test: Path) -> list[str]:
            return [program for program, parts in self.tree.programs.items() if test in parts]

        found = sorted(test for test in set(tests) if not programs(test) or self.reached_by(programs(test)))
        return [test for test in found if test.parts[1] == self.file.parts[0]] or found  # its own layer's are enough

    def is_mirror(self, test: Path) -> bool:
        name = Path(*test.parent.parts[1:], test.stem.removesuffix("_test"))
        return any(name.with_suffix(suffix) in self.graph.text for suffix in SOURCES + HEADERS)

    def mirrors(self, file: Path) -> list[Path]:
        """x_test.cpp, and x_something_test.cpp unless that is another file's mirror."""
        folder = Path("tests", file.parent)
        return [test for test in self.tests if test.name.startswith(f"{file.stem}_") and test.parent == folder
                and (test.stem == f"{file.stem}_test" or not self.is_mirror(test))]

    def by_name(self) -> Choice:
        for file in (self.file, *self.own_header(self.file)):
            if tests := self.built_from_it(self.mirrors(file)):
                return Choice(f"the tests that mirror {file}", tests)
        # The simulator's tests drive the layers below it. A namesake that mirrors another file is about that one.
        return Choice("the tests of that name", self.built_from_it(
            test for test in self.tests if test.name == f"{self.file.stem}_test.cpp"
            and test.parts[1] in (self.file.parts[0], "sim") and not self.is_mirror(test)))

    def including(self, files: list[Path]) -> list[Path]:
        """The tests that include one of these, themselves or through a header of the tests."""
        def tests_own(used: Path) -> list[Path]:
            return [user for user in self.graph.includers[used] if in_tests(user)]

        return self.built_from_it(user for ring in rings(files, tests_own) for user in ring if is_gtest(user))

    def by_includes(self) -> Choice:
        itself = [self.file, *self.own_header(self.file)]
        if tests := self.including(itself):
            return Choice(f"the tests that include {itself[-1]}", tests)
        for ring in rings(itself, lambda used: self.graph.includers[used] + self.own_header(used)):
            mirrors = self.built_from_it(test for user in ring for test in self.mirrors(user))
            if tests := mirrors or self.including(ring):
                return Choice("it has no test of its own; those of the nearest code that uses it", tests)
        return Choice()

    def by_folder(self) -> Choice:
        if in_tests(self.file):
            return Choice("the tests of its program", [part for program in self.programs()
                                                       for part in self.tree.programs[program] if is_gtest(part)])
        for folder in (Path("tests", parent) for parent in self.file.parents[:-1]):
            tests = self.built_from_it(test for test in self.tests if test.parent == folder)
            whole = [test for test in self.tree.tests
                     if any(script.parent == folder for script in scripts_of(test)) and self.reached_by(test.needs)]
            if tests or whole:
                return Choice(f"it has no test of its own; those in {folder} that are built from it", tests, whole)
        return Choice()

    def programs(self) -> list[str]:
        return [program for program, parts in self.tree.programs.items() if self.sources & set(parts)]

    def by_program(self) -> Choice:
        programs = self.programs()
        running = [test for test in self.tree.tests if any(self.tree.folder / name in test.files for name in programs)]
        needing = [test for test in self.tree.tests if set(programs) & set(test.needs)]
        word = re.compile(rf"\b({'|'.join(re.escape(Path(name).name) for name in programs)})\b", re.IGNORECASE)
        return Choice("the tests that run its program", whole=(
            running
            or [test for test in needing if test.name in self.file.parent.parts]
            or [test for test in needing if any(word.search(script.read_text()) for script in scripts_of(test))]
            or needing))


def choose_by_scripts(file: Path, tree: MesonTree) -> Choice:
    """For a script or data: the tests that run it, else those that it is named after, else the nearest that name it."""
    def is_above(test: Test) -> bool:
        return any(script.parent in file.parents for script in scripts_of(test))

    as_a_case = [test for test in tree.tests if file.stem in test.command and is_above(test)]
    if tests := tree.tests_naming(file) or as_a_case:
        return Choice("the tests that run it", whole=tests)
    if tests := [test for test in tree.tests if file.with_suffix(".sh") in scripts_of(test)]:
        return Choice("the tests of the script that has its name", whole=tests)
    if tests := [test for test in tree.tests if test.name in file.parent.parts and scripts_of(test)
                 and (is_above(test) or not in_tests(file))]:
        return Choice("the test that its folder is named after", whole=tests)

    texts = {script: script.read_text(errors="replace") for script in our_files("tests") if script.suffix in SCRIPTS}

    def users(used: Path) -> list[Path]:
        """Many folders have a lib.sh, so a bare name counts only in the file's own."""
        anywhere = re.compile(rf"(?<![\w.-]){re.escape('/'.join(used.parts[-2:]))}(?![\w.-])")
        beside = re.compile(rf"(?<![\w.-]){re.escape(used.name)}(?![\w.-])"
                            + (rf"|^(import|from) {re.escape(used.stem)}\b" if used.suffix == ".py" else ""), re.M)
        return [script for script, text in texts.items()
                if anywhere.search(text) or (script.parent == used.parent and beside.search(text))]

    for ring in rings([file], users):
        if tests := [test for test in tree.tests if set(scripts_of(test)) & set(ring)]:
            return Choice("the tests whose scripts name it", whole=tests)
    return Choice("the test that it is named after",
                  whole=[test for test in tree.tests if file.name.startswith(f"{test.name}_") and is_above(test)])
