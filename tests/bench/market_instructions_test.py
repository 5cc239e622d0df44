"""Bounds the instructions that a publisher spends on a message whose key the subscriber does not want, as
bench/market/run.py counts them. Usage: market_instructions_test.py RUN_PY MARKET_BENCH
"""

import json
import subprocess
import sys
import tempfile

from bounds import judge_counts


def main(script, program):
    with tempfile.NamedTemporaryFile("r", prefix="bowline-market.") as figures:
        subprocess.run([sys.executable, script, program, "--only=instructions", "--json", figures.name], check=True)
        counts = {row["name"]: row["samples"]["measured"][0] for row in json.load(figures)}
    return not judge_counts("market-instructions", counts)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
