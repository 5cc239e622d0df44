#!/usr/bin/env python3
"""Stores a measurement in bench/report.json, where it replaces only the parts that it has. For bench/figures.sh."""

import argparse
import json
import os
import pathlib
import re
import subprocess
import sys
import time

from bench_figures import Json

REPORT = pathlib.Path("bench/report.json")
# The parts of `bowline bench` that say for themselves when and where they were measured.
PARTS = ("journal", "durable", "comparison", "goodput", "tick_to_trade", "traffic")
# These scripts write a list of figures. Each has a `name`, a `unit`, and in `samples` a list for each contestant.
SCRIPTS = ("ingest", "stores", "replicas", "market")


def merged(new: Json, kept: Json) -> Json:
    parts = {key: part for key in (*PARTS, *SCRIPTS) if (part := new.get(key) or kept.get(key))}
    return {**(new if new["results"] or not kept else kept), **parts}


def without_rounds(report: Json) -> Json:
    """The pages need only the summaries of a case, and its rounds would take megabytes."""
    return {**{key: without_rounds(value) if key in PARTS and value and "results" in value else value
               for key, value in report.items()},
            "results": [{key: value for key, value in case.items() if key != "pairs"} for case in report["results"]]}


def kept_report(path: pathlib.Path) -> Json:
    return dict(json.loads(path.read_text())) if path.exists() else {}


def text_of(report: Json) -> str:
    return json.dumps(report, separators=(",", ":")).replace('{"name":', '\n{"name":') + "\n"


def current_commit() -> str:
    """A copy of the sources may have no history, and its machine no git."""
    try:
        return subprocess.run(["git", "rev-parse", "--short", "HEAD"], capture_output=True, text=True,
                              check=True).stdout.strip()
    except (OSError, subprocess.CalledProcessError):
        return "unknown"


def script_part(figures: list[Json]) -> Json:
    """With the facts that `bowline bench` would record."""
    cpus = pathlib.Path("/proc/cpuinfo").read_text()
    model = re.search(r"^model name\s*: (.*)", cpus, re.MULTILINE)
    return {"when": time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime()),
            "machine": {"cpu": model.group(1) if model else "", "cpus": os.cpu_count(),
                        "virtual_machine": " hypervisor" in cpus,
                        "kernel": f"{os.uname().sysname} {os.uname().release}"},
            "build": {"commit": current_commit()},
            "figures": [{**figure, "samples": dict(figure["samples"])} for figure in figures]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=pathlib.Path, help="a report.json of `bowline bench`, or a script's figures")
    parser.add_argument("--script", choices=SCRIPTS, help="the part that the script has measured just now")
    parser.add_argument("--into", type=pathlib.Path, default=REPORT, metavar="FILE")
    options = parser.parse_args()
    try:
        new = json.loads(options.file.read_text())
        if not options.script and not new.get("complete", True):
            sys.exit(f"{options.file}: the measurement was interrupted, so it is not stored")
        new = {"results": [], options.script: script_part(new)} if options.script else without_rounds(new)
        options.into.write_text(text_of(merged(new, kept_report(options.into))))
    except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
        sys.exit(f"{options.file}: cannot store it in {options.into}: {error!r}")


if __name__ == "__main__":
    main()
