"""Bounds what each feature costs in instructions. The rows are in costs.json, which `./run docs` shows in TUNING.md.

A row's name tells a program what to set up; see cost_case.hpp. `bound` limits its count, and `ratio_max` the ratio to
the row `baseline`. `measured` is the count that the manual shows. Counts are for the release build of g++ 12.
"""

import argparse
import concurrent.futures
import contextlib
import fnmatch
import json
import math
import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tempfile

from bounds import BOUNDS_COUNTS, judge, valgrinds_at_once
from topic_instructions_test import least_counts

TABLE = pathlib.Path(__file__).with_name("costs.json")
PROGRAMS = {"unicast": "costs-memif", "topic": "costs-memif", "ingest": "costs-memif",
            "host-unicast": "costs-host", "host-topic": "costs-host", "commit": "commit-host", "hops": "commit-host"}
SPARE = 1.04  # for the C library's choice of memcpy, and the timing of the engines' other threads
OUT_OF_DATE = 0.9  # of the count in the manual


@contextlib.contextmanager
def own_etcd():
    """On a loopback address of this process's own. The nodes wait until it answers."""
    at = f"http://127.200.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
    clients, peers = f"{at}:24728", f"{at}:24729"
    with tempfile.TemporaryDirectory(prefix="bowline-costs.") as folder, subprocess.Popen(
            ["etcd", "--data-dir", folder, "--listen-client-urls", clients, "--advertise-client-urls", clients,
             "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers, f"--initial-cluster=default={peers}",
             "--heartbeat-interval=10", "--election-timeout=100", "--unsafe-no-fsync"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as etcd:
        os.environ["COSTS_ETCD"] = clients
        try:
            yield
        finally:
            etcd.kill()


def count(kind, cases, options):
    with tempfile.TemporaryDirectory(prefix="bowline-costs.") as name:
        folder = pathlib.Path(name)
        (folder / "bowline").symlink_to(options.bowline.resolve())
        if any("+sealed" in case for case in cases):
            (folder / "all.keys").write_bytes(b"".join(
                subprocess.run([folder / "bowline", "key", "new", folder / f"{node}.key", "--name", node],
                               capture_output=True, check=True).stdout for node in "ab"))
        done = subprocess.run(["valgrind", f"--log-file={folder}/log", "--tool=callgrind", "--fair-sched=yes",
                               "--instr-atstart=no", "--collect-atstart=no", f"--callgrind-out-file={folder}/counts.%p",
                               options.programs.resolve() / PROGRAMS[kind], folder, *cases],
                              env={**os.environ, "BOWLINE_ADDRESS_PROBE_MS": "0"}, check=False)
        if done.returncode != 0:
            print((folder / "log").read_text(errors="replace")[-2000:], file=sys.stderr)
        least = least_counts(folder)
        if options.profiles:
            options.profiles.mkdir(parents=True, exist_ok=True)
            for row, (_, path) in least.items():
                shutil.copy(path, options.profiles / row.replace("/", "."))
        return done.returncode == 0, {row: round(each) for row, (each, _) in least.items()}


def count_all(rows, options):
    """Returns whether all programs have succeeded, and the counts. The cases of one kind share a Valgrind."""
    kinds = {}
    for case in dict.fromkeys(row["name"].partition("/")[0] for row in rows):
        kinds.setdefault(case.partition("+")[0], []).append(case)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(lambda kind: count(kind, kinds[kind], options), kinds))
    return all(is_sound for is_sound, _ in results), {name: it for _, counts in results for name, it in counts.items()}


def check(row, counts):
    counted = counts.get(row["name"], 0)
    line = f"{row['name']}: {counted} instructions"
    is_met = counted > 0
    if BOUNDS_COUNTS:
        line += f", at most {row['bound']}"
        is_met &= counted <= row["bound"]
    if baseline := counts.get(row.get("baseline")):
        line += f"; {counted / baseline:.2f} of {row['baseline']}"
        if "ratio_max" in row:
            line += f", at most {row['ratio_max']}"
            is_met &= counted <= row["ratio_max"] * baseline
    if BOUNDS_COUNTS and 0 < counted < OUT_OF_DATE * row["measured"]:
        line += f"; the manual says {row['measured']}, so use --update and ./run docs"
        is_met = False
    return judge(line, is_met)


def write_table(groups):
    """With each row on one line."""
    text = json.dumps(groups, indent=2, ensure_ascii=False)
    TABLE.write_text(re.sub(r'\{\s+("name".*?)\s+\}', lambda row: "{" + " ".join(row[1].split()) + "}", text,
                            flags=re.S) + "\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="the folder of the programs, such as build/tests/bench")
    parser.add_argument("bowline", type=pathlib.Path, help="the command")
    parser.add_argument("--only", nargs="+", default=["*"], metavar="PATTERN", help="these rows, and their baselines")
    parser.add_argument("--update", action="store_true", help="store the counts, and lower the bounds; raises none")
    parser.add_argument("--profiles", type=pathlib.Path, metavar="FOLDER", help="keep files for callgrind_annotate")
    parser.add_argument("--jobs", type=int, default=valgrinds_at_once(), help="how many programs run at once")
    options = parser.parse_args()
    groups = json.loads(TABLE.read_text())
    table = {row["name"]: row for group in groups for row in group["rows"]}
    names = set()
    for pattern in options.only:
        names.update(fnmatch.filter(table, pattern) or parser.error(f"no row of {TABLE.name} matches '{pattern}'"))
    names |= {table[table[name].get("baseline", name)]["name"] for name in names}
    rows = [row for name, row in table.items() if name in names]

    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 4096), most))  # each shared log takes a descriptor
    with own_etcd() if any("+udp" in name for name in names) else contextlib.nullcontext():
        is_sound, counts = count_all(rows, options)
    if options.update and is_sound:
        for row in rows:
            row["measured"] = counts[row["name"]]
            row["bound"] = min(row["bound"], math.ceil(SPARE * row["measured"] / 10) * 10)
        write_table(groups)
    return not all([is_sound, *(check(row, counts) for row in rows)])


if __name__ == "__main__":
    sys.exit(main())
