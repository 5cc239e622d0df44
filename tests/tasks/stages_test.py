"""`./run test` and `./run build` with the real scripts, on a tiny project whose tests write their names into a file."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import rights  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = """
project('tiny', 'c')
program = executable('program', 'program.c', install: true)
subdir('tests')
subdir('tools')
"""
TOOLS = """
alias_target('demo', executable('bowline-demo', '../program.c'))
executable('bowline', '../program.c', install: true)
"""
TESTS = """
note = find_program('note.sh')
foreach name, suites : {
  'plain': [], 'threads': ['unit', 'tsan'], 'seeds': ['unit', 'slow'], 'device': ['dpdk', 'devices'],
  'promises': ['dpdk', 'slow'], 'nodes': ['e2e'], 'feed': ['e2e', 'slow'], 'guest': ['cards'],
  'mutant': ['mutants'], 'parser': ['fuzz'], 'lean': ['small'], 'bounds': ['release'], 'scripts': ['tasks'],
  'some-seeds': ['explore'], 'every-order': ['mutants', 'slow'], 'api': ['tsan-api'], 'old': ['old-releases'],
  'interpreter': ['pythons'], 'packages': ['packages'], 'faults': ['chaos'], 'timed': ['timing'],
  'tidy': ['tidy'], 'compose': ['manifests'], 'more-seeds': ['explore', 'slow'], 'new-seeds': ['new-seeds'],
  'newcomer': ['situations'], 'by-hand': ['plain'], 'rootless': ['conda'],
  'languages': ['bindings'], 'outside': ['new-projects'], 'exchange': ['nassau'],
}
  test(name, note, args: name, suite: suites, depends: program, is_parallel: name not in ['device', 'guest'])
endforeach
"""
NOTE = """#!/bin/sh
echo "$1" >>"$NOTES"
if [ "$1" = "$HANGS" ]; then
    echo $$ >"$FIFO"
    exec sleep 1000
fi
[ "$1" != "$FAILS" ] || ! echo "note.c:7: expected more" >&2
"""
# The tiny project installs nothing, takes no huge pages and has no other Debian.
STAND_INS = {
    "deps.sh": "ensure_deps() { :; }; clang_version() { echo none; }; deps_system() { echo other; }\n"
               'toolchains_missing() { [[ " $* " != *" ${LACKS:-nothing} "* ]] || echo "a newer $LACKS"; }',
    "demo.sh": '#!/bin/sh\n"$BOWLINE" && echo "ran $BOWLINE"',
    "hugepages.sh": "hugepages_may_reserve() { :; }; hugepages_borrow() { echo $1 pages; }; hugepages_restore() { :; }",
    "other_debian.sh": "#!/bin/sh\necho needs a mirror; exit 1",
}
QUICK = ["device", "nodes", "plain", "threads"]
CI = ["bounds", "languages", "mutant", "plain", "some-seeds", "threads", "threads"]
# The stage `searches` runs "plain" and "threads" again, with all of UBSan's checks.
SLOW = sorted(CI + ["api", "device", "every-order", "faults", "feed", "guest", "interpreter", "lean", "nodes", "old",
                    "packages", "parser", "plain", "promises", "scripts", "seeds", "threads", "tidy", "timed",
                    "newcomer", "compose", "more-seeds", "new-seeds", "outside", "exchange", "by-hand", "rootless"])


class Stages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="with space ")))
        shutil.copy(ROOT / "run", cls.root)
        shutil.copy(ROOT / "meson_options.txt", cls.root)
        shutil.copytree(ROOT / "tools/tasks", cls.root / "tools/tasks")
        (cls.root / "tests").mkdir()
        shutil.copy(ROOT / "tests/apart.sh", cls.root / "tests")
        files = {"meson.build": PROJECT, "tests/meson.build": TESTS, "tests/note.sh": NOTE,
                 "tools/meson.build": TOOLS,
                 "program.c": "#warning new to this compiler\nint main(void) { return 0; }\n",
                 **{f"tools/tasks/{name}": text for name, text in STAND_INS.items()}}
        for name, text in files.items():
            (cls.root / name).write_text(text)
        (cls.root / "tests/note.sh").chmod(0o755)

    def start(self, *words, **variables):
        self.notes = self.root / "notes"
        self.notes.write_text("")
        inherited = {name: value for name, value in os.environ.items()
                     if name not in ("CI", "CXX", "BOWLINE_REQUIRE_ALL", "LD_LIBRARY_PATH")}
        return subprocess.Popen([self.root / "run", *words], env={**inherited, "NOTES": self.notes, **variables},
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def run_task(self, *words, **variables):
        """Returns the status, the output, and the names of the tests that ran."""
        process = self.start(*words, **variables)
        output = process.communicate()[0]
        return process.returncode, output, sorted(self.notes.read_text().split())

    def test_all_is_the_quick_tests_and_the_slow_ones(self):
        for words, expected in (((), QUICK), (["--ci"], CI), (["--slow"], SLOW), (["--all"], sorted(QUICK + SLOW))):
            with self.subTest(words):
                status, output, ran = self.run_task("test", *words)
                self.assertEqual((status, ran), (0, expected), output)
                self.assertTrue(output.endswith(f"\n{len(expected)} passed, 0 failed\n"), output)

    def test_named_stages_run_and_a_failure_is_counted(self):
        status, output, ran = self.run_task("test", "e2e", "packages", FAILS="packages")
        self.assertEqual((status, ran), (1, ["nodes", "packages"]), output)
        self.assertRegex(output, r"FAILED: packages: .*packages.*: note.c:7: expected more\n1 passed, 1 failed\n$")

    def test_ci_ends_with_the_assertion_of_each_failed_case(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / ".ci", root / ".ci")
        cases = [{"name": f"Case{n}", "failures": [{"failure": f"a.cpp:{n}\nExpected: true"}]} for n in range(50)]
        (root / "a-tests_1.json").write_text(json.dumps({"testsuites": [{"name": "A", "testsuite": cases}]}))
        (root / "meson.json").write_text(json.dumps({"command": ["a-tests"], "result": "FAIL"}))
        (root / "run").write_text('#!/bin/sh\n[ "$*" != test ] || python3 "$REPORT" unit=.\n')
        (root / "run").chmod(0o755)
        done = subprocess.run([root / ".ci/run"], env={**os.environ, "REPORT": ROOT / "tools/tasks/test_report.py"},
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertEqual([line.strip() for line in done.stdout.splitlines()[-53:-3]],
                         [f"failed: unit: A.Case{n}: a.cpp:{n} Expected: true" for n in range(50)])

    def test_a_program_that_runs_twice_counts_as_its_cases(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for n in 1, 2:
            case = {"name": f"Case{n}", "status": "RUN", "result": "COMPLETED"}
            (root / f"a-tests_{n}.json").write_text(json.dumps({"testsuites": [{"name": "A", "testsuite": [case]}]}))
        runs = [json.dumps({"command": [program], "result": "OK"}) for program in ["a-tests", "python3"] * 2]
        (root / "meson.json").write_text("\n".join(runs))
        said = subprocess.check_output(["python3", ROOT / "tools/tasks/test_report.py", f"unit={root}"], text=True)
        self.assertEqual(said.splitlines()[-1], "4 passed, 0 failed")

    def test_a_stages_quick_tests_run_by_themselves(self):
        status, output, ran = self.run_task("test", "--quick", "e2e")
        self.assertEqual((status, ran), (0, ["nodes"]), output)

    def test_a_stage_without_its_toolchain_is_left_out(self):
        status, output, ran = self.run_task("test", "bindings", "nassau", LACKS="maven")
        self.assertEqual((status, ran), (0, ["languages"]), output)
        self.assertIn("left out: nassau: needs a newer maven", output)

    def test_what_cannot_run_is_named_and_fails_if_all_is_required(self):
        status, output, _ = self.run_task("test", "debian")
        self.assertEqual(status, 0, output)
        self.assertIn("left out: debian: needs a mirror", output)
        self.assertEqual(self.run_task("test", "debian", "--require-all")[0], 1)

    def test_a_build_that_fails_is_shown_and_old_programs_do_not_run(self):
        source = self.root / "program.c"
        self.addCleanup(source.write_text, source.read_text())
        source.write_text("#error broken on purpose\n")
        status, output, ran = self.run_task("test", "unit")
        self.assertEqual((status, ran), (1, []), output)
        self.assertIn("broken on purpose", output)
        self.assertIn("FAILED: unit: no test ran", output)

    def test_an_interrupt_ends_the_tests_that_run(self):
        fifo = self.root / "fifo"
        os.mkfifo(fifo)
        process = self.start("test", "e2e", HANGS="nodes", FIFO=fifo)
        pid = int(fifo.read_text())
        process.send_signal(signal.SIGTERM)
        process.communicate()
        self.assertEqual(process.returncode, 128 + signal.SIGTERM)
        self.assertRaises(ProcessLookupError, os.kill, pid, 0)

    def test_tests_that_run_alone_come_after_every_build_and_every_other_test(self):
        _, output, _ = self.run_task("test", "dpdk", "unit", "cards", "small")
        self.assertEqual(self.notes.read_text().split()[-3:], ["lean", "device", "guest"], output)

    def test_with_little_memory_tests_end_before_the_next_build_and_huge_pages_are_few(self):
        machine = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (machine / "proc").mkdir()
        (machine / "proc/meminfo").write_text(f"MemAvailable: {4 << 20} kB\n")
        output = self.run_task("test", "e2e", "unit", BOWLINE_JOBS_ROOT=machine)[1]
        self.assertRegex(output, r"(?s)^256 pages.* nodes +OK.*building unit")

    def test_the_page_on_testing_describes_every_stage(self):
        status, output, ran = self.run_task("test", "--all", "--list")
        self.assertEqual((status, ran), (0, []), output)
        page = (ROOT / "docs/internals/TESTING.md").read_text()
        self.assertEqual(re.findall(r"^\| `(\S+)` \| (?:`build|temporary)", page, re.MULTILINE), output.split())

    def test_a_warning_stops_only_continuous_integration(self):
        for variables, expected in (({"CI": "true"}, 1), ({}, 0)):
            shutil.rmtree(self.root / "build", ignore_errors=True)
            status, output, _ = self.run_task("build", **variables)
            self.assertIn("new to this compiler", output)
            self.assertEqual(status, expected, output)

    def test_a_build_says_how_long_it_takes_and_makes_the_command_first(self):
        shutil.rmtree(self.root / "build", ignore_errors=True)
        status, output, _ = self.run_task("build")
        self.assertEqual(status, 0, output)
        self.assertRegex(output,
                         r"(?s)about \d+ minutes.*Linking target tools/bowline\n.*are ready.*Linking target program\n")
        self.assertNotIn("minutes", self.run_task("build")[1])

    def test_the_demo_prefers_clang_until_there_is_a_release_build(self):
        shutil.rmtree(self.root / "build", ignore_errors=True)
        compilers = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("clang-none", "clang++-none"):
            (compilers / name).symlink_to(shutil.which("cc"))
        with_clang = {"PATH": f"{compilers}:{os.environ['PATH']}"}
        for variables, folder in ((with_clang, "build-demo"), ({}, "build"), (with_clang, "build")):
            status, output, _ = self.run_task("demo", **variables)
            self.assertEqual(status, 0, output)
            self.assertIn(f"ran {self.root / folder}/tools/bowline-demo", output)
            self.assertEqual("quick build by clang" in output, folder == "build-demo", output)

    def test_the_demos_build_shows_its_progress_and_only_on_failure_its_log(self):
        shutil.rmtree(self.root / "build", ignore_errors=True)
        status, output, _ = self.run_task("demo")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, r"^Building .* build-demo/build.log.\n( +\[[# ]+\] +\d+% .*\n){1,4}ran .*\n$")
        self.assertRegex((self.root / "build-demo/build.log").read_text(), r"(?s)The Meson build.*Linking target")
        self.assertRegex(self.run_task("demo")[1], r"^ran .*\n$")
        program = self.root / "program.c"
        self.addCleanup(program.write_text, program.read_text())
        program.write_text("#error broken\n")
        status, output, _ = self.run_task("demo")
        self.assertEqual(status, 1, output)
        self.assertRegex(output, r"(?s)#error broken.*The build has failed.* build-demo/build.log.\n$")

    def test_wrong_arguments_are_refused_by_name(self):
        for words, said in ((["units"], '"units"'), (["dpdk e2e"], '"dpdk e2e"'), (["--all", "--slow"], "exclude"),
                            (["--quick", "cards"], "no quick tests")):
            status, output, ran = self.run_task("test", *words)
            self.assertEqual((status, ran), (2, []), output)
            self.assertIn(said, output)


class Apart(unittest.TestCase):
    def drivers(self, **variables):
        listing = 'cd "$(pkg-config --variable=libdir libdpdk)"/dpdk/pmds-* && ls -L'
        return set(subprocess.check_output([ROOT / "tests/apart.sh", "sh", "-c", listing],
                                           env={**os.environ, **variables}, text=True).split())

    def test_only_the_test_that_asks_for_it_lacks_the_drivers_of_cards(self):
        rights.need(self, "mounts")
        both = {"librte_net_memif.so", "librte_net_ixgbe.so"}
        self.assertEqual(self.drivers(BOWLINE_TEST_DRIVERS="virtual") & both, {"librte_net_memif.so"})
        self.assertEqual(self.drivers() & both, both)


if __name__ == "__main__":
    unittest.main()
