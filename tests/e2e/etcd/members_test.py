"""Nodes come and go while etcd is healthy."""

import glob
import os
import signal
import time

from cluster import Cluster
from servers import PORTS, PREFIX, http_open, wait_for
from timing import checks_timing


class Members(Cluster):
    def test_join_stop_die_restart_move(self):
        a = self.node("a", 1)
        b = self.node("b", 2, mode="dedicated", workers=2, idle_sleep="1ms")
        c = self.node("c", 3)
        for host in (3, 4):
            c.sees("ab")
            c.kill()
            c = self.node("c", host)
            c.sees("ab")
            incarnation = c.ask("view")["view"]["self"]["incarnation"]
            for node in (a, b):
                wait_for("the new c", lambda: node.members()["c"]["incarnation"] == incarnation)
                self.assertEqual(node.members()["c"]["address"], f"10.0.0.{host}")
        self.assertEqual(self.etcd.names(), list("abccc"))
        b.process.terminate()
        self.assertEqual(b.finish()[0], 0)
        if "stays in etcd" in b.log():  # a stop waits only half a second for etcd's answer
            wait_for("etcd to revoke the lease", lambda: "b" not in self.etcd.names())
        self.assertNotIn("b", self.etcd.names())
        wait_for("b to be gone", lambda: "b" not in a.members())
        c.kill()
        a.sees("")
        self.assertTrue(a.members()["c"]["listed"], "heartbeats noticed the death, not the lease")

    def test_a_node_with_both_families_joins_nodes_of_either(self):
        both = self.node("a", 1, address="10.0.0.1/24,fd00::1/64")
        four = self.node("b", 2)
        six = self.node("c", 3, address="fd00::3/64")
        both.sees("bc")
        for node, address in ((four, "10.0.0.1"), (six, "fd00::1")):
            node.sees("a")
            self.assertEqual(node.members()["a"]["address"], address)
        four.says("it has only an IPv6 address")

    def test_a_crowd_ends_up_with_one_view(self):
        def join(name, host):
            nodes[name] = self.node(name, host, None, {"PROGRAM_IS_QUIET": "1"}, peers_max=count, window=8, send_queue=8,
                                    heartbeat=f"{count * 30}ms", suspect_after=f"{count * 100}ms", etcd_publish_mac="on")

        def agree():
            for name, node in nodes.items():
                node.sees(set(nodes) - {name})

        count, nodes = int(os.environ.get("BOWLINE_ETCD_NODES", 10)), {}
        for host in range(1, count + 1):
            join(f"n{host}", host)
        agree()
        for name in ("n1", "n2", "n3"):
            nodes.pop(name).kill()
        self.assertEqual(nodes.pop("n4").finish()[0], 0)
        join("n1", 1)
        join("n2", 200)
        agree()

    def test_two_of_one_name_or_address(self):
        self.stream()
        for name, host, words in (("x", 5, "name 'x' is also used"), ("z", 101, "address 10.0.0.101 is also used")):
            second = self.node(name, host, device="null")  # where no ARP probe finds the first
            second.says("this node gives way")
            second.says(words)
            self.x.says(words)
            wait_for("it to withdraw", lambda: self.etcd.names() == ["x", "y"])
            if "is listed at" not in second.log():  # on a slow machine it may have started before the defence came
                self.fails(second, f"cluster 'desk': the {words}")
            second.kill()
        self.stream_is_untouched()

    def test_a_frozen_node_that_was_replaced_gives_way(self):
        quick = {"heartbeat": "100ms", "suspect_after": "400ms"}
        a, old = self.node("a", 1, **quick), self.node("b", 2, **quick)
        a.sees("b")
        old.process.send_signal(signal.SIGSTOP)
        new = self.node("b", 3, suspect_after="10s")
        new.counts("members_answering")
        old.process.send_signal(signal.SIGCONT)
        old.says("this node gives way")
        new.says("this node stays")
        self.node("c", 4).sees("ab")
        new.sees("ac")
        new.process.terminate()
        self.assertEqual(new.finish()[0], 0)
        old.sees("ac")
        a.says("is an earlier process again")

    def test_a_frozen_node_returns_after_a_replacement_that_it_never_saw(self):
        quick = {"heartbeat": "100ms", "suspect_after": "400ms", "etcd_lease": "10min"}
        a, old = self.node("a", 1, **quick), self.node("b", 2, **quick)
        a.sees("b")
        old.sees("a")
        old.process.send_signal(signal.SIGSTOP)
        new = self.node("b", 3, **quick)
        new.sees("a")
        new.process.terminate()
        self.assertEqual(new.finish()[0], 0)
        a.says("member 'b' is gone")
        old.process.send_signal(signal.SIGCONT)
        old.says("had switched to another process named 'b'")
        a.sees("b")

    def test_what_does_not_fit_is_refused_by_name(self):
        a = self.node("a", 1, peers_max=1)
        self.node("b", 2)
        a.sees("b")
        self.etcd.enter("extra", "10.0.0.3", public_key="a field of a later version")
        self.etcd.enter("far", "10.9.0.1")
        self.etcd.enter("odd", "127.0.0.1", port=1)
        self.etcd.put(PREFIX + "junk\x1b", "[" * 100_000)
        a.counts("members_refused", 4)
        for words in ("'extra' is refused: there is no room", "'far' is refused: its address", "'odd' is refused: its address 127.0.0.1 is a loopback",
                      "junk\\x1b' is refused: its entry is unreadable"):
            self.assertIn(words, a.ctl("members"))
            self.assertEqual(a.log().count(words), 1)
        a.sees("b")
        self.assertIn("raise `peers_max`", self.doctor(peers_max=1)[1])

    def test_a_refused_node_learns_why_and_gets_the_next_free_slot(self):
        a = self.node("a", 1, peers_max=1)
        b = self.node("b", 2)
        a.sees("b")
        c = self.node("c", 3)
        c.says("'a' has no room for this node: all its 1 peer slots are in use")
        self.assertIn("'a' refuses: it has no room for this node: all its 1 peer slots", c.ctl("members"))
        b.process.terminate()
        a.sees("c")
        c.sees("a")
        self.assertIsNone(c.members()["a"]["refusal"])
        a.counts("peer_slots_freed")

    def test_operators_see_sources_times_metrics_and_events(self):
        port, begun = next(PORTS), time.time_ns()
        a = self.node("a", 1, peer="fixed=10.0.0.9", metrics=f"127.0.0.1:{port}")
        self.node("fixed", 9, views="static", etcd="", peer="a=10.0.0.1")
        self.node("stranger", 8, cluster="desk2").counts("etcd_connected")
        self.node("b", 2, etcd_publish_mac="on")
        a.sees(["b", "fixed"])
        self.assertEqual(["mac" in entry for entry in self.etcd.entries()], [False, True])
        self.assertTrue(begun < a.members()["b"]["since_ns"] < time.time_ns() + 10**9)
        self.assertRegex(a.ctl("members"), r"b +10.0.0.2 +etcd +yes +yes .*\nfixed +10.0.0.9 +config +yes +yes .*\n$")
        self.assertRegex(a.ctl("view"), r"(?s)\(etcd\).*SOURCE.*fixed .* config\nb .* etcd")
        self.assertIn("membership member 'b' is listed at 10.0.0.2", a.ctl("events"))
        later = a.ask("events", after=a.ask("events")["next"])["events"]
        self.assertNotIn("membership", [event["event"] for event in later])
        with http_open(f"http://127.0.0.1:{port}/metrics") as answer:
            metrics = answer.read().decode()
        self.assertIn('bowline_member_answers{peer="b",source="etcd"} 1', metrics)
        self.assertIn("bowline_etcd_connected 1", metrics)

    def test_a_command_waits_for_a_peer_that_registers_later(self):
        self.fails(self.node("a", 1, ("cat", "--to", "b", "--wait", "50ms")), "'b' did not appear in cluster 'desk'")
        sender = self.node("a", 1, ("cat", "--to", "b", "--wait", "30s"))
        sender.says("connected to etcd")
        receiver = self.node("b", 2, ("cat", "--from", "a"))
        sender.process.stdin.write("ahoy")
        self.assertEqual(sender.finish()[0], 0)
        self.assertTrue(receiver.finish()[1].startswith("ahoy"))

    def test_the_first_message_takes_less_than_a_second_longer(self):
        def seconds(name, host, **keys):
            begun = time.monotonic()
            program = self.node(name, host, None, **keys)
            wait_for("a message", lambda: program.ask()["received"])
            took = time.monotonic() - begun
            program.kill()
            return took

        self.node("x", 101, None, peer="s=10.0.0.9")
        wait_for("x", self.etcd.names)
        hosts = (1, 2, 3) if checks_timing() else (1,)
        static = min(seconds("s", 9, views="static", etcd="", peer="x=10.0.0.101") for _ in hosts)
        # The lease outlasts the test, so a start that waited for the entry of the killed process to expire would hang.
        fresh, after_crash = (min(seconds(f"n{i}", i, etcd_lease="10min") for i in hosts) for _ in range(2))
        os.write(2, f"static {static:.2f} s, etcd {fresh:.2f} s, after a crash {after_crash:.2f} s ".encode())
        if checks_timing():
            self.assertLess(max(fresh, after_crash), static + 1)

    def test_a_program_that_does_not_poll_judges_nobody(self):
        program = self.node("x", 101, None, heartbeat="100ms", suspect_after="300ms")
        a = self.node("a", 1, heartbeat="50ms", suspect_after="2s")
        program.sees("a")
        a.sees("x")
        wait_for("a freeze while a answers", lambda: program.ask("freeze")["members"][0]["answers"] or program.sees("a"))
        a.sees("")  # takes nine times the program's own suspect_after
        self.assertTrue(program.ask("freeze")["members"][0]["answers"])

    def test_jumps_of_wall_time_change_nothing(self):
        offset = self.folder / "offset"
        offset.write_text("+0")
        env = {"LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME_TIMESTAMP_FILE": str(offset),
               "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        relay = self.relay()
        self.stream(env=env, etcd=relay.url, etcd_lease="4s")
        leases = set(self.etcd.leases())
        for days in (1, -1):
            offset.with_suffix(".new").write_text(f"{days:+}d")
            offset.with_suffix(".new").replace(offset)
            self.assertAlmostEqual(self.x.members()["y"]["since_ns"] / 1e9, time.time() + days * 86400, delta=600)
            relay.requests.clear()
            wait_for("keep-alives", lambda: len(relay.times_of("lease/keepalive")) >= 3)
        self.assertEqual(set(self.etcd.leases()), leases)
        self.stream_is_untouched()
        self.assertRegex(self.doctor(env=env)[1], r"slows +etcd clock .* by 86\d\d\d s")
