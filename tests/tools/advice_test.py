"""The advice of an error works in the state that prints it."""

import json
import re
import struct
import subprocess
import unittest

import bowline
from commands import BOWLINE, PATIENCE, Commands

LISTED = ["-o", "replicas=orders=r1,r2,fills=r1,r2"]


class Replicated(Commands):
    def setUp(self):
        super().setUp()
        for name in "r1", "r2":
            self.start("node", "--name", name, *self.on_host, *LISTED, "-o", f"journal={name}",
                       "-o", "failover_after=1min", "-o", "control_socket=none")

    def record(self, topic, data):
        self.run_as("old", "pub", topic, "--lines", "--keyed", "--keyed-message-max", "64KiB", "-o", "journal=day",
                    stdin=data)

    def read(self, topic, count, *options):
        return self.run_as("audit", "sub", topic, "--lines", "--from", "first", "--count", str(count), *options)[0]

    def test_a_day_with_both_kinds_of_topic_is_replayed(self):
        for topic in "fills", "orders", "quotes":
            self.record(topic, f"A {topic}\nB {topic}\n".encode())
        replay = ["pub", "--replay", "day", "--speed", "max", "--wait-for", "1", "--hold-for", "screen", *LISTED]
        self.run_as("gateway", *replay, status=1, says="replicated topic; add --submit\n")
        screen = self.start("sub", "quotes", "--lines", "--count", "2", "--name", "screen", *self.on_host)
        self.run_as("gateway", *replay, "--submit", says="(?s)submitted.*'fills'.*submitted.*'orders'.*published")
        self.assertEqual(self.ends(screen)[0], b"A quotes\nB quotes\n")
        self.assertEqual(self.read("fills", 2), b"A fills\nB fills\n")
        self.assertEqual(self.read("orders", 1, "--key", "B"), b"B orders\n")

        # A replica's own copy, by a node that has no list.
        self.run_as("gateway", "pub", "--replay", "r1", "orders", "--into", "fills", "--speed", "max", "--submit")
        self.assertEqual(self.read("fills", 4), b"A fills\nB fills\nA orders\nB orders\n")

    def test_a_day_that_does_not_fit_is_refused_whole(self):
        self.record("orders", b"A 1\nA " + 61439 * b"x" + b"\n")
        for options in LISTED, ["--submit"]:
            self.run_as("gateway", "pub", "--replay", "day", *options, status=1, says="61441 bytes, and may have 61440")

    def test_a_capture_is_submitted(self):
        frame = bytes(12) + b"\x08\x00" + struct.pack(">BxH4xBB10x4H", 0x45, 33, 64, 17, 1, 1, 13, 0) + b"order"
        (self.folder / "capture").write_bytes(struct.pack("<I2H4I4I", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1, 1, 0,
                                                          len(frame), len(frame)) + frame)
        replay = ["replay", "capture", "--topic", "orders", "--json", *LISTED]
        self.run_as("gateway", *replay, status=1, says="add --submit")
        self.assertEqual(json.loads(self.run_as("gateway", *replay, "--submit")[0])["committed"], 1)
        self.assertEqual(self.read("orders", 1), b"order\n")


class Options(Commands):
    def test_what_excludes_submit_is_named_with_it(self):
        for option in ["--wait-for", "1"], ["--hold-for", "all"], ["--deliver", "synced"], ["--restore-latest"]:
            pub = ["pub", "orders", "--lines", "--keyed", *option, *LISTED]
            self.run_as("a", *pub, status=1, says=f"add --submit, and leave out {option[0]}")
            self.run_as("a", *pub, "--submit", status=2, says=f"{option[0]} cannot be used with --submit")

    def test_no_limit_is_to_be_raised_beyond_its_maximum(self):
        self.run_as("a", "pub", "md", "--lines", "--keyed", "--keyed-message-max", "64KiB", stdin=70000 * b"x",
                    status=1, says="65536 bytes.*divide it")
        self.run_as("a", "pub", "md", "--size", "16MiB", status=2, says="the limit for any topic")
        self.run_as("a", "pub", "md", "--size", "256KiB", "--submit", status=2, says="the limit for a submission")
        self.run_as("a", "ping", "b", "--size", "2GiB", status=2, says="no message can be that large")

    def test_a_journal_that_is_needed_is_not_to_be_left_out(self):
        self.run_as("a", "pub", "md", "--lines", "-o", "journal=day", stdin=b"1\n")
        replay = ["pub", "--replay", "day", "-o", "journal=day"]
        self.run_as("a", *replay, "--deliver", "synced", status=2, says="another with -o journal=DIR")
        self.run_as("r1", *replay, *LISTED, status=2, says="use the --name of another")

    def test_conflation_is_not_told_to_add_when_behind(self):
        self.run_as("a", "sub", "md", "--initial-values", "--conflate-after", "1s", status=2, says="leave it out")

    def test_a_node_is_not_told_to_become_its_own_peer(self):
        self.ends(self.start("ping", "a", "--name", "a", "--device", "udp"), 2, "this node's own name")

    def test_a_host_group_is_not_told_to_advertise(self):
        node = self.start("node", "--name", "a", "--device", "udp", "-o", "host=./group", "-o", "views=etcd")
        self.assertNotIn("advertise", self.ends(node, 2, "wildcard")[1])

    def test_the_command_that_stops_a_namesake_can_be_pasted(self):
        node = ["node", "--json", "-o", "control_socket=./a b.sock"]
        first = self.start(*node, "--name", "a", *self.on_host)
        self.assertIn(b"started", first.stdout.readline())
        advised = re.search("`bowline (.*)`", self.run_as("b", *node, status=1)[1])[1]
        subprocess.run(["sh", "-c", f'"$0" {advised}', BOWLINE], cwd=self.folder, check=True, capture_output=True)
        self.assertEqual(first.wait(PATIENCE), 0)

    def test_doctor_knows_the_cpus_of_workers(self):
        def cores(*settings):
            report = self.start("doctor", "--json", "-o", "mode=dedicated", *settings, "--name", "a", *self.on_host)
            checks = json.loads(report.communicate(timeout=PATIENCE)[0])["checks"]
            return next(it["reason"] + it["mend"] for it in checks if it["check"] == "cores")

        self.assertIn("-o cpus=", cores("-o", "workers=2"))
        self.assertIn("CPU 0 ", cores("-o", "cpus=0"))


class Library(Commands):
    def setUp(self):
        super().setUp()
        self.engine = self.enterContext(bowline.Engine(name="a", device=f"host:{self.folder}/group", peers_max=4,
                                                       control_socket="none", replicas="orders=r1,r2"))

    def test_keys_are_to_be_added_only_where_that_works(self):
        self.engine.subscribe("all")
        self.engine.subscribe("some", keys=["A"])
        for topic, keys, says in (("some", ["B"], "; add the keys"), ("some", None, "; cancel"),
                                  ("all", ["B"], "; cancel")):
            self.assertRaisesRegex(Exception, says, self.engine.subscribe, topic, keys=keys)

    def test_a_submitter_is_not_told_to_hold_or_to_journal(self):
        self.assertRaisesRegex(Exception, "set the option submit.*leave those out", self.engine.publish, "orders",
                               hold_for_all=True)
        self.assertRaisesRegex(bowline.Error, "use wait_for_commit",
                               self.engine.publish("orders", submit=True).wait_for_sync)


if __name__ == "__main__":
    unittest.main()
