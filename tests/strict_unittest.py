"""Runs unittest, and fails if it finds no test, or if any pattern of -k matches none. By itself, unittest would pass.

    strict_unittest.py FILE.py ARGUMENTS…      like python3 FILE.py ARGUMENTS…, for a file that calls unittest.main()
    strict_unittest.py discover ARGUMENTS…     like python3 -m unittest discover ARGUMENTS…
"""

import fnmatch
import os
import runpy
import sys
import unittest


def names_in(suite):
    for test in suite:
        yield from names_in(test) if isinstance(test, unittest.TestSuite) else [test.id()]


class StrictProgram(unittest.TestProgram):
    def runTests(self):
        names = list(names_in(self.test))
        if not self.testLoader.errors:  # a module that cannot be imported fails with a better message
            for pattern in self.testNamePatterns or ["*"]:
                if not any(fnmatch.fnmatchcase(name, pattern) for name in names):
                    sys.exit(f"FAILED: no test matches '{pattern}'")
        super().runTests()


if __name__ == "__main__":
    if sys.argv[1] == "discover":
        sys.path[0] = os.getcwd()
        StrictProgram(module=None)
    else:
        del sys.argv[0]
        sys.path[0] = os.path.dirname(os.path.abspath(sys.argv[0]))
        unittest.main = StrictProgram
        runpy.run_path(sys.argv[0], run_name="__main__")
        sys.exit(f"FAILED: {sys.argv[0]} has not called unittest.main()")
