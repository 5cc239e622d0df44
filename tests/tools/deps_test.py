"""Every library the build links and every tool the end-to-end tests call comes from `./run deps`, directly or as a
dependency. Run in the project root, on Debian. Usage: deps_test.py BUILD_FOLDER
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

BUILD = ""


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def installed():
    """Returns every installed package with the names of its dependencies."""
    packages = {}
    for line in output("dpkg-query", "-W", "-f", "${Package}\t${Essential}\t${Pre-Depends}, ${Depends}\n").splitlines():
        name, essential, depends = line.split("\t")
        packages[name] = (essential == "yes", re.findall(r"(?:^|[,|]) *([a-z0-9][a-z0-9.+-]+)", depends))
    return packages


def promised(groups):
    """The packages present on a minimal Debian system once these groups are installed."""
    packages = installed()
    found = set()
    waiting = output("bash", "-c", f"source tools/tasks/deps.sh && deps_of {groups}").split()
    waiting += [name for name, (essential, _) in packages.items() if essential]
    while waiting:
        name = waiting.pop()
        if name not in found:
            found.add(name)
            waiting += packages.get(name, (False, []))[1]
    return found


def owners(paths):
    """The packages that each file may belong to; /bin and /usr/bin are one directory, and packages use either name."""
    names = {path: {path, os.path.realpath(path), path.removeprefix("/usr"), "/usr" + path} for path in paths if path}
    # Each call of dpkg reads the file lists of all packages.
    found = subprocess.run(["dpkg", "-S", *set().union(*names.values())], capture_output=True, text=True, check=False)
    lines = [line.rpartition(": ") for line in found.stdout.splitlines()]
    return {path: {owner.split(":")[0] for listed, _, name in lines if name in names[path] for owner in listed.split(", ")}
            for path in names}


TOOLCHAINS = {"java", "javac", "mvn"}  # Debian's are too old, so the stages look for them: see test.sh
SLOW_SCRIPTS = ("journal_file_systems.sh", "packages.sh", "release.sh", "symbols_released.sh", "udp_released.sh")


def is_slow(script):
    """Whether only `./run test --all` runs it, whose packages may be absent."""
    return script.name in SLOW_SCRIPTS or "debootstrap" in script.read_text()


class DepsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.promised = promised("build demo test bench")

    def check(self, paths, packages):
        self.assertTrue(paths)
        found = owners(paths.values())
        for what, path in paths.items():
            with self.subTest(what=what):
                self.assertIsNotNone(path, "not on this machine: ./run deps")
                self.assertTrue(found[path] & packages, f"{path} belongs to {found[path] or 'no package'}")

    def test_libraries_of_the_build(self):
        names = [found["name"] for found in json.loads(output("meson", "introspect", "--dependencies", BUILD))
                 if found.get("type") != "library"]  # found without pkg-config
        names = [name for name in names if name not in ("dl", "threads")]  # parts of the C library
        self.assertGreater(len(names), 5)
        folders = {name: output("pkg-config", "--variable=pcfiledir", name).strip() for name in set(names)}
        self.check({name: f"{folder}/{name}.pc" for name, folder in folders.items()}, self.promised)

    def test_commands_of_the_tests(self):
        names = set()
        for script in pathlib.Path("tests/e2e").glob("*/*.sh"):
            if is_slow(script):
                continue
            for line in re.findall(r"^ *need_command ([\w .-]+)$", script.read_text(), re.MULTILINE):
                names |= set(line.split())
        self.assertGreater(len(names), 5)
        names -= TOOLCHAINS
        self.check({name: shutil.which(name, path="/usr/sbin:/usr/bin:/sbin:/bin") for name in sorted(names)}, self.promised)

    def test_commands_of_the_slow_tests(self):
        paths = {}
        for script in filter(is_slow, pathlib.Path("tests/e2e").glob("*/*.sh")):
            for name in " ".join(re.findall(r"^ *need_command ([\w .-]+)$", script.read_text(), re.MULTILINE)).split():
                if path := shutil.which(name, path="/usr/sbin:/usr/bin:/sbin:/bin"):
                    paths[f"{name} in {script}"] = path
        self.check(paths, promised("build demo test all"))


if __name__ == "__main__":
    BUILD = sys.argv.pop(1)
    if shutil.which("dpkg-query") is None:
        print("left out: not a Debian machine")
        sys.exit(77)
    unittest.main()
