"""Checks that each mutant of a part of the list fails a test of a program that runs worlds."""

import os
import pathlib
import re
import subprocess
import unittest

LIST = pathlib.Path(__file__).parents[1] / "protocol" / "mutant_list.hpp"


def cases_for(script, program, noticed_by):
    """The part's heading ends with the path of `script`. `noticed_by` has a filter of tests for each mutant."""

    class Mutants(unittest.TestCase):
        def test_the_table_has_them_all(self):
            section = LIST.read_text().partition(script + "\n")[2].partition("\n    // ")[0]
            self.assertEqual(re.findall(r"(?m)^ +(\w+),", section), list(noticed_by))

        def test_each_is_noticed(self):
            for mutant, tests in noticed_by.items():
                with self.subTest(mutant):
                    done = subprocess.run([program, "--gtest_filter=" + tests], capture_output=True, text=True,
                                          env=os.environ | {"BOWLINE_MUTANT": mutant}, check=False)
                    self.assertEqual(done.returncode, 1, done.stdout[-2000:] + done.stderr[-2000:])

    return Mutants
