"""Today's replicas take over the directories and the records that those of released versions have left.

RELEASE/replicas/STORE/ has the journals of the replicas r1, r2 and r3, their record from that store, and the position
file of a subscriber. RELEASE/replicas.json says where the record was, at which message the position is, and what a
subscriber of that release has read. In each set, r3 lacks the last messages and is not in sync. The others have
stopped cleanly in the set `host`, and were killed in the set `etcd`.

RELEASE/services/STORE/ has the same for the replica group `desk`, with the snapshots of the service in
tests/e2e/helpers/ledger.py. Retention has removed the first orders. Some orders after the newest snapshot have their
results, and the last ones do not. RELEASE/services.json has the orders and the results.

BOWLINE names the command.
"""

import contextlib
import json
import os
import pathlib
import shutil
import struct
import subprocess
import sys
import tempfile
import time
import unittest

import bowline
from answers import answer_to, await_listener, free_port, let_idle_nodes_sleep_longer

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / "e2e" / it) for it in ("etcd", "helpers")]
import ledger  # noqa: E402
import servers  # noqa: E402

RELEASES = pathlib.Path(__file__).parent
PATIENCE = 60  # seconds
REPLICAS = "r1", "r2", "r3"
SETTINGS = {"control_socket": "none", "suspect_after": "60s", "give_up": "120s", "journal_segment_bytes": "64KiB",
            "idle_sleep": "200us", "peers_max": 8, "log_level": "error"}
GROUP = {"replicas": "orders=r1,r2,r3,reports=r1,r2,r3", "replica_groups": "desk=orders,reports",
         "journal_retain_since_snapshot": "orders"}


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def offset_of_creation_time(state):
    def word_at(offset):
        return struct.unpack_from("<Q", state, offset)[0]

    submitters = 88 + 16 * word_at(80)  # after the histories
    offset = submitters + 8
    for _ in range(word_at(submitters)):
        offset += 32 + word_at(offset)
    return offset + 8


def disguise_copy(path):
    """Gives a file `replica` the present ctime of its anchor, as if the directory had never been copied.

    docs/reference/JOURNAL_FORMAT.md has the layout."""
    state = bytearray(path.read_bytes())
    struct.pack_into("<Q", state, 40, path.with_name("replica.anchor").stat().st_ctime_ns)
    if path.with_name("replica.commit").exists():  # from 0.5.0 on, the file has the time of its own creation
        created = subprocess.check_output(["stat", "--format=%.9W", path], text=True)
        struct.pack_into("<Q", state, offset_of_creation_time(state), int("".join(filter(str.isdigit, created))))
    struct.pack_into("<Q", state, 8, crc32c(state[16:]))
    path.write_bytes(state)


def fields_of(it):
    return [it.number, it.data.decode().rstrip("."), len(it.data), it.epoch, it.key, it.send_time_ns, it.submitter,
            it.submission_number]


def result_of(it):
    return [it.data.decode(), it.submitter, it.submission_number]


def take(engine, is_wanted, count):
    items, deadline = [], time.monotonic() + PATIENCE
    while len(items) < count:
        assert time.monotonic() < deadline, f"expected {count} items, and got only {items}"
        items += filter(is_wanted, engine.poll(0.01))
    return items


class Replicas:
    """A subclass has the name of its `store`, restore_record() and network_of()."""

    def sets(self, kind="replicas"):
        """Copies the set of each release to `directory`, restores its record, and gives its description."""
        listings = sorted(RELEASES.glob(f"*/{kind}.json"))
        self.assertTrue(listings)
        for listing in listings:
            kept = listing.parent / kind / self.store
            expected = json.loads(listing.read_text())[self.store]
            with contextlib.ExitStack() as self.stack:
                self.directory = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
                shutil.copytree(kept, self.directory, dirs_exist_ok=True)
                self.record = json.loads((kept / "record.json").read_text())
                self.restore_record(expected["record"], (kept / "record.json").read_text())
                yield expected

    def command(self, name, *words, **changes):
        keys = {"name": name, **self.network_of(name), **SETTINGS, **changes}
        return [os.environ["BOWLINE"], *map(str, words), *(f"-o{key}={value}" for key, value in keys.items())]

    def engine(self, name):
        return bowline.Engine(name=name, **self.network_of(name), **SETTINGS)

    def start(self, *names, serves=False, **changes):
        """Returns the last process. A service's output can be read."""
        for name in names:
            socket = self.directory / f"{name}.sock"
            keys = {"journal": self.directory / name, "replicas": "orders=r1,r2,r3", "control_socket": socket}
            command = self.command(name, "node", **(keys | changes))
            if serves:
                command[:2] = sys.executable, ledger.__file__, "service"
            process = self.stack.enter_context(
                subprocess.Popen(command, stdout=subprocess.PIPE if serves else subprocess.DEVNULL, text=True))
            self.stack.callback(process.kill)
            await_listener(socket)
        return process

    def state(self, name="r1"):
        def topics():
            return answer_to(self.directory / f"{name}.sock", '{"command":"replicas"}').get("topics")

        return servers.wait_for(f"the topic at {name}", topics, PATIENCE)[0]

    def check_that_it_goes_on(self, expected):
        """Each submitter sends one more message. Returns all messages."""
        old = expected["messages"]
        last_numbers = {submitter: number for *_, submitter, number in old}
        new = []
        for number, (name, last) in enumerate(last_numbers.items(), len(old) + 1):
            with self.engine(name) as engine:
                orders = engine.publish("orders", submit=True)
                ready, = take(engine, lambda it: getattr(it, "kind", None) is bowline.EventKind.SUBMITTER_READY, 1)
                self.assertEqual((name, ready.first, ready.uncertain), (name, last + 1, False))
                orders.wait_for_commit(orders.send(b"new"), PATIENCE)
            new.append([number, "new", name, last + 1])

        with self.engine("reader") as engine:
            engine.subscribe("orders", start="first")
            found = [*map(fields_of, take(engine, lambda it: isinstance(it, bowline.TopicMessage), len(old + new)))]
        self.assertEqual([it[:3] + it[4:] for it in found[:len(old)]], [it[:3] + it[4:] for it in old])
        self.assertEqual([it[:2] + it[6:] for it in found[len(old):]], new)

        servers.wait_for("all replicas to have all messages", lambda: all(
            it["in_sync"] and it["last"] == len(found) for it in self.state()["replicas"]), PATIENCE)
        return found

    def check_that_a_subscriber_resumes(self, expected, messages):
        self.assertEqual({it[3] for it in messages}, {it[3] for it in expected["messages"]}, "the epoch has changed")
        rest = messages[expected["position"] - 1:]
        output = subprocess.check_output(self.command("audit", "sub", "orders", "--lines", "--count", len(rest),
                                                      "--position-file", self.directory / "position"), timeout=PATIENCE)
        self.assertEqual(output.decode().splitlines(), [text.ljust(length, ".") for _, text, length, *_ in rest])

    def test_they_go_on_after_an_upgrade_in_place(self):
        """Without r3, the others cannot create a record. So they take over only if they understand the kept one."""
        with contextlib.closing(self.sets()) as sets:
            for expected in sets:
                for path in self.directory.glob("r?/*/replica"):
                    disguise_copy(path)
                self.start("r1", "r2")
                servers.wait_for("a leader", lambda: self.state()["leader"], PATIENCE)
                self.start("r3")
                self.check_that_a_subscriber_resumes(expected, self.check_that_it_goes_on(expected))
                self.assertGreater(int(self.state()["epoch"], 16), int(self.record["epoch"], 16))

    def test_copies_of_their_directories_go_on(self):
        """Replicas may distrust a copy. If none counts as in sync, the test forces a leader, as an operator would.

        That changes the epoch, and may rewind a subscriber."""
        def has_leader():
            state = self.state()
            if state["error"] and all(it["up"] and not it["in_sync"] for it in state["replicas"]):
                best = max(state["replicas"], key=lambda it: it["best"])["name"]
                subprocess.run([os.environ["BOWLINE"], "ctl", "--socket", self.directory / f"{best}.sock",
                                "force-leader", "orders"], stdout=subprocess.DEVNULL, check=False)
            return state["leader"]

        with contextlib.closing(self.sets()) as sets:
            for expected in sets:
                self.start(*REPLICAS)
                servers.wait_for("a leader", has_leader, PATIENCE)
                self.check_that_it_goes_on(expected)

    def test_a_service_goes_on_from_its_snapshot_and_repeats_no_result(self):
        with contextlib.closing(self.sets("services")) as sets:
            for expected in sets:
                for path in self.directory.glob("r?/*/replica"):
                    disguise_copy(path)
                for name in REPLICAS:
                    subprocess.run([os.environ["BOWLINE"], "journal", "verify", self.directory / name], check=True,
                                   stdout=subprocess.DEVNULL)
                with bowline.JournalReader(self.directory / "r1", "reports") as reader:
                    self.assertEqual([*map(result_of, reader)], expected["results"])

                services = [self.start(name, serves=True, **GROUP) for name in ("r1", "r2")]
                servers.wait_for("a leader", lambda: self.state()["leader"], PATIENCE)  # by the kept record
                self.start("r3", **GROUP)
                for service in services:
                    self.assertEqual(service.stdout.readline(), f"loaded {expected['snapshot']}\n")
                with self.engine("gateway") as engine:
                    number = engine.publish("orders", submit=True).send(b"new", timeout=PATIENCE)
                    orders = [("gateway", it) for it in (*expected["orders"], number)]
                    engine.subscribe("reports", start="first")
                    messages = take(engine, lambda it: isinstance(it, bowline.TopicMessage), 2 * len(orders))
                found = [*map(result_of, messages)]
                self.assertEqual(number, expected["orders"][-1] + 1)
                self.assertEqual(found[:len(expected["results"])], expected["results"])
                self.assertEqual(ledger.orders_in([text for text, *_ in found]), orders)
                self.assertEqual(found[-1][1:], ["service ledger", len(orders) * 1_000_000 + 2])
                servers.wait_for("r3", lambda: all(it["in_sync"] for it in self.state()["replicas"]), PATIENCE)


class InHostGroup(Replicas, unittest.TestCase):
    store = "host"

    def restore_record(self, place, text):
        path = self.directory / "group" / place
        path.parents[1].mkdir(mode=0o700)
        path.parent.mkdir()
        path.write_text(text)

    def network_of(self, _):
        return {"device": f"host:{self.directory}/group"}


class InEtcd(Replicas, unittest.TestCase):
    store = "etcd"

    def restore_record(self, place, text):
        self.etcd = servers.Etcd(self.directory)
        self.etcd.start(wait=False)
        self.stack.callback(self.etcd.kill)
        servers.wait_for("etcd", self.etcd.answers, PATIENCE)
        self.etcd.put(place, text)

    def network_of(self, _):
        return {"device": "udp", "address": f"127.0.0.1:{free_port()}", "views": "etcd", "etcd": self.etcd.url,
                "cluster": "desk"}


if __name__ == "__main__":
    servers.PORTS = iter(free_port, None)  # this test has no network namespace of its own
    let_idle_nodes_sleep_longer()
    unittest.main()
