"""Whole processes that have a name and no address."""

import json
import os
import select
import socket
import struct
import subprocess

from cluster import BOWLINE
from group import Group
from servers import wait_for


class Names(Group):
    def named(self, number, **keys):
        return self.member(number, [], address=None, **keys)

    def run_as(self, name, *words):
        return self.command(*words, "--device", f"host:{self.group}", "--name", name)

    def test_commands_need_only_a_name_and_start_in_any_order(self):
        ping = self.run_as("a", "ping", "b/1", "--count", "10", "--wait", "1min")
        wait_for("the first", (self.group / "@a").exists)
        echo = self.run_as("b/1", "echo", "--once")
        self.ends(ping, 0, "10 round trips of 64 bytes with 'b/1'")
        self.ends(echo, 0)
        sink = self.run_as("b", "sink", "--once")
        self.ends(self.run_as("a", "flood", "b", "--count", "1000", "--wait", "1min"), 0)
        self.ends(sink, 0)
        receiver, sender = self.run_as("b", "cat", "--from", "a"), self.run_as("a", "cat", "--to", "b")
        sender.process.stdin.write("all that it needs")
        self.ends(sender, 0)
        self.ends(receiver, 0, "all that it needs")
        self.assertEqual(os.listdir(self.group), [])

    def test_mistakes_are_explained(self):
        a = self.named(1)
        a.ask()
        self.ends(self.run_as("x", "ping", "n2", "--wait", "10ms"), 1, "peer 'n2' did not come up",
                  "without an `address`")
        self.ends(self.run_as("x", "ping", "x"), 2, "this node's own name")
        self.ends(self.run_as("x", "ping", "n 2"), 2, "without space")
        self.ends(self.run_as("x", "ping", "b", "--peer", "b=10.0.0.2"), 2, "key 'address' is missing")
        for command in ("doctor", "echo"):
            self.ends(self.run_as("n1", command), 1, f"process {a.process.pid} already has the name 'n1'")

    def test_the_killed_come_back_or_are_cleared_away(self):
        a, b = self.named(1, retain_time="100ms"), self.named(2)
        for life in range(1, 4):
            self.flows(a, b)
            b.kill()
            wait_for("the death", lambda: a.ask()["upsets"].get("n2", []).count("SILENT") == life)
            if life == 2:
                wait_for("the peer to go", lambda: self.ctl(a, "peers")["peers"] == [])
                wait_for("its socket to go", lambda: os.listdir(self.group) == ["@n1"])
            b = self.named(2)
        self.flows(a, b)
        self.assertNotIn("WRONG", a.ask()["upsets"]["n2"])
        self.assertNotIn("WRONG", b.ask()["upsets"].get("n1", []))

    def test_with_keys_only_those_who_hold_them_are_up(self):
        lines = []
        for number in (1, 2, 3):
            subprocess.run([BOWLINE, "key", "new", self.folder / f"{number}.key"], check=True, capture_output=True)
            lines.append(subprocess.check_output([BOWLINE, "key", "show", self.folder / f"{number}.key",
                                                  "--name", f"n{number}"], text=True))
        (self.folder / "two").write_text("".join(lines[:2]))
        (self.folder / "all").write_text("".join(lines))
        a, b, stranger = (self.named(number, key=f"{self.folder}/{number}.key",
                                     public_keys_file=f"{self.folder}/{known}")
                          for number, known in ((1, "two"), (2, "two"), (3, "all")))
        self.flows(a, b)
        a.says("peer 'n3' is refused")
        self.is_untouched(a, b)
        self.assertEqual((a.ask()["up"], stranger.ask()["up"]), (["n2"], []))

    def test_operators_see_names_and_no_addresses(self):
        a, b = self.named(1), self.named(2)
        self.flows(a, b)
        view = self.ctl(a, "view")["view"]
        self.assertEqual((view["views"], view["self"]["address"]), ("host", ""))
        self.assertEqual([(one["name"], one["address"], one["source"]) for one in view["members"]],
                         [("n2", "", "host")])
        for words in (["ctl", "peers"], ["ctl", "view"], ["ctl", "members"], ["ctl", "events"], ["stat", "--once"]):
            shown = subprocess.check_output([BOWLINE, *words, "--socket", a.socket], text=True)
            self.assertIn("n2", shown)
            self.assertNotIn("198.18", shown)
        self.ends(self.command("capture", self.folder / "a.pcapng", "--socket", a.socket, "--peer", "n2",
                               "--count", "20"), 0)
        findings = json.loads(self.run_as("n3", "doctor", "--json", "--peer", "n9").process.communicate(timeout=30)[0])
        peers = {one["check"]: one["verdict"] for one in findings["checks"] if one["check"].startswith("peer ")}
        self.assertEqual(peers, {"peer n1": "good", "peer n2": "good", "peer n9": "unreachable"})

    def test_nobody_with_an_address_is_called_and_no_false_name_gets_in(self):
        self.group.mkdir()
        listeners = [self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)) for _ in range(2)]
        for listener, name in zip(listeners, ("10.0.0.9@7727", "share")):
            listener.bind(str(self.group / name))
            listener.listen()
        a, b = self.named(1), self.named(2)
        self.flows(a, b)
        self.assertEqual(select.select(listeners, [], [], 0)[0], [])
        for name, length in ((b"n1", 2), (b"n 3", 3), (b"n3", 9), (b"n" * 200, 200)):
            with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as caller:
                caller.connect(str(self.group / "@n1"))
                call = struct.pack("<IHHIIHHH6B32x", 0x73746842, 1, 1, 0, 8000, 0, 7727, 1, 1, 0, length, 0, 0, 0)
                socket.send_fds(caller, [call + name], [caller.fileno()])
                self.assertNotEqual(caller.recv(200)[6:8], b"\2\0", "it is accepted")
        self.is_untouched(a, b)
        self.assertEqual([peer["name"] for peer in self.ctl(a, "peers")["peers"]], ["n2"])
