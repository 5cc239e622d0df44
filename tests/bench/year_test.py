"""Puts a year of peer names, topics and message keys through three replicas and a subscriber, few alive at once.
What those four nodes use must be level over the second half. Guards R49.

Their settings are the defaults, apart from metrics and the journals' retention, without which files have to grow.
Their files are in memory. A busy disk would change the leader, which adds series, or evict a follower, which
saves instructions.
Usage: year_test.py YEAR NAMES TOPICS KEYS [RETAIN_SECONDS]
"""

import http.client
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

from bounds import save_counts

HOST = f"127.{64 + os.getpid() // 256 % 128}.{os.getpid() % 256}.1"  # so that no other program has its ports
TOPICS_PER_JOB = 3
# What may stay in the four nodes together: the text of a name, and its handle.
BYTES_PER_NAME = 4 * 1024
BYTES_PER_TOPIC = 256
KEYS_THAT_FILL_THE_LOGS = 500_000  # until then, resident memory grows with the messages


def read_metrics(node):
    connection = http.client.HTTPConnection(HOST, 19464 + node, timeout=60)
    connection.request("GET", "/metrics")
    return connection.getresponse().read().decode()


def count_series(node):
    return sum(line.startswith("bowline_") for line in read_metrics(node).splitlines())


def await_followers():
    """Waits until all replicas are in sync. On a busy machine, the leader may have evicted a follower."""
    deadline = time.monotonic() + 120
    while any(len(re.findall(r"^bowline_replica_in_sync\S* 1$", read_metrics(node), re.M)) != 3 for node in range(3)):
        assert time.monotonic() < deadline, "a replica stays out of the in-sync set"
        time.sleep(0.2)


class Year:
    def __init__(self, program, folder, retain):
        self.program, self.folder, self.jobs = program, pathlib.Path(folder), 0
        self.most_series = 0  # those of departed peers go when their slots are freed, which is many at a time
        self.nodes = subprocess.Popen(
            ["valgrind", "-q", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no", "--fair-sched=yes",
             f"--callgrind-out-file={folder}/counts", program, "nodes", f"{retain * 1000:.0f}ms", HOST],
            cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, command, count=0):
        print(command, count, file=self.nodes.stdin, flush=True)
        return int(self.nodes.stdout.readline() or sys.exit(f"the nodes have failed in '{command}'"))

    def churn(self, names, topics, keys):
        steps = max(names // 100, 10)
        for step in range(steps):
            jobs, daily, retired = ((total + step) // steps for total in (names, topics - TOPICS_PER_JOB * names, keys))
            self.ask("keys", retired)
            subprocess.run([self.program, "jobs", str(self.jobs), str(jobs)], cwd=self.folder, check=True)
            self.jobs += jobs
            before = self.ask("jobs", jobs)
            grown = self.ask("topics", daily) - before
            assert grown < 8 << 20, f"closed topics have left {grown} bytes, perhaps as frames for departed peers"
            self.most_series = max(self.most_series, sum(map(count_series, range(4))))

    def count_instructions(self):
        await_followers()
        self.ask("count")
        totals = []
        for path in self.folder.glob("counts.*"):
            totals.append(int(re.search(r"^totals: (\d+)", path.read_text(errors="replace"), re.M)[1]))
            path.unlink()
        return min(totals)  # see rounds.hpp

    def measure(self):
        process = pathlib.Path("/proc", str(self.nodes.pid))
        return {"series": sum(map(count_series, range(4))),
                "heap": self.ask("heap"),
                "resident": int((process / "statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE"),
                "descriptors": len(os.listdir(process / "fd")),
                "files": sum(len(files) for _, _, files in os.walk(self.folder))}


def main(program, names, topics, keys, retain="10"):
    names, topics, keys = (int(count) // 2 for count in (names, topics, keys))
    kept = BYTES_PER_NAME * names + BYTES_PER_TOPIC * topics
    with tempfile.TemporaryDirectory(prefix="bowline-year.", dir="/dev/shm") as folder:
        year = Year(os.path.abspath(program), folder, float(retain))
        with year.nodes:
            year.churn(names, topics, keys)
            time.sleep(float(retain))  # a killed job stays for that long
            half = {"instructions": year.count_instructions(), **year.measure(), "series": year.most_series}
            print("after half:", half, flush=True)
            room = {"instructions": half["instructions"] // 10, "series": 0, "heap": kept + (256 << 10),
                    "descriptors": 6, "files": 12}  # a journal may be about to remove segments
            if keys >= KEYS_THAT_FILL_THE_LOGS:
                room["resident"] = kept + (64 << 20)
            year.churn(names, topics, keys)
            deadline = time.monotonic() + float(retain) + 20

            def find_grown(figures):
                return [name for name in figures if name in room and not 0 < figures[name] <= half[name] + room[name]]

            while find_grown(end := year.measure()) and time.monotonic() < deadline:
                time.sleep(0.2)
            end["instructions"] = year.count_instructions()  # last, because counting takes memory
            grown = find_grown(end)
    save_counts("year", {"after half": half["instructions"], "at the end": end["instructions"]})
    print("at the end:", end, "\nmay grow by:", room)
    return "not level: " + ", ".join(f"{name} from {half[name]} to {end[name]}" for name in grown) if grown else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
