"""A base class for tests that run the command in a folder and a host group of their own. $BOWLINE names the command."""

import os
import pathlib
import subprocess
import tempfile
import unittest

BOWLINE = os.environ["BOWLINE"]
PATIENCE = 60  # seconds


class Commands(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.on_host = ["--device", f"host:{self.folder}/group", "-o", "peers_max=8", "-o", "suspect_after=60s"]

    def start(self, *words, through=()):
        process = self.enterContext(subprocess.Popen([*through, BOWLINE, *words], cwd=self.folder,
                                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                     stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def ends(self, process, status=0, says="^", stdin=b""):
        """Returns the standard output and the standard error."""
        out, err = process.communicate(stdin, timeout=PATIENCE)
        self.assertEqual(process.returncode, status, err)
        self.assertRegex(err.decode(), says)
        return out, err.decode()

    def run_as(self, name, *words, **expected):
        return self.ends(self.start(*words, "--name", name, *self.on_host), **expected)
