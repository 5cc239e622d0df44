"""Where the package finds its extension module, and what it says if it finds none."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from importlib.machinery import EXTENSION_SUFFIXES

import bowline
from bowline._extension import extension
from portable import PATIENCE, TestCase

LIBRARY = pathlib.Path(os.environ["BOWLINE_LIBRARY"]).resolve()
MODULE = extension().__file__
PRINT_MODULE = """
import bowline
try:
    bowline.Engine(name="a", device="host:./group", control_socket="none").stop(0)
    print(bowline._extension.extension().__file__)
except bowline.Error as error:
    print(error)
"""


class Places(TestCase):
    """The package and the library are copies, so that no build directory is near them."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        shutil.copytree(os.path.dirname(bowline.__file__), self.root / "tree/python/bowline",
                        ignore=shutil.ignore_patterns("*.so", "lib"))
        self.library = self.copy(LIBRARY, "prefix/lib/libbowline.so.1")

    def copy(self, source, name):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        return str(shutil.copy(source, self.root / name))

    def output(self, program=PRINT_MODULE, **variables):
        environment = {**os.environ, "PYTHONPATH": f"{self.root}/tree/python", "BOWLINE_LIBRARY": self.library}
        return subprocess.run([sys.executable, "-B", "-c", program], env=environment | variables, cwd=self.root,
                              check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout.strip()

    def test_each_place_goes_before_the_earlier_ones(self):
        for folder in "tree/build-demo/python", "prefix/python", "prefix/lib/bowline", "tree/python/bowline":
            self.assertEqual(self.copy(MODULE, f"{folder}/_native.abi3.so"), self.output())

    def test_an_installed_library_has_its_module_beside_it(self):
        self.assertEqual(self.copy(MODULE, "prefix/lib/bowline/_native.abi3.so"),
                         self.output(BOWLINE_LIBRARY="", LD_LIBRARY_PATH=os.path.dirname(self.library)))

    def test_without_a_module_the_package_imports_and_an_engine_says_what_to_do(self):
        self.assertRegex(self.output(), r"neither the package nor .*libbowline.so.1 has _native.*libpython3-dev")

    def test_one_that_is_damaged_or_of_another_version_is_passed_over_or_named(self):
        (self.root / "tree/python/bowline/_native.abi3.so").write_text("no module")
        good = self.copy(MODULE, "prefix/python/_native.abi3.so")
        self.assertEqual(self.output(), good)
        self.assertIn(f"{good} (it belongs to another version of the package): install",
                      self.output("import bowline; bowline._extension._INTERFACE += 1" + PRINT_MODULE))

    def test_a_free_threaded_python_takes_only_a_module_that_was_built_for_it(self):
        program = "import sys; sys.abiflags = 't'" + PRINT_MODULE
        self.copy(MODULE, "prefix/python/_native.abi3.so"), self.copy(MODULE, "tree/python/bowline/_native.abi3.so")
        self.assertRegex(self.output(program), "a free-threaded Python needs .* with this Python's pip")
        self.assertEqual(self.copy(MODULE, f"tree/python/bowline/_native{EXTENSION_SUFFIXES[0]}"), self.output(program))

    def test_a_finalizer_that_uses_a_stopped_engine_as_the_interpreter_ends_gets_closed(self):
        self.copy(MODULE, "prefix/python/_native.abi3.so")
        self.assertEqual(self.output("""
import bowline
class Program:
    def __init__(self):
        self.engine = bowline.Engine(name="a", device="host:./group", control_socket="none", log_level="error")
        self.peer = self.engine.peer("b")
    def __del__(self):
        for call in lambda: self.peer.send(b"bye"), self.peer.transmit, self.engine.poll, self.engine.wait:
            try:
                call()
            except Exception as error:
                print(type(error).__name__)
program = Program()""").split(), ["Closed"] * 4)

    def test_daemon_threads_may_be_in_the_module_as_the_interpreter_ends(self):
        self.copy(MODULE, "prefix/python/_native.abi3.so")
        self.assertEqual(self.output("""
import threading, bowline
engine = bowline.Engine(name="a", device="host:./group", control_socket="none", log_level="error")
def send(sender):
    while True:
        try:
            sender.send(bytearray(100))
        except bowline.Error:
            has_sent.set()
has_sent = threading.Event()
for _ in range(3):
    threading.Thread(target=send, args=[engine.peer("a").open_sender(4096)], daemon=True).start()
print(has_sent.wait())"""), "True")


if __name__ == "__main__":
    unittest.main()
