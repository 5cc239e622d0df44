"""Skips a case of unittest in such a way that the summary of `./run test` names it, with the reason."""

import sys
import unittest
from typing import NoReturn


def leave_out(case: unittest.TestCase, reason: str) -> NoReturn:
    print(f"\nleft out in part: {case.id().removeprefix('__main__.')}: {reason}", file=sys.__stdout__, flush=True)
    raise unittest.SkipTest(reason)
