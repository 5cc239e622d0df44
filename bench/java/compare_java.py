#!/usr/bin/env python3
"""Measures a round trip of 64 bytes on shared memory: from C++, from Java, and with Aeron's Java client.

It needs `./run deps bench` and a release build. Maven fetches Aeron. Each end is a process that polls on a CPU of its
own. The contestants take turns, and the ratios are those within a round.
"""

import argparse
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
LIBRARY = HERE.parents[1] / "java"
JVM = [f"@{HERE / 'jvm.options'}"]


def build(folder: pathlib.Path, terms: list[str]) -> dict[str, list[str]]:
    """Returns each contestant's command."""
    javac = shutil.which("javac")
    if not (javac and shutil.which("mvn")):
        sys.exit("this needs Maven and a JDK: ./run deps bench")
    jdk = pathlib.Path(os.environ.get("JAVA_HOME") or pathlib.Path(javac).resolve().parents[1])
    subprocess.run(["ninja", "--quiet", "-C", folder, "bench/rust/round-trip"], check=True)
    classes, listed = folder / "bench/java/classes", folder / "bench/java/class-path"
    classes.mkdir(parents=True, exist_ok=True)
    sources, made = [*HERE.glob("*.java"), *LIBRARY.glob("src/main/java/bowline/*.java")], classes / "RoundTrip.class"
    if not made.exists() or any(path.stat().st_mtime > made.stat().st_mtime for path in [*sources, HERE / "pom.xml"]):
        subprocess.run(["mvn", "-B", "-q", "-f", HERE / "pom.xml", "dependency:build-classpath",
                        f"-Dmdep.outputFile={listed}"], check=True)
        subprocess.run([jdk / "bin/javac", "-proc:none", "-cp", listed.read_text(), "-d", classes, *sources],
                       check=True)
    os.environ["BOWLINE_LIBRARY"] = str(folder / "engine/libbowline.so.1")
    subprocess.run([LIBRARY / "build-jni.sh", jdk, classes], check=True)
    java = [str(jdk / "bin/java"), *JVM, "-cp", f"{classes}:{listed.read_text()}"]
    return {"C++": [str(folder / "bench/rust/round-trip")],
            **{f"Java with {call}": [*java, "RoundTrip", call] for call in ("send", "sendNow")},
            **{f"Aeron in Java, terms of {term}": [*java, f"-Dterm={term}", "RoundTrip", "aeron"] for term in terms}}


def measure(command: list[str], cpus: list[str], count: int) -> list[int]:
    """The median and the 99th percentile, in ns."""
    with tempfile.TemporaryDirectory(prefix="bowline-", dir="/dev/shm") as group:
        ping, echo = (["taskset", "-c", cpu, *command, role, f"host:{group}/host", str(count)]
                      for cpu, role in zip(cpus, ("ping", "echo")))
        with subprocess.Popen(echo) as server:
            try:
                return list(map(int, subprocess.check_output(ping, timeout=60 + count / 1e4).split()))
            finally:
                server.kill()


def spread(values: list[float], digits: int) -> str:
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f} to {max(values):.{digits}f})"


def report(runs: dict[str, list[list[int]]]) -> None:
    others = [name for name in runs if not name.startswith("Java")]
    print("| figure | contestant | ns |", *(f"divided by {name} |" for name in others))
    print("|---" * (3 + len(others)) + "|")
    for at, what in enumerate(("p50", "p99")):
        for name, samples in runs.items():
            ratios = ([one[at] / two[at] for one, two in zip(samples, runs[other])] for other in others)
            print(f"| {what} | {name} | {spread([it[at] for it in samples], 0)} |",
                  *(f"{spread(it, 2)} |" for it in ratios))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", default="build", type=lambda name: pathlib.Path(name).resolve())
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--count", type=int, default=200_000, help="round trips in each run")
    parser.add_argument("--terms", nargs="*", default=["64k", "256k"], help="the sizes of Aeron's terms to try")
    parser.add_argument("--cpus", nargs=2, default=[str(cpu) for cpu in sorted(os.sched_getaffinity(0))[-2:]])
    parser.add_argument("--prepare", action="store_true", help="only build")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write the samples, for ../figures.sh")
    options = parser.parse_args()
    if len(set(options.cpus)) != 2 or min(options.rounds, options.count) < 1:
        parser.error("this needs two different CPUs, and at least one round and one round trip")
    commands = build(options.folder, options.terms)
    if options.prepare:
        return
    runs: dict[str, list[list[int]]] = {name: [] for name in commands}
    for number in range(options.rounds):
        for name in list(commands)[::-1 if number % 2 else 1]:
            runs[name].append(measure(commands[name], options.cpus, options.count))
    report(runs)
    if options.json:
        options.json.write_text(json.dumps([
            {"name": what, "unit": "ns", "against": "C++",
             "samples": {name: [run[at] for run in runs[name]] for name in runs}}
            for at, what in enumerate(("p50", "p99"))]))


if __name__ == "__main__":
    main()
