"""Builds a GoogleTest program with only some of its tests, since its whole batch takes long to compile."""

import re
import subprocess
from pathlib import Path

from choose_tests import is_gtest
from meson_tree import MesonTree

# With a builddir of its own, ninja keeps these records apart from those of meson's build. The large precompiled header
# would take longer to bring up to date than it saves one unit.
MANIFEST = """builddir = {folder}
rule compile
  command = BOWLINE_PRECOMPILED=precompiled_libraries.hpp {compiler} -MD -MQ $out -MF $out.d -o $out -c $in
  deps = gcc
  depfile = $out.d
  description = Compiling the chosen tests
build {folder}/tests.o: compile {folder}/tests.cpp
"""


def is_needed_by(other: str, chosen: str) -> bool:
    """Whether the text of another test source has the program's main(), or the parameters of the chosen tests."""
    instantiated = re.findall(r"\bINSTANTIATE_TEST_SUITE_P\(\s*\w*,\s*(\w+)", other)
    return bool(re.search(r"^int main\(", other, re.M) or set(instantiated) & set(re.findall(r"TEST_P\((\w+)", chosen)))


def compile_part(tree: MesonTree, unit: str, sources: list[Path]) -> str:
    """Compiles some sources of a batch, with its flags. Returns the name of the object."""
    folder = f"{unit}.part"
    (tree.folder / folder).mkdir(exist_ok=True)
    batch = tree.folder / folder / "tests.cpp"
    text = "".join(f"#include <{source.resolve()}>\n" for source in sources)
    if not batch.exists() or batch.read_text() != text:
        batch.write_text(text)
    compiler = tree.units[unit].compiler.replace("$", "$$")
    batch.with_name("build.ninja").write_text(MANIFEST.format(folder=folder, compiler=compiler))
    tree.build([f"{folder}/tests.o"], f"{folder}/build.ninja")
    return f"{folder}/tests.o"


def link_part(tree: MesonTree, program: str, tests: list[Path], also: list[str]) -> Path:
    """Links the program without its other tests, beside the whole one so that it finds the same libraries. It builds
    the targets in `also` too."""
    chosen = "".join(test.read_text() for test in tests)
    left_out = {source for source in tree.programs[program]
                if is_gtest(source) and source not in tests and not is_needed_by(source.read_text(), chosen)}
    inputs = tree.link_inputs(program)
    reduced = {name: [source for source in unit.sources if source not in left_out]
               for name in inputs if (unit := tree.units.get(name)) and left_out & set(unit.sources)}
    tree.build([name for name in inputs + also if name not in reduced and name != program])
    part = f"{program}-part"
    instead = {name: [compile_part(tree, name, sources)] if sources else [] for name, sources in reduced.items()}
    instead[program] = [part]
    subprocess.run([new for word in tree.link_command(program) for new in instead.get(word, [word])], cwd=tree.folder,
                   check=True)
    return (tree.folder / part).resolve()
