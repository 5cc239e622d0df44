"""Runs a publisher with a journal, four subscribers and a recorder under the faults that a seed chooses, among them
power cuts. journal_checker.py then checks their records. Start it through journal.sh.

A publisher sends about 100 messages a second on each of three topics. `kept.orders` has a journal and delivers
synced messages, `kept.quotes` has a journal and delivers at once, and `ticks` has no journal. The subscribers
`book` and `ledger` are in Python: the first stores the result of `positions()`, and the second works out its
positions itself. `audit` appends to a file and `risk` writes to a pipe, both with `sub --position-file`. `ledger`
and `risk` apply back-pressure, and a recorder copies the journals.

Each message names the publisher process that first sent it. The checker can therefore tell a message that was
rolled back from a later one with the same number.
"""

import argparse
import contextlib
import os
import pathlib
import shutil
import sys
from random import Random

import journal_checker
import loop_disk
import network
from cluster import Setup
from driver import positive, run_seeds, seeds
from journal_cluster import ADDRESSES, Abandoned, Cluster
from journal_faults import FAULTS, disturb, stop


def inject_faults(cluster: Cluster, kinds: list[str], rounds: int) -> None:
    cluster.start(*cluster.members)
    cluster.settle()
    for number in range(rounds):
        name = f"{cluster.setup.seed} round {number}"
        for kind in Random(name).sample(kinds, len(kinds)):
            cluster.log.note("begin", kind)
            disturb(cluster, Random(f"{name} during {kind}"))
            FAULTS[kind](cluster, Random(f"{name} {kind}"))
            cluster.settle()


def drain(cluster: Cluster) -> None:
    while cluster.agenda:
        cluster.run_for(0.02)
    cluster.log.note("calm")
    cluster.settle()
    cluster.feed.tell("drain")
    cluster.wait(cluster.feed, "stop sending", lambda: cluster.feed.said["drained"])
    cluster.settle()
    before = cluster.recorder.logs()
    for member in reversed(cluster.members):
        stop(cluster, member)
    cluster.recorder.note_recording(before)


def run_seed(options: argparse.Namespace, seed: int, folder: pathlib.Path) -> bool:
    on_network = seed % 2 == 0
    file_systems = ["ext4", "xfs"] if seed % 4 < 2 else ["xfs", "ext4"]
    print(f"seed {seed}: {'udp' if on_network else 'host'}, the publisher begins on {file_systems[0]}", flush=True)
    with contextlib.ExitStack() as undo:
        net = undo.enter_context(network.make(list(ADDRESSES))) if on_network else None
        for name, address in ADDRESSES.items() if net else []:
            network.run(*net.enter(name), "ip", "address", "add", f"{address}/24", "dev", "eth0")
        disks = [undo.enter_context(loop_disk.make(kind, folder)) for kind in file_systems]
        program = pathlib.Path(__file__).with_name("journal_node.py")
        cluster = Cluster(Setup(program, options.bowline, folder, seed, net, keys=False, expiry=False), disks)
        cluster.log.note("plan", "got", *[] if options.faults else ["blocked", "topic_rewound", "unsynced_lost"])
        with contextlib.closing(cluster), contextlib.suppress(Abandoned):
            inject_faults(cluster, options.faults or list(FAULTS), options.rounds)
            drain(cluster)
        for disk in disks:
            with contextlib.suppress(OSError):  # the run may have been abandoned during a power cut
                shutil.copytree(disk.folder, folder / "journals", dirs_exist_ok=True)
    return journal_checker.judge(folder)


def main() -> int:
    parser = argparse.ArgumentParser(prog="journal.sh", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=seeds, default="1..2", metavar="FIRST[..LAST]",
                        help="odd seeds run on `host`, and even seeds on `udp`")
    parser.add_argument("--rounds", type=positive, default=1, help="how often each fault occurs for each seed")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, metavar="KIND", help="only these: " + ", ".join(FAULTS))
    parser.add_argument("--keep", action="store_true", help="keep the records of seeds that pass, too")
    parser.set_defaults(bowline=pathlib.Path(os.environ["BOWLINE"]))
    return run_seeds(parser.parse_args(), run_seed)


if __name__ == "__main__":
    sys.exit(main())
