#!/usr/bin/env python3
"""Measures Bowline's journal beside Chronicle Queue and Aeron Archive, with the same sync policy on each side.

It needs JDK 25 and a release build. Maven 3.10 fetches the two libraries. The contestants take turns, and the
result is a Markdown table of the medians, with the least and the largest.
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
from typing import Callable

HERE = pathlib.Path(__file__).resolve().parent
OPENED = ("java.base/java.lang", "java.base/java.lang.reflect", "java.base/java.io", "java.base/java.nio",
          "java.base/java.util", "java.base/java.util.zip", "java.base/jdk.internal.misc", "java.base/jdk.internal.ref",
          "java.base/sun.nio.ch", "jdk.unsupported/sun.misc")
JDK = os.path.join(os.environ["JAVA_HOME"], "bin", "") if os.environ.get("JAVA_HOME") else ""  # as Maven chooses it
JVM = [f"{JDK}java", "-XX:+UseSerialGC", "-Xms512m", "-Xmx512m", "-XX:+AlwaysPreTouch", "-XX:-UsePerfData",
       "-Dagrona.disable.bounds.checks=true", "-Dchronicle.analytics.disable=true", "-Djvm.resource.tracing=false",
       "--enable-native-access=ALL-UNNAMED", *(f"--add-opens={package}=ALL-UNNAMED" for package in OPENED)]
PUBLISHED = {("sync", "p50"): "from a send until it is synced, p50",
             ("round-trip", "p50"): "stored round trip without syncs, p50",
             ("round-trip", "p99"): "stored round trip without syncs, p99"}
Figures = dict[str, float]


def output_of(command: list[str]) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    if done.returncode != 0:
        sys.exit(f"{command[0]} has failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def compile_adapters(folder: pathlib.Path) -> str:
    """Returns the class path."""
    if not (shutil.which("mvn") and shutil.which(f"{JDK}javac")):
        sys.exit("this needs Maven 3.10 and JDK 25, or later ones")
    folder.mkdir(exist_ok=True)
    listed, made = folder / "class-path", folder / "Sample.class"
    sources = sorted(HERE.glob("*.java"))
    if not made.exists() or any(path.stat().st_mtime > made.stat().st_mtime for path in [*sources, HERE / "pom.xml"]):
        output_of(["mvn", "-B", "-q", "-f", str(HERE / "pom.xml"), "dependency:build-classpath",
                   f"-Dmdep.outputFile={listed}"])
        output_of([f"{JDK}javac", "-proc:none", "-cp", listed.read_text(), "-d", str(folder), *map(str, sources)])
    return f"{folder}:{listed.read_text()}"


class Contestants:
    """Each method takes an empty folder, and returns times in nanoseconds."""

    def __init__(self, build: pathlib.Path, cpus: list[str]) -> None:
        self.journal_bench = str(next(build.glob("**/journal-bench")))
        self.peer = str(next(build.glob("**/peer-bowline")))
        self.class_path = compile_adapters(build / "stores")
        self.cpus = cpus

    def other(self, product: str, case: str) -> Callable[[str], Figures]:
        def sample(folder: str) -> Figures:
            try:
                printed = output_of([*JVM, "-cp", self.class_path, "Sample", product, case, folder, *self.cpus])
            finally:
                shutil.rmtree(f"/dev/shm/{os.path.basename(folder)}", ignore_errors=True)  # Aeron's
            return dict(json.loads(printed.splitlines()[-1]))
        return sample

    def sync(self, folder: str) -> Figures:
        figures = json.loads(output_of([self.journal_bench, "sync", folder, *self.cpus, "64", "500"]))
        return {"p50": figures["engine"], "p50 of a bare write and sync": figures["raw"]}

    def round_trip(self, folder: str) -> Figures:
        both = ["--provider", f"host:{folder}/group", "--cold-start", f"{folder}/ready", "--size", "64", "--topic",
                "--journal", folder, "-o", "journal_sync_delay=1h"]
        with subprocess.Popen([self.peer, "serve", "--cpu", self.cpus[1], *both], stdout=subprocess.DEVNULL) as server:
            try:
                printed = output_of([self.peer, "ping", "--cpu", self.cpus[0], "--rate", "20000", "--time", "1s",
                                     *both])
            finally:
                server.terminate()
        return {key: json.loads(printed)["rtt_ns"][key] for key in ("p50", "p99")}


def in_microseconds(values: list[float]) -> str:
    median, least, most = (f"{float(f'{value / 1000:.2g}'):g}" for value in
                           (statistics.median(values), min(values), max(values)))
    return f"{median} µs ({least} to {most})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=pathlib.Path("build"), help="a release build")
    parser.add_argument("--folder", help="a directory on the disk to measure; the default is TMPDIR")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", choices=("sync", "round-trip"))
    parser.add_argument("--prepare", action="store_true", help="only build")
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="also write the samples, for ../figures.sh")
    options = parser.parse_args()
    cpus = [str(cpu) for cpu in sorted(os.sched_getaffinity(0))[-2:]]
    if len(cpus) < 2 or not any(options.build.glob("**/journal-bench")):
        sys.exit(f"this needs two CPUs, and the programs that `./run build` makes in {options.build}")
    all_of = Contestants(options.build.resolve(), cpus)
    if options.prepare:
        return
    published = []
    print("| case | product | figure | median of the rounds |\n|---|---|---|---|")
    for case, own in (("sync", all_of.sync), ("round-trip", all_of.round_trip)):
        products = {"Bowline": own, "Chronicle Queue": all_of.other("chronicle", case),
                    "Aeron Archive": all_of.other("aeron", case)}
        samples: dict[tuple[str, str], list[float]] = {}
        for _ in range(options.rounds if options.only in (None, case) else 0):
            for product, sample in products.items():
                with tempfile.TemporaryDirectory(prefix="bowline-stores-", dir=options.folder) as folder:
                    for figure, value in sample(folder).items():
                        samples.setdefault((product, figure), []).append(value)
        for (product, figure), values in samples.items():
            print(f"| {case} | {product} | {figure} | {in_microseconds(values)} |")
        published += [{"name": name, "unit": "ns", "against": "Bowline",
                       "samples": {product: samples[product, figure] for product in products}}
                      for (of_case, figure), name in PUBLISHED.items() if samples and of_case == case]
    if options.json:
        options.json.write_text(json.dumps(published))


if __name__ == "__main__":
    main()
