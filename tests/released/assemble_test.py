"""assemble.py in each kind of copy of the sources, on a small repository."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent))
from left_out import leave_out  # noqa: E402


class Assemble(unittest.TestCase):
    def setUp(self):
        if not shutil.which("git"):
            leave_out(self, "needs git")
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root, self.out = self.folder / "a clone", self.folder / "out"
        self.environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
        self.root.mkdir()
        self.git("init")
        first = self.commit({"include/x/a.h": "first", "tests/scenarios/a.scn": "run\n"})
        second = self.commit({"include/x/a.h": "second", "tests/scenarios/a.scn": "# new\nrun\n",
                              "tests/scenarios/more/b.scn": "expect 1\nexpect 12\n"})
        self.commit({"include/x/a.h": "today", "tests/released/assemble.py": (HERE / "assemble.py").read_text(),
                     "tests/released/by_chance.txt": "0.10.0 b expect 1\n",
                     "tests/released/0.9.0/history.txt": f"commit {first}\ninclude include/x\n",
                     "tests/released/0.10.0/history.txt": f"commit {second}\nprograms include/x/a.h\n",
                     "tests/released/0.10.0/data": "kept"})

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@bowline.invalid", *arguments], text=True,
                              cwd=self.root, env=self.environment, capture_output=True, check=True).stdout.strip()

    def commit(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        self.git("add", ".")
        self.git("commit", "-m", "more")
        return self.git("rev-parse", "HEAD")

    def assemble(self, root, status=0):
        done = subprocess.run([sys.executable, root / "tests/released/assemble.py", self.out], env=self.environment,
                              stdout=subprocess.PIPE, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_each_release_gets_its_own_files_and_a_second_run_writes_only_what_is_wrong(self):
        self.assemble(self.root)
        os.utime(header := self.out / "0.9.0/include/x/a.h", (1, 1))
        for name in "data", "stale":
            (self.out / "0.10.0" / name).write_text("wrong")
        self.assemble(self.root)
        self.assertEqual(header.stat().st_mtime, 1)
        self.assertEqual({str(it.relative_to(self.out)): it.read_text() for it in self.out.rglob("*")
                          if it.is_file() and it.name != "history.txt"},
                         {"0.9.0/include/x/a.h": "first", "0.9.0/scenarios/a.scn": "run\n", "0.10.0/data": "kept",
                          "0.10.0/programs/a.h": "second", "0.10.0/scenarios/b.scn": "# expect 1\nexpect 12\n"})

    def test_an_archive_inside_another_repository(self):
        shutil.copytree(self.root / "tests", self.root / "archive/tests")
        self.assertIn("has no .git", self.assemble(self.root / "archive", 77))
        self.git("init", "archive")
        self.assertIn("cannot read commit", self.assemble(self.root / "archive", 77))

    def test_a_shallow_clone_and_the_advice_for_it(self):
        self.git("clone", "--depth=1", self.root.as_uri(), "shallow")
        self.assertIn("git fetch --unshallow", self.assemble(self.root / "shallow", 77))
        self.git("-C", "shallow", "fetch", "--unshallow")
        self.assemble(self.root / "shallow")

    def test_a_second_work_tree(self):
        self.git("worktree", "add", self.folder / "second")
        self.assemble(self.folder / "second")

    def test_without_git(self):
        self.environment["PATH"] = str(self.folder)
        self.assertIn("git is missing", self.assemble(self.root, 77))

    def test_a_clone_of_another_user(self):
        self.environment["GIT_TEST_ASSUME_DIFFERENT_OWNER"] = "1"
        self.assertRaises(subprocess.CalledProcessError, self.git, "status")
        self.assemble(self.root)


if __name__ == "__main__":
    unittest.main()
