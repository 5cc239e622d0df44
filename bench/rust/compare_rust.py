#!/usr/bin/env python3
"""Measures a round trip of 64 bytes on `host` from Rust and from C++, in alternating runs.

Both programs use the shared library of the build folder, and have the same language at both ends. Each end polls on a
CPU of its own. The ratios are those within a pair of runs.
"""

import argparse
import json
import os
import pathlib
import statistics
import subprocess
import tempfile

HERE = pathlib.Path(__file__).resolve().parent


def build(folder: pathlib.Path) -> dict[str, pathlib.Path]:
    subprocess.run(["ninja", "--quiet", "-C", folder, "bench/rust/round-trip"], check=True)
    target = folder / "bench/rust/target"
    subprocess.run(["cargo", "build", "--quiet", "--release", "--offline", "--target-dir", target], cwd=HERE,
                   env={**os.environ, "BOWLINE_LIB_DIR": str(folder / "engine")}, check=True)
    return {"C++": folder / "bench/rust/round-trip", "Rust": target / "release/bowline-round-trip"}


def measure(program: pathlib.Path, cpus: list[str], count: int) -> list[int]:
    """The median and the 99th percentile, in ns."""
    with tempfile.TemporaryDirectory(prefix="bowline-") as group:
        ping, echo = (["taskset", "-c", cpu, str(program), role, f"host:{group}/host", str(count)]
                      for cpu, role in zip(cpus, ("ping", "echo")))
        with subprocess.Popen(echo) as server:
            try:
                return list(map(int, subprocess.check_output(ping, timeout=60 + count / 1e4).split()))
            finally:
                server.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", default="build", type=lambda name: pathlib.Path(name).resolve())
    parser.add_argument("--pairs", type=int, default=21)
    parser.add_argument("--count", type=int, default=200_000, help="round trips in each run")
    parser.add_argument("--cpus", nargs=2, default=[str(cpu) for cpu in sorted(os.sched_getaffinity(0))[-2:]])
    parser.add_argument("--prepare", action="store_true", help="only build")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write the samples, for ../figures.sh")
    options = parser.parse_args()
    if len(set(options.cpus)) != 2 or min(options.pairs, options.count) < 1:
        parser.error("this needs two different CPUs, and at least one pair and one round trip")
    programs = build(options.folder)
    if options.prepare:
        return
    os.environ["LD_LIBRARY_PATH"] = str(options.folder / "engine")
    runs: dict[str, list[list[int]]] = {name: [] for name in programs}
    for pair in range(options.pairs):
        for name in sorted(programs, reverse=pair % 2 == 1):
            runs[name].append(measure(programs[name], options.cpus, options.count))
    if options.json:
        options.json.write_text(json.dumps([
            {"name": what, "unit": "ns", "against": "C++",
             "samples": {name: [run[at] for run in runs[name]] for name in runs}}
            for at, what in enumerate(("p50", "p99"))]))
    for at, what in enumerate(("p50", "p99")):
        cpp, rust = ([run[at] for run in runs[name]] for name in ("C++", "Rust"))
        ratios = [one / other for one, other in zip(rust, cpp)]
        print(f"{what}: C++ {statistics.median(cpp):.0f} ns, Rust {statistics.median(rust):.0f} ns, "
              f"ratio {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")


if __name__ == "__main__":
    main()
