"""Which streams go through a log, and what operators see of them."""

import json
import pathlib
import signal
import subprocess

from cluster import BOWLINE
from group import Group
from servers import wait_for


class Logs(Group):
    def peer_of(self, member):
        return self.ctl(member, "peers")["peers"][0]

    def are_on_log(self, keys_of_a, keys_of_b):
        a, b = self.member(1, [2], **keys_of_a), self.member(2, [1], **keys_of_b)
        self.flows(a, b)
        self.is_untouched(a, b)
        are_on_log = {self.peer_of(member)["on_log"] for member in (a, b)}
        for member in (a, b):
            self.ends(member, 0)
        return are_on_log

    def test_streams_are_on_a_log_unless_one_end_wants_checksums(self):
        self.assertEqual(self.are_on_log({"host_reads": "copy"}, {"mode": "dedicated", "idle_sleep": "200us"}), {True})
        self.assertEqual(self.are_on_log({}, {"integrity": "always"}), {False})

    def test_keys_keep_their_envelopes_unless_both_ends_do_without(self):
        keys, public = {}, self.folder / "public"
        for name in ("n1", "n2"):
            keys[name] = {"key": str(self.folder / f"{name}.key"), "public_keys_file": str(public)}
            with public.open("a") as lines:
                lines.write(f"{name} " + subprocess.check_output([BOWLINE, "key", "new", keys[name]["key"]], text=True))
        for of_a, of_b, is_on_log in (("auto", "auto", False), ("none", "auto", False), ("none", "none", True)):
            keys["n1"]["host_security"], keys["n2"]["host_security"] = of_a, of_b
            self.assertEqual(self.are_on_log(keys["n1"], keys["n2"]), {is_on_log})

    def test_a_stopped_reader_shows_as_a_stall(self):
        a, b = self.member(1, [2], give_up="5min"), self.member(2, [1])
        self.flows(a, b)
        self.is_untouched(a, b)
        wait_for("no stall", lambda: self.peer_of(a)["stalled"] is None)
        b.process.send_signal(signal.SIGSTOP)
        a.ask("stream")
        wait_for("the stall", lambda: self.peer_of(a)["stalled"] == "peer_not_reading")
        self.ends(self.command("stat", "--socket", a.socket, "--once"), 0, "peer_not_reading")
        b.process.send_signal(signal.SIGCONT)
        self.is_untouched(a, b)
        wait_for("its end", lambda: self.peer_of(a)["stalled"] is None)
        self.assertEqual(self.ctl(a, "counters")["counters"]["retransmits"], 0)

    def test_a_capture_shows_each_record_as_a_data_packet(self):
        a, b = self.member(1, [2]), self.member(2, [1])
        self.flows(a, b)
        capture = self.folder / "a.pcapng"
        self.ends(self.command("capture", capture, "--socket", a.socket, "--count", "100"), 0)
        self.assertTrue(self.peer_of(a)["on_log"])
        self.is_untouched(a, b)
        dissect = [pathlib.Path(__file__).parents[2] / "wireshark" / "dissect.sh", "-r", capture]
        self.assertEqual(subprocess.check_output([*dissect, "-Y", "!bowline || bowline.malformed"]), b"")
        rows = subprocess.check_output([*dissect, "-Y", "bowline.type == 4", "-T", "fields", "-e", "ip.src", "-e",
                                        "bowline.seqno"], text=True).splitlines()
        self.assertGreater(len(rows), 1)
        for source in ("10.0.0.1", "10.0.0.2"):
            seqnos = [int(seqno) for address, seqno in map(str.split, rows) if address == source]
            self.assertEqual([seqno + 1 for seqno in seqnos[:-1]], seqnos[1:])

        self.command("echo", *self.as_node(4, 3))
        status, output = self.command("replay", capture, "--to", "n4", "--speed", "max", "--json", "--wait", "1min",
                                      *self.as_node(3, 4)).finish()
        self.assertEqual(status, 0, output)
        self.assertGreaterEqual(json.JSONDecoder().raw_decode(output)[0]["count"], 100)
