"""`./run check` on a tiny project of our shape. Choosing compiles nothing, so only the last cases take any time."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

THIS = pathlib.Path(__file__).resolve()
TASKS = THIS.parents[2] / "tools/tasks"
sys.path.insert(0, str(TASKS))

from check import gtest_filter, quick_tree, tree_with  # noqa: E402
from choose_tests import CodeChooser, choose_by_scripts  # noqa: E402
from source_graph import SourceGraph  # noqa: E402

NEVER_BUILT = "#error this test was not chosen\n"
PROJECT = {
    "meson.build": """
project('tiny', 'cpp', default_options: ['unity=on', 'unity_size=3'])
net = static_library('net', 'net/rtt.cpp', 'net/stream.cpp', 'net/stream_close.cpp', 'net/pacer.cpp', 'net/loose.cpp')
command = executable('command', 'tools/main.cpp', 'tools/rtt.cpp', link_with: net)
test('net', executable('net-tests', 'tests/net/rtt_test.cpp', 'tests/net/stream_test.cpp', 'tests/net/main_test.cpp',
  'tests/net/stream_loss_test.cpp', 'tests/net/stream_window_test.cpp', 'tests/net/pair_test.cpp',
  'tests/net/support.cpp', link_with: net, dependencies: dependency('gtest')), env: ['FROM_MESON=yes'])
executable('tools-tests', 'tests/tools/main_test.cpp', 'tests/tools/output/table_test.cpp')
test('mutants', executable('mutants-tests', 'tests/net/rtt_mutants_test.cpp', link_with: net), suite: 'mutants')
test('command', find_program('sh'), args: [files('tests/tools/command.sh'), command])
helper = executable('helper', 'tests/whole/helper.cpp')
foreach name : ['net', 'etcd', 'idle']
  test(name, find_program('sh'), args: files('tests/whole' / name + '.sh'), suite: 'e2e', depends: helper)
endforeach
foreach name : ['basics', 'frames']
  test('cards-' + name, find_program('sh'), args: [files('tests/guests/run.sh'), name])
endforeach
""",
    "tools/tasks/build.sh": "configure_release() { [[ -d build ]] || meson setup build; }\n"
                            "configure_for_tests() { [[ -d build-test ]] || meson setup build-test; }\n"
                            'compile() { ninja -C "$@"; }\n',
    "net/rtt.hpp": '#include "net/units.hpp"\nint rto();\n',
    "net/rtt.cpp": '#include "net/rtt.hpp"\nint rto() { return 10; }\n',
    "net/units.hpp": "",
    "net/stream.hpp": "",
    "net/stream.cpp": '#include "net/stream.hpp"\n#include "net/pacer.hpp"\n',
    "net/stream_close.cpp": '#include "net/stream.hpp"\n',
    "net/stream_window.hpp": "",
    "net/pacer.hpp": "",
    "net/pacer.cpp": '#include "net/pacer.hpp"\n',
    "net/port.hpp": "",
    "net/loose.cpp": "",
    "net/forgotten.cpp": '#include "net/rtt.hpp"\n',
    "net/unused.hpp": "",
    "tools/main.cpp": "int main() {}\n",
    "tools/rtt.cpp": '#include "net/rtt.hpp"\n',
    "tests/net/rtt_test.cpp": """
#define TESTED
#include "net/rtt.hpp"
#include <gtest/gtest.h>
int supported();
TEST(Rtt, BacksOff) { EXPECT_EQ(rto(), 10); }
TEST(Rtt, RunsAsUnderMeson) { EXPECT_STREQ(std::getenv("FROM_MESON"), "yes"); EXPECT_EQ(supported(), 1); }
""",
    "tests/net/main_test.cpp": """
#include <gtest/gtest.h>
TEST(Other, BacksOffAndFails) { FAIL(); }
int main(int argc, char** argv) { testing::InitGoogleTest(&argc, argv); return RUN_ALL_TESTS(); }
""",
    "tests/net/support.cpp": "int supported() { return 1; }\n",
    "tests/net/rtt_mutants_test.cpp": NEVER_BUILT,
    "tests/net/stream_test.cpp": NEVER_BUILT,
    "tests/net/stream_loss_test.cpp": NEVER_BUILT,
    "tests/net/stream_window_test.cpp": NEVER_BUILT,
    "tests/net/pair.hpp": '#include "net/port.hpp"\n',
    "tests/net/pair_test.cpp": '#include "pair.hpp"\n' + NEVER_BUILT,
    "tests/tools/main_test.cpp": NEVER_BUILT,
    "tests/tools/output/table_test.cpp": '#include "net/port.hpp"\n' + NEVER_BUILT,
    "tests/tools/command.sh": "",
    "tests/whole/helper.cpp": "int main() {}\n",
    "tests/whole/lib.sh": "",
    "tests/whole/netns.sh": ". ./lib.sh\n",
    "tests/whole/net.sh": "echo the script ran # netns.sh\n",
    "tests/whole/etcd.sh": "",
    "tests/whole/etcd/keys_test.py": "",
    "tests/whole/idle.sh": 'exit 1 # "$HELPER"\n',
    "tests/guests/run.sh": "",
    "tests/guests/cases/frames.sh": ". ./lib.sh\n",
    "notes.txt": "",
}


def setUpModule():
    root = pathlib.Path(tempfile.mkdtemp())
    unittest.addModuleCleanup(shutil.rmtree, root)
    for name, text in PROJECT.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    for name in ("check.py", "choose_tests.py", "gtest_filter.py", "meson_tree.py", "partial_program.py",
                 "source_graph.py"):
        shutil.copy(TASKS / name, root / "tools/tasks")
    os.chdir(root)
    os.environ["CCACHE_DISABLE"] = "1"  # its folder is never seen again


class Choosing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = quick_tree()
        cls.graph = SourceGraph()

    def chosen(self, name):
        file = pathlib.Path(name)
        choice = (CodeChooser(file, self.graph, self.tree).choose() if file in self.graph.text
                  else choose_by_scripts(file, self.tree))
        return " ".join([source.stem for source in choice.sources] + [test.name for test in choice.whole])

    def test_a_test_is_its_own(self):
        self.assertEqual(self.chosen("tests/net/pair_test.cpp"), "pair_test")

    def test_header_and_source_have_their_mirror(self):
        self.assertEqual(self.chosen("net/rtt.hpp"), "rtt_mutants_test rtt_test")
        self.assertEqual(self.chosen("net/rtt.cpp"), "rtt_mutants_test rtt_test")

    def test_further_tests_of_that_name_count_unless_they_mirror_another_file(self):
        self.assertEqual(self.chosen("net/stream.cpp"), "stream_loss_test stream_test")

    def test_part_of_a_class_has_the_mirror_of_its_header(self):
        self.assertEqual(self.chosen("net/stream_close.cpp"), "stream_loss_test stream_test")

    def test_without_a_mirror_the_tests_of_its_layer_that_include_it(self):
        self.assertEqual(self.chosen("net/port.hpp"), "pair_test")
        self.assertEqual(self.chosen("tests/net/pair.hpp"), "pair_test")

    def test_else_the_tests_of_what_uses_it(self):
        self.assertEqual(self.chosen("net/units.hpp"), "rtt_mutants_test rtt_test")
        self.assertEqual(self.chosen("net/pacer.cpp"), "stream_loss_test stream_test")

    def test_else_the_tests_of_its_folder(self):
        folder = "main_test pair_test rtt_test stream_loss_test stream_test stream_window_test"
        self.assertEqual(self.chosen("net/loose.cpp"), folder.replace("rtt_test", "rtt_mutants_test rtt_test"))
        self.assertEqual(sorted(self.chosen("tests/net/support.cpp").split()), folder.split())

    def test_never_a_test_that_is_not_built_from_it(self):
        self.assertEqual(self.chosen("tools/main.cpp"), "command")
        self.assertEqual(self.chosen("tools/rtt.cpp"), "command")
        self.assertEqual(self.chosen("net/unused.hpp"), "")

    def test_helper_program_has_the_scripts_that_name_it(self):
        self.assertEqual(self.chosen("tests/whole/helper.cpp"), "idle")

    def test_scripts(self):
        self.assertEqual(self.chosen("tests/whole/idle.sh"), "idle")
        self.assertEqual(self.chosen("tests/whole/etcd/keys_test.py"), "etcd")
        self.assertEqual(self.chosen("tests/guests/cases/frames.sh"), "cards-frames")
        self.assertEqual(self.chosen("tests/whole/lib.sh"), "net")

    def test_bare_words_of_a_filter_match_anywhere(self):
        self.assertEqual(gtest_filter("Back"), "*Back*")
        self.assertEqual(gtest_filter("Rtt.*:Pacer-Slow:A?"), "Rtt.*:*Pacer*-*Slow*:A?")


class Running(unittest.TestCase):
    def check(self, status, *arguments, caller="."):
        done = subprocess.run([sys.executable, "tools/tasks/check.py", *arguments], text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, env=os.environ | {"CALLER_DIR": os.path.abspath(caller)})
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_builds_and_runs_only_what_it_chose_and_follows_edits(self):
        said = self.check(0, "rtt.hpp", caller="net")
        self.assertIn("net/rtt.hpp: the tests that mirror net/rtt.hpp:\n  tests/net/rtt_test.cpp\n", said)
        self.assertIn("[  PASSED  ] 2 tests.", said)
        self.assertIn("[  PASSED  ] 1 test.", self.check(0, os.path.abspath("net/rtt.cpp"), "Backs"))
        self.assertIn('no test matches "Fails". There are:\n  Rtt.BacksOff\n', self.check(2, "net/rtt.hpp", "Fails"))
        for stale in ("Backs:Fails", "Backs-Fails"):
            self.assertIn('"*Fails*" in the filter selects no test', self.check(2, "net/rtt.hpp", stale))
        self.assertNotIn("Compiling", self.check(0, "net/rtt.hpp"))
        self.assertIn("[  FAILED  ] Other.BacksOffAndFails", self.check(1, "tests/net/main_test.cpp"))
        self.assertIn("[  PASSED  ] 2 tests.", self.check(0, "net/rtt.hpp"))
        pathlib.Path("net/units.hpp").write_text("#ifdef TESTED\n#error only the test sees this\n#endif\n")
        self.assertIn("only the test sees this", self.check(1, "net/rtt.hpp"))
        pathlib.Path("net/units.hpp").write_text("")
        source = pathlib.Path("net/rtt.cpp")
        source.write_text(source.read_text().replace("10", "11"))
        self.assertIn("[  FAILED  ] Rtt.BacksOff", self.check(1, "net/rtt.hpp"))
        source.write_text(source.read_text().replace("11", "eleven"))
        self.assertIn("ninja failed", self.check(1, "net/rtt.hpp"))

    def test_script_runs_through_meson_without_its_namesake(self):
        self.assertIn("the script ran", self.check(0, "tests/whole/net.sh"))
        self.check(1, "tests/whole/idle.sh")
        self.assertTrue(os.path.exists("build-test/helper"))

    def test_mutants_are_for_a_file_that_has_no_other_tests(self):
        mutants, other = pathlib.Path("tests/net/rtt_mutants_test.cpp"), pathlib.Path("tests/net/rtt_test.cpp")
        self.assertEqual(tree_with([mutants, other])[1], [other])
        self.assertEqual(tree_with([mutants])[1], [mutants])

    def test_script_that_needs_nothing_builds_nothing(self):
        self.assertNotIn("Compiling", self.check(0, "tests/guests/cases/frames.sh"))

    def test_what_cannot_be_tested_is_an_error(self):
        for arguments, why in (([], "usage: ./run check FILE [FILTER]"),
                               (["net/rt.hpp"], f"there is no file {os.getcwd()}/net/rt.hpp"),
                               (["net"], "is a folder"),
                               ([THIS], f"is not in {os.getcwd()}"),
                               (["notes.txt"], "found no test of notes.txt.\n"),
                               (["net/unused.hpp"], "Its own would be tests/net/unused_test.cpp."),
                               (["net/forgotten.cpp"], "nothing builds net/forgotten.cpp"),
                               (["tests/whole/net.sh", "Word"], "run only as a whole:\n  net")):
            with self.subTest(arguments):
                self.assertIn(why, self.check(2, *arguments))


if __name__ == "__main__":
    unittest.main()
