"""A check that has nothing to look at fails, and so does a selection that matches no test."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
TASKS = ROOT / "tools/tasks"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def expect(self, complaint, *command):
        """The command fails with this complaint, or passes if that is None."""
        with self.subTest(command[-1]):
            done = subprocess.run(command, cwd=self.folder, env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1"},
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            self.assertEqual(done.returncode == 0, complaint is None, done.stdout)
            self.assertIn(complaint or "", done.stdout)


class Checks(Case):
    def script(self, complaint, text):
        start = 'source "$0/lib.sh"; source "$0/feed.sh"; source "$0/device_cases.sh"; cd "$work"; eval "$1"'
        self.expect(complaint, "bash", "-c", start, ROOT / "tests/e2e/helpers", f": >empty; echo a >a.out; {text}")

    def test_checks_pass_on_good_input(self):
        self.script(None, """
            at_least 10 9.5; at_least 1e-05 -3; if at_least 9 10; then fail; fi
            [[ $(echo 7 | number n) == 7 && $(json_field a.b <<<'{"a":{"b":0}}') == 0 ]]
            same_file a.out a.out; may_be_empty=1 same_file empty empty
            is_empty empty; if is_empty a.out; then fail; fi
            lacks a.out b; echo a | lacks - b; if lacks a.out a; then fail; fi
            says a a; (($(count_events a summary) == 0))
            cases=('true 1'); run_cases true 2""")

    def test_a_failure_in_a_subshell_fails_the_script(self):
        for text in (': "$(fail lost)"', "! (fail lost) 2>/dev/null", "fail lost | cat || true",
                     "(fail lost) || exit 77", "(fail lost) || wait_for 1000 nothing false"):
            self.script("FAILED: lost", text)

    def test_what_is_not_a_number_is_not_compared(self):
        for text in ("at_least 15 ''", "! at_least '' 15", "at_least None 1", "n=$(number n <empty) || true",
                     "echo 1 2 | number n"):
            self.script("expected a number", text)

    def test_a_field_must_have_a_value(self):
        for text in ("{}", '{"a":null}', '{"a":""}'):
            self.script("no value for a", f"[[ $(json_field a <<<'{text}') != 1 ]]")

    def test_a_file_must_be_there(self):
        for complaint, text in (("nothing to compare", "same_file absent absent"),
                                ("nothing to compare", "same_file empty empty"),
                                ("differs", "may_be_empty=1 same_file absent absent"),
                                ("cannot read", '[[ $(sha256 absent) == "$(sha256 absent)" ]]'),
                                ("nothing to search", "lacks absent a"),
                                ("nothing to search", "true | lacks - a"),
                                ("cannot search", "lacks a.out -E '('"),
                                ("no file", "is_empty absent"),
                                ("no process named", "! says b a"),
                                ("no process named", "(($(count_events b summary) == 0))"),
                                ("no metrics", "need_command() { :; }; check_metrics empty"),
                                ("no prices", "has_last_prices empty a"),
                                ("nothing was sent", ": >a.err; accounts_for empty a")):
            self.script(complaint, text)

    def test_a_case_must_be_listed(self):
        for name in ("true", "''"):
            self.script("there is no case", f"cases=(false); run_cases {name}")


class Selections(Case):
    def test_each_pattern_of_unittest_must_match(self):
        (self.folder / "a_test.py").write_text("import unittest\nclass A(unittest.TestCase):\n"
                                               "    def test_one(self): pass\n"
                                               "    def test_two(self): self.fail('two has run')\n"
                                               "if __name__ == '__main__': unittest.main()\n")
        strict = sys.executable, ROOT / "tests/strict_unittest.py"
        for way in (["a_test.py"], ["discover", "-p", "*_test.py"]):
            self.expect(None, *strict, *way, "-k", "one", "-k", ".A.test_o")
            self.expect("two has run", *strict, *way)
            self.expect("no test matches '*three*'", *strict, *way, "-k", "one", "-k", "three")
        self.expect("no test matches '*'", *strict, "discover", "-p", "absent.py")
        (self.folder / "b_test.py").write_text("")
        self.expect("has not called unittest.main()", *strict, "b_test.py")

    def test_each_pattern_of_googletest_must_match(self):
        program = self.folder / "a-tests"
        program.write_text("#!/bin/sh\nprintf 'A.\\n  One\\n  DISABLED_Two\\nWays/B.\\n  Three/0  # GetParam() = 1\\n'")
        program.chmod(0o755)
        for text, idle in (("A.*:Ways/B.Three/?", None), ("-A.One", None), ("A.*:B.*", "B.*"), ("-A.One:C.*", "C.*"),
                           ("A.*:*/0-*One", "A.*"), ("-*", "*"), ("*Two", "*Two")):
            self.expect(idle and f"select no test: {idle}\n", TASKS / "own_report.sh", program,
                        f"--gtest_filter={text}")

    def test_a_program_must_run_a_case(self):
        (self.folder / "a-tests_1.json").write_text(json.dumps({"testsuites": []}))
        (self.folder / "meson.json").write_text(json.dumps({"name": "a", "command": ["a-tests"], "result": "OK"}))
        self.expect("unit: a ran no case", sys.executable, TASKS / "test_report.py", "unit=.")

    def test_every_skip_is_named_and_must_have_a_reason(self):
        cases = {"testsuites": [{"name": "A", "testsuite": [{"name": "B", "result": "SKIPPED"}]}]}
        (self.folder / "a-tests_1.json").write_text(json.dumps(cases))
        of_case = "[ RUN      ] A.B\na.cpp:1: Skipped\n{}\n[  SKIPPED ] A.B (0 ms)\n"
        of_python = subprocess.run([sys.executable, "-Bc", "import left_out, unittest\nclass A(unittest.TestCase):\n"
                                    " def test(self): left_out.leave_out(self, 'why')\nunittest.main(buffer=True)"],
                                   cwd=ROOT / "tests", capture_output=True, text=True).stdout
        report = sys.executable, TASKS / "test_report.py", "unit=."
        for program, result, output, said in (
                ("a-tests", "OK", of_case.format("why"), "left out: unit: A.B: why\n"),
                ("a-tests", "OK", of_case.format(""), "FAILED: unit: A.B was skipped without a reason"),
                ("a.sh", "SKIP", "left out: why", "left out: unit: a: why\n"),
                ("a.sh", "SKIP", "", "FAILED: unit: a was skipped without a reason"),
                ("python3", "OK", of_python, "left out: unit: a (A.test): why\n")):
            test = {"name": "a", "command": [program], "result": result, "stdout": output}
            (self.folder / "meson.json").write_text(json.dumps(test))
            self.expect(said if "FAILED" in said else None, *report)
            self.expect(said, *report, "--require-all")

    def test_each_suite_of_a_stage_must_have_a_test(self):
        (self.folder / "meson-info").mkdir()
        tests = [{"name": "a", "suite": ["p:e2e"], "is_parallel": True},
                 {"name": "b", "suite": ["p:dpdk", "p:slow"], "is_parallel": True}]
        (self.folder / "meson-info/intro-tests.json").write_text(json.dumps(tests))
        select = sys.executable, TASKS / "select_tests.py", ".", "e2e", "dpdk"
        self.expect(None, *select)
        self.expect(None, *select, "--cores", "own")
        self.expect("no test of the suite dpdk", *select, "--speed", "quick")

    def test_chaos_needs_a_fault(self):
        chaos = ROOT / "tests/chaos"
        self.expect("--seeds: invalid", sys.executable, chaos / "driver.py", "--seeds=2..1")
        self.expect("--faults: invalid", sys.executable, chaos / "replica_driver.py", ".", "--faults=0")


if __name__ == "__main__":
    unittest.main()
