"""The compiler launcher on a tiny project: what an edit recompiles, and that no object is ever out of date."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from left_out import leave_out  # noqa: E402

TASKS = pathlib.Path(__file__).resolve().parents[2] / "tools/tasks"
CLANG = next(filter(shutil.which, ["clang++-14", "clang++-19", "clang++"]), "clang++")
PROJECT = {
    "tools/tasks/precompiled_libraries.hpp": "#include <cstdio>\n",
    "tools/tasks/precompiled.hpp": '#include "precompiled_libraries.hpp"\n'
                                   '#include "net/rtt.hpp"\n#include "net/window.hpp"\n#include "net/idle.hpp"\n',
    "net/units.hpp": "#pragma once\nconstexpr int kTick = 1;\n",
    "net/rtt.hpp": '#pragma once\n#include "units.hpp"\nconstexpr int kRto = 10 * kTick;\n',
    "net/window.hpp": "#pragma once\nnamespace bowline { inline int initial = 4; }\n",
    "net/idle.hpp": "#pragma once\nconstexpr int kIdle = 7;\n",
    "net/rtt.cpp": '#include "net/rtt.hpp"\nint rto() { return kRto; }\n',
    "net/main.cpp": '#include <cstdio>\n#include "net/window.hpp"\nint rto();\n'
                    'int main() { std::printf("%d %d", rto(), bowline::initial); }\n',
    "build/batch.cpp": "#include<@ROOT@/build/../net/rtt.cpp>\n",
    "build/build.ninja": """
rule compile
  command = '@ROOT@/tools/tasks/compiler.sh' @CXX@ '-I@ROOT@/build/layer' -std=c++20 -O0 $
      -MD -MQ $out -MF $out.d -o $out -c $in
  deps = gcc
  depfile = $out.d
  description = Compiling $out
rule link
  command = @CXX@ -o $out $in
build rtt.o: compile batch.cpp
build main.o: compile ../net/main.cpp
build program: link rtt.o main.o
""",
}


class Project(unittest.TestCase):
    def setUp(self):
        for program in self.programs:
            if not shutil.which(program):
                leave_out(self, f"needs {program}")
        self.root = pathlib.Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.root)
        for name, text in PROJECT.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text.replace("@ROOT@", str(self.root)).replace("@CXX@", self.programs[0]))
        for name in ("compiler.sh", "prune_depfile.py"):
            shutil.copy(TASKS / name, self.root / "tools/tasks")
        (self.root / "build/layer").mkdir()
        (self.root / "build/layer/net").symlink_to(self.root / "net")
        self.environment = {"PATH": os.environ["PATH"], "CCACHE_DIR": str(self.root / "cache"),
                            "CCACHE_SLOPPINESS": "include_file_mtime,include_file_ctime"}  # every file here is new
        if "ccache" not in self.programs:
            self.environment["BASH_FUNC_command%%"] = '() { [[ $2 != ccache ]] && builtin command "$@"; }'

    def run_in_build(self, *command, status=0):
        done = subprocess.run(command, cwd=self.root / "build", env=self.environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def expect(self, compiled, printed):
        said = self.run_in_build("ninja")
        self.assertEqual(" ".join(sorted(re.findall(r"Compiling (\w+)\.o", said))), compiled, said)
        self.assertEqual(self.run_in_build("./program"), printed)

    def edit(self, name, old, new):
        (self.root / name).write_text((self.root / name).read_text().replace(old, new))

    def precompiled(self):
        return {file.name: file.stat().st_mtime_ns for file in self.root.glob("build/precompiled/*/*.gch")}


class Always:
    def test_an_edit_recompiles_only_the_units_that_include_the_header(self):
        self.expect("main rtt", "10 4")
        large = self.precompiled()
        self.assertEqual(list(large), ["precompiled.hpp.gch"])
        self.edit("net/idle.hpp", "7", "8")
        self.expect("", "10 4")
        self.edit("net/units.hpp", "1", "2")
        self.expect("rtt", "20 4")
        both = self.precompiled()
        self.assertEqual(both.keys() - large.keys(), {"precompiled_libraries.hpp.gch"})
        self.edit("net/window.hpp", "4", "5")
        self.expect("main", "20 5")
        self.edit("net/units.hpp", "2", "3")
        self.expect("rtt", "30 5")
        self.assertEqual(self.precompiled(), both | large)

    def test_precompiling_again_recompiles_no_other_unit(self):
        self.run_in_build("ninja", "rtt.o")
        self.edit("net/window.hpp", "4", "5")
        self.expect("main", "10 5")
        self.expect("", "10 5")


class WithoutCache(Always):
    def test_an_edit_that_lacks_an_include_fails_every_time(self):
        self.expect("main rtt", "10 4")
        self.edit("net/rtt.cpp", "kRto", "kIdle")
        for _ in range(2):
            self.assertRegex(self.run_in_build("ninja", status=1), "error: .*kIdle")

    def test_no_unit_keeps_an_old_copy_of_an_inline_variable(self):
        self.edit("net/window.hpp", "inline int initial = 4;",
                  "inline int first() { volatile int n = 4; return n; } inline int initial = first();")
        self.expect("main rtt", "10 4")
        self.edit("net/window.hpp", "4", "5")
        self.expect("main rtt", "10 5")

    def test_a_link_to_a_single_header_is_followed(self):
        (self.root / "build/layer/linked.hpp").symlink_to(self.root / "net/idle.hpp")
        self.edit("net/rtt.cpp", "net/rtt.hpp", "linked.hpp")
        self.edit("net/rtt.cpp", "kRto", "kIdle")
        self.expect("main rtt", "7 4")
        self.edit("net/idle.hpp", "7", "8")
        self.expect("rtt", "8 4")

    def test_a_header_that_a_macro_names_is_followed(self):
        self.edit("net/rtt.cpp", '#include "net/rtt.hpp"', '#define HEADER "net/rtt.hpp"\n#include HEADER')
        self.expect("main rtt", "10 4")
        self.edit("net/units.hpp", "1", "2")
        self.expect("rtt", "20 4")


class WithCache(Always):
    def clean(self):
        self.run_in_build("ninja", "-t", "clean")
        shutil.rmtree(self.root / "build/precompiled")

    def test_an_object_from_the_cache_depends_only_on_what_it_includes(self):
        self.expect("main rtt", "10 4")
        self.clean()
        self.expect("main rtt", "10 4")
        self.assertEqual(self.precompiled(), {})
        self.edit("net/units.hpp", "1", "2")
        self.expect("rtt", "20 4")

    def test_the_cache_knows_a_header_that_a_unit_uses_without_including_it(self):
        self.edit("net/rtt.cpp", "kRto", "kIdle")
        self.expect("main rtt", "7 4")
        self.clean()
        self.edit("net/idle.hpp", "7", "8")
        self.expect("main rtt", "8 4")


class Gcc(Project, WithoutCache):
    programs = ["g++"]


class Clang(Project, WithoutCache):
    programs = [CLANG]


class CachedGcc(Project, WithCache):
    programs = ["g++", "ccache"]


class CachedClang(Project, WithCache):
    programs = [CLANG, "ccache"]


if __name__ == "__main__":
    unittest.main()
