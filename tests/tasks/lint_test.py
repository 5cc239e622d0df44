"""Which files tools/tasks/lint.sh gives to which checker, in a tiny project whose checkers only print their files."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

TASKS = pathlib.Path(__file__).resolve().parents[2] / "tools/tasks"
PROJECT = {
    "tools/tasks/build.sh": "",
    "tools/tasks/deps.sh": "",
    "tools/tasks/python_unchecked.txt": "old.py\n",
    "old.py": "",
    "tools/build_page.py": "",
    "tools/script": "#!/usr/bin/env python3\n",
    "tests/new_test.py": "",
    "tests/released/0.1.0/kept.py": "",
    "build-asan/made.py": "",
    "debian/package.prerm": "#!/bin/sh\n",
    "notes.md": "Begin with\n#!/usr/bin/env python3\n",
}


class Lint(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for name, text in PROJECT.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        for name in ("background.sh", "jobs.sh", "lint.sh"):
            shutil.copy(TASKS / name, self.root / "tools/tasks")
        self.bin = self.root / "build/bin"
        self.bin.mkdir(parents=True)
        for name in ("bash", "cat", "dirname", "env", "find", "grep", "mktemp", "nproc", "rm", "setsid", "sort",
                     "xargs"):
            (self.bin / name).symlink_to(shutil.which(name))
        for name in ("flake8", "mypy", "shellcheck"):
            self.command(name, f'printf {name}; for word; do [[ ! -f $word ]] || printf " %s" "$word"; done; echo')

    def command(self, name, text):
        (self.bin / name).write_text(f"#!/usr/bin/env bash\n{text}\n")
        (self.bin / name).chmod(0o755)

    def lint(self, status, *checks, **variables):
        done = subprocess.run([self.root / "tools/tasks/lint.sh", *checks], capture_output=True, text=True,
                              env={"PATH": str(self.bin), **variables})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout.splitlines()

    def test_new_python_gets_flake8_and_outside_the_tests_mypy(self):
        self.assertEqual(self.lint(0, "python")[1:3], ["flake8 tests/new_test.py tools/build_page.py tools/script",
                                                       "mypy tools/build_page.py tools/script"])

    def test_first_failure_of_a_check_counts(self):
        self.command("flake8", "exit 1")
        self.assertEqual(self.lint(1, "python", "shell")[-2:], ["FAILED: python", "1 passed, 1 failed"])

    def test_checks_run_in_turn_with_little_memory(self):
        (self.root / "proc").mkdir()
        (self.root / "proc/meminfo").write_text("MemAvailable: 3000000 kB\n")
        self.command("mypy", ": >python-has-ended")
        self.command("shellcheck", "[[ -e python-has-ended ]]")
        self.lint(0, "python", "shell", BOWLINE_JOBS_ROOT=self.root)

    def test_exemption_ends_with_its_file(self):
        (self.root / "old.py").unlink()
        self.assertIn("old.py", self.lint(1, "python"))

    def test_scripts_of_any_shell_get_shellcheck(self):
        self.assertEqual(self.lint(0, "shell")[1].split(), [
            "shellcheck", "debian/package.prerm", "tools/tasks/background.sh", "tools/tasks/build.sh",
            "tools/tasks/deps.sh", "tools/tasks/jobs.sh", "tools/tasks/lint.sh"])

    def test_without_clang_14_its_checks_are_left_out_unless_asked_for(self):
        self.command("python3", "")
        self.assertEqual(self.lint(0)[-3:], ["LEFT OUT: format", "LEFT OUT: tidy", "5 passed, 0 failed"])
        self.assertEqual(self.lint(1, CI="true")[-1], "5 passed, 2 failed")
        self.assertIn("defined by clang-tidy-14", self.lint(1, "tidy")[1])


if __name__ == "__main__":
    unittest.main()
