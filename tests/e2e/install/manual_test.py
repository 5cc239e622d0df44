"""Prints what the installed manual and its examples refer to, and the installation lacks.

usage: manual_test.py PREFIX
"""

import pathlib
import re
import subprocess
import sys

REFERENCES = {
    "*.md": r"\]\(([^)\s:#]+)(?:#[^)]*)?\)",
    "prometheus.yml": r"rule_files:\n +- (\S+)",
    "Cargo.toml": r'path = "([^"]+)"',
}


def main(prefix):
    manual = pathlib.Path(prefix, "share/doc/bowline")
    dead = []
    for pattern, reference in REFERENCES.items():
        named = [(file, name) for file in manual.rglob(pattern)
                 for name in re.findall(reference, re.sub(r"(?ms)^```.*?^```", "", file.read_text()))]
        assert named, pattern
        dead += [f"{file}: {name}" for file, name in named if not (file.parent / name).exists()]
    subprocess.run([f"{prefix}/bin/bowline", "sim", "tests/scenarios/jgrp_126.scn"], cwd=manual, check=True)
    return "\n".join(dead) or None


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
