"""What meson makes of this tree with another compiler, or with fewer libraries. Nothing is built."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/tasks"))
from select_tests import kinds_of, suites_of  # noqa: E402
from source_graph import SourceGraph  # noqa: E402

# These two do not find what $HIDDEN names. meson asks the preprocessor whether a header exists.
PKG_CONFIG = """#!/bin/bash
for name in $HIDDEN; do [[ " $* " != *" $name "* ]] || exit 1; done
exec pkg-config "$@"
"""
COMPILER = """#!/bin/bash
for word; do
    [[ $word != *testfile.cpp ]] || for name in $HIDDEN; do grep -qF "$name/" "$word" && exit 1; done
done
exec g++ "$@"
"""


def configure(folder, *options, hidden="", function="configure"):
    for name, text in ("finder", PKG_CONFIG), ("compiler", COMPILER):
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)
    env = {**os.environ, "HIDDEN": hidden, "PKG_CONFIG": folder / "finder", "CXX": folder / "compiler",
           "CMAKE": "false"}
    done = subprocess.run(["bash", "-ec", 'source tools/tasks/build.sh; "$@"', "-", function, folder / "b", *options],
                          env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise ChildProcessError(done.stdout[-2000:])
    return {test["name"]: test for test in json.loads((folder / "b/meson-info/intro-tests.json").read_text())}


def left_out(tests):
    return {name for name, test in tests.items() if test["cmd"][0].endswith("left_out.sh")}


def places(tests):
    return {(kind, "slow" in suites_of(test)) for test in tests for kind in kinds_of(test)}


class Configure(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory() as folder:
            cls.complete = configure(pathlib.Path(folder))

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def missing(self):
        return (self.folder / "b/missing.txt").read_text()

    def test_clang_loses_no_test_silently_and_keeps_the_ratios_and_the_year(self):
        tests = configure(self.folder, function="configure_with_clang")
        self.assertLessEqual(set(self.complete), set(tests))
        if "instructions-and-ratios" not in self.complete:  # as on arm64
            self.assertIn("instructions", left_out(tests))
            self.assertLessEqual({"costs", "topic-instructions", "year", "year-short"}, set(tests) - left_out(tests))

    def test_each_stage_that_loses_tests_says_so_and_a_new_library_is_noticed(self):
        tests = configure(self.folder, hidden="libxdp libcurl prometheus-cpp-pull benchmark")
        self.assertRegex(self.missing(), "DPDK.*\n.*etcd.*\n.*Prometheus.*\n$")
        reported = places(tests[name] for name in left_out(tests))
        for kind, is_slow in places(test for name, test in self.complete.items() if name not in tests):
            if kind in ("unit", "dpdk", "e2e"):  # only their stages choose by speed
                self.assertIn((kind, is_slow), reported)
            elif kind != "tsan-api":  # which never has DPDK
                self.assertIn(kind, dict(reported))
        self.assertEqual(set(configure(self.folder)), set(self.complete))
        self.assertEqual(self.missing(), "")

    def test_a_feature_that_is_asked_for_is_not_left_out(self):
        with self.assertRaisesRegex(ChildProcessError, "libdpdk.* not found"):
            configure(self.folder, "-Ddpdk=enabled", hidden="libdpdk")

    def test_tests_do_without_valgrind_and_google_benchmark_until_they_are_installed(self):
        tests = configure(self.folder, hidden="valgrind benchmark")
        self.assertLessEqual({"instructions-and-ratios", "readme"}, left_out(tests))
        self.assertIn("timing-config", tests)
        self.assertNotIn("readme", left_out(configure(self.folder)))

    def test_without_the_libraries_of_the_tests_no_unit_includes_them(self):
        hidden = "gtest gtest_main gmock rapidcheck asio benchmark valgrind"
        tests = configure(self.folder, "-Dbatched=false", hidden=hidden)
        self.assertEqual((set(tests), left_out(tests)), ({"all"}, {"all"}))
        self.assertIn("no tests", self.missing())
        graph = SourceGraph()
        sources = {pathlib.Path(os.path.relpath(name))
                   for target in json.loads((self.folder / "b/meson-info/intro-targets.json").read_text())
                   for part in target["target_sources"] for name in part.get("sources", [])}
        self.assertIn(pathlib.Path("os/threads.cpp"), sources)
        for file in graph.seen_by(sources & set(graph.text)):
            self.assertNotRegex(graph.text[file], f"#include <({'|'.join(hidden.split())})", file)


if __name__ == "__main__":
    os.chdir(ROOT)
    unittest.main()
