"""Runs the tests that bound instructions, and stores their counts in counts.json. Then run `./run docs`.

To bound a further count of a test, first add its name to the table with the count 0.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from bounds import RECORDED, TABLE


def run_tests(build):
    """Returns what they have saved. A test that exceeds a bound fails, but has saved its counts."""
    with tempfile.NamedTemporaryFile("r", prefix="bowline-counts.") as saved:
        subprocess.run(["meson", "test", "-C", build, *RECORDED], env={**os.environ, "BOWLINE_COUNTS": saved.name},
                       check=False)
        return saved.read()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("source", type=pathlib.Path,
                        help="a release build of g++ 16, or a file that tests have written as $BOWLINE_COUNTS. If that "
                             "has several runs of a test, the highest counts are stored")
    source = parser.parse_args().source
    if not source.exists():
        parser.error(f"{source} does not exist")
    runs = [json.loads(line) for line in (run_tests(source) if source.is_dir() else source.read_text()).splitlines()]
    missing = []
    for test, rows in RECORDED.items():
        for name, before in rows.items():
            count = round(max((run.get(test, {}).get(name, 0) for run in runs), default=0), 1)
            if count <= 0:
                missing.append(f"{test}, {name}")
            elif count != before:
                print(f"{test}, {name}: {before} -> {count}" + (f" ({count / before - 1:+.1%})" if before else ""))
                rows[name] = count
    TABLE.write_text(json.dumps(RECORDED, indent=2) + "\n")
    return "\n  ".join(["These were not counted, and stay as they were:", *missing]) if missing else 0


if __name__ == "__main__":
    sys.exit(main())
