"""Bounds what each feature costs in instructions. The rows are in costs.json, which `./run docs` shows in TUNING.md.

A row's name tells a program what to set up; see cost_case.hpp. `ratio_max` limits the ratio of its count to that of the
row `baseline`. The counts themselves are in counts.json.
"""

import argparse
import concurrent.futures
import contextlib
import fnmatch
import json
import os
import pathlib
import resource
import shutil
import subprocess
import sys
import tempfile

from bounds import BOUNDS_COUNTS, RECORDED, judge, judge_counts, valgrinds_at_once
from topic_instructions_test import least_counts

TABLE = pathlib.Path(__file__).with_name("costs.json")
PROGRAMS = {"unicast": "costs-memif", "topic": "costs-memif", "ingest": "costs-memif",
            "host-unicast": "costs-host", "host-topic": "costs-host", "commit": "commit-host", "hops": "commit-host"}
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
            return {}
        least = least_counts(folder)
        if options.profiles:
            options.profiles.mkdir(parents=True, exist_ok=True)
            for row, (_, path) in least.items():
                shutil.copy(path, options.profiles / row.replace("/", "."))
        return {row: round(each) for row, (each, _) in least.items()}


def count_all(rows, options):
    """A program that fails gives no counts. The cases of one kind share a Valgrind."""
    kinds = {}
    for case in dict.fromkeys(row["name"].partition("/")[0] for row in rows):
        kinds.setdefault(case.partition("+")[0], []).append(case)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(lambda kind: count(kind, kinds[kind], options), kinds))
    return {name: it for counts in results for name, it in counts.items()}


def judge_ratio(row, counts):
    ratio = counts[row["name"]] / counts[row["baseline"]]
    return judge(f"{row['name']}: {ratio:.2f} of {row['baseline']}, at most {row['ratio_max']}",
                 ratio <= row["ratio_max"])


def is_up_to_date(name, counted):
    recorded = RECORDED["costs"][name]
    if BOUNDS_COUNTS and counted < OUT_OF_DATE * recorded:
        return judge(f"{name}: the manual says {recorded}, so run tests/bench/record_counts.py and ./run docs", False)
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="the folder of the programs, such as build/tests/bench")
    parser.add_argument("bowline", type=pathlib.Path, help="the command")
    parser.add_argument("--only", nargs="+", default=["*"], metavar="PATTERN", help="these rows, and their baselines")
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
        counts = count_all(rows, options)
    is_met = judge_counts("costs", counts, [row["name"] for row in rows])
    if not all(counts.get(name) for name in names):
        return True
    for row in rows:
        is_met &= is_up_to_date(row["name"], counts[row["name"]])
        if "ratio_max" in row and row["baseline"] in names:
            is_met &= judge_ratio(row, counts)
    return not is_met


if __name__ == "__main__":
    sys.exit(main())
