"""Plants faults in a tiny project, which tools/tasks/tidy.py must find. It needs clang-tidy, so `./run lint tidy` runs
it. Usage: tidy_test.py PLUGIN"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PLUGIN = ""
MARK = "tools/tasks/tidy_mark.txt"
TESTS_MARK = "tools/tasks/tidy_tests_mark.txt"
FLAGS = "-std=c++20 -Wall -Werror -I. -I.. -isystem ../build/library -DBOWLINE_MUTANTS"
BAD_NAME = "inline int bad() {\n    int BadName = 1;\n    return BadName;\n}\n"
PROJECT = {
    ".gitignore": "/build/\n",
    "protocol/a.hpp": "#pragma once\nnamespace a {\nstruct First {};\n}\n",
    "protocol/a.cpp": '#include "protocol/a.hpp"\n',
    "protocol/b.hpp": "#pragma once\n",
    "protocol/b.cpp": '#include "protocol/b.hpp"\n\n#include "protocol/c.hpp"\n',
    "protocol/c.hpp": "#pragma once\n",
    "build/library/library.hpp": "template <class F> void call(F f) { f(1); }\n",
    "build/x-unity0.cpp": "#include<../protocol/a.cpp>\n#include<../protocol/b.cpp>\n",
}


class Tidy(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for name, text in PROJECT.items():
            self.add(name, text)
        shutil.copy(ROOT / ".clang-tidy", self.root)
        self.add("build/compile_commands.json", json.dumps([{"file": "x-unity0.cpp", "command": f"c++ {FLAGS} -MD"}]))
        self.git("init", "--initial-branch=main")
        first = self.commit()
        self.add(MARK, first)
        self.add(TESTS_MARK, first)

    def add(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / name, "a") as file:
            file.write(text)

    def git(self, *arguments):
        return subprocess.check_output(["git", "-c", "user.name=T", "-c", "user.email=t@bowline.invalid", *arguments],
                                       cwd=self.root, text=True, env=self.environment())

    def environment(self):
        """A hook's variables would lead git to the real repository."""
        kept = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        return kept | {"GIT_CONFIG_GLOBAL": os.devnull}

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "--message=change")
        return self.git("rev-parse", "HEAD")

    def tidy(self, status, *options):
        done = subprocess.run([sys.executable, ROOT / "tools/tasks/tidy.py", "build", PLUGIN, *options], cwd=self.root,
                              capture_output=True, text=True, env=self.environment())
        self.assertEqual((done.returncode, done.stderr), (status, ""), done.stdout)
        return done.stdout

    def test_batch_sees_the_bodies_in_unchanged_headers(self):
        self.add("protocol/c.hpp", BAD_NAME)
        self.add(MARK, self.commit())
        self.assertRegex(self.tidy(1), "(?s)c.hpp:3:9: error: invalid case style.* 0 also alone")

    def test_precompiled_header_hides_nothing(self):
        self.add("tools/tasks/precompiled.hpp", '#include "protocol/a.hpp"\n')
        self.add("protocol/a.hpp", BAD_NAME)
        self.add("protocol/c.hpp", "namespace a {\n" + BAD_NAME + "}\n")
        self.add(MARK, self.commit())
        said = self.tidy(1)
        self.assertTrue((self.root / "build/precompiled.pch").exists())
        self.assertIn("a.hpp:6:9: error: invalid case style", said)
        self.assertIn("c.hpp:4:9: error: invalid case style", said)

    def test_batch_sees_what_a_library_instantiates(self):
        self.add("protocol/b.cpp", "#include <library.hpp>\nvoid f() { call([](auto x) { x.no_member(); }); }\n")
        self.assertIn("error: member reference base type 'int'", self.tidy(1))

    def test_missing_include_in_any_changed_file(self):
        for name in ("protocol/b.cpp", "protocol/b.hpp", "protocol/c.hpp"):
            with self.subTest(name):
                self.add(name, "inline void use() { a::First{}; }\n")
                self.assertRegex(self.tidy(1), f"{name}:\\d+:\\d+: error: use of undeclared identifier 'a'")
                self.git("checkout", "--quiet", name)

    def test_first_include_is_seen_through_its_changed_source(self):
        self.add("protocol/b.hpp", "inline void use() { a::First{}; }\n")
        self.add("protocol/b.cpp", "\n")
        self.assertRegex(self.tidy(1), "(?s)b.hpp:2:21: error: use of undeclared.* 1 also alone")

    def test_unused_declarations_until_the_mark_moves(self):
        self.add("protocol/a.cpp", "using a::First;\nnamespace {\nconst int kUnused = 1;\n}\n")
        self.commit()
        later = self.commit()
        said = self.tidy(1)
        self.assertIn("using decl 'First' is unused", said)
        self.assertIn("unused variable 'kUnused'", said)
        self.add(MARK, later)
        self.tidy(0)
        self.add(MARK, "0123456789" * 4)
        self.assertIn("every file counts as changed", self.tidy(1))

    def test_any_number_of_new_files_and_then_the_advice_to_move_the_mark(self):
        head = self.commit()
        for number in range(51):
            self.add(f"protocol/new{number}.hpp", "#pragma once\n")
            self.add("protocol/c.hpp", f'#include "protocol/new{number}.hpp"\n')
        said = self.tidy(0, "--all")
        self.assertIn(" 52 also alone", said)
        subprocess.run("\n".join(re.findall("commit this: (.*)", said)), shell=True, cwd=self.root, check=True)
        self.assertEqual([(self.root / mark).read_text() for mark in (MARK, TESTS_MARK)], [head, head])

    def test_the_files_that_changed_last_are_checked_alone_and_the_rest_is_counted(self):
        for number in range(30):
            self.add(f"protocol/a{number}.hpp", "#pragma once\n")
            self.add("protocol/c.hpp", f'#include "protocol/a{number}.hpp"\n')
        self.commit()
        self.add("protocol/b.cpp", "inline void use() { a::First{}; }\n")
        self.commit()
        self.assertRegex(self.tidy(1), "(?s)failed on protocol/b.cpp by itself.* 30 also alone.* 2 changed files")

    def test_a_file_is_not_checked_alone_again_once_a_bounded_run_has_passed(self):
        self.add("protocol/b.hpp", "// changed\n" + (self.root / "protocol/b.hpp").read_text())
        self.assertIn(" 1 also alone", self.tidy(0))
        self.add(TESTS_MARK, self.commit())
        self.assertRegex(self.tidy(0), "(?s) 0 also alone.* 1 changed files by themselves")
        self.assertIn(" 1 also alone", self.tidy(0, "--all"))

    def test_unchanged_tests_are_left_to_all(self):
        self.add("tests/a_test.cpp", '#include "tests/fixture.hpp"\n' + BAD_NAME)
        self.add("tests/fixture.hpp", "#pragma once\n")
        (self.root / "build/compile_commands.json").write_text(json.dumps(
            [{"file": name, "command": f"c++ {FLAGS} -MD"} for name in ("x-unity0.cpp", "../tests/a_test.cpp")]))
        marked = self.commit()
        self.add(MARK, marked)
        self.add(TESTS_MARK, marked)
        self.assertIn(" 1 sources of unchanged tests", self.tidy(0))
        self.assertIn("failed on tests/a_test.cpp", self.tidy(1, "--all"))
        for name in ("tests/fixture.hpp", ".clang-tidy"):
            with self.subTest(name):
                self.add(name, "\n")
                self.assertIn("failed on tests/a_test.cpp", self.tidy(1))
                self.git("checkout", "--quiet", name)

    def test_only_the_changed_sources_of_a_batch_of_tests_are_read(self):
        for name in "ab":
            self.add(f"tests/{name}_test.cpp", f"namespace {name} {{\n{BAD_NAME}}}\n")
            self.add("build/t-unity0.cpp", f"#include<../tests/{name}_test.cpp>\n")
        (self.root / "build/compile_commands.json").write_text(json.dumps(
            [{"file": name, "command": f"c++ {FLAGS} -MD"} for name in ("x-unity0.cpp", "t-unity0.cpp")]))
        self.add(TESTS_MARK, self.commit())
        self.add("tests/b_test.cpp", "\n")
        self.add(MARK, self.commit())  # so that nothing is checked by itself
        said = self.tidy(1)
        self.assertIn("b_test.cpp:3:9: error: invalid case style", said)
        self.assertNotIn("a_test.cpp", said)
        self.add(TESTS_MARK, "0123456789" * 4)
        self.assertIn("a_test.cpp:3:9: error: invalid case style", self.tidy(1))

    def test_both_sides_of_a_switch(self):
        for condition in ("ifdef BOWLINE_MUTANTS", "ifndef BOWLINE_MUTANTS", "if defined(BOWLINE_DCHECKS)"):
            with self.subTest(condition):
                (self.root / "protocol/c.hpp").write_text(f"#{condition}\n{BAD_NAME}#endif\n")
                self.add(MARK, self.commit())
                self.assertIn("invalid case style for variable 'BadName'", self.tidy(1))

    def test_file_that_nothing_compiles(self):
        self.add("protocol/lost.hpp", "")
        self.add("elsewhere/lost.c", "")
        self.assertRegex(self.tidy(1), "elsewhere/lost.c: nothing compiles it.*\nprotocol/lost.hpp: nothing compiles")


if __name__ == "__main__":
    PLUGIN = os.path.abspath(sys.argv.pop(1))
    unittest.main()
