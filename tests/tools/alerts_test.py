"""`bowline doctor` and `bowline stat` know every alert, and a node shows how full its tables are."""

import collections
import json
import os
import pathlib
import re
import socketserver
import subprocess
import sys
import threading
import time
import unittest
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests"), str(ROOT / "tests/python")]
import bowline  # noqa: E402
from free_port import free_port  # noqa: E402
from nodes import PATIENCE, Case  # noqa: E402

RULES = set(re.findall(r"- alert: (\w+)", (ROOT / "monitoring/alerts.yml").read_text()))
SECOND = 10**9


def answers(turn, ill):
    """A node's answers at that turn. It has every problem at once if it is `ill`, and otherwise is close to each."""
    def either(bad, good):
        return bad if ill else good

    rising = either(turn, 0)
    heard = {"line": "a", "packets": 9, "malformed": 8, "silent_ns": 0}
    silent = {"line": "b", "packets": 0, "silent_ns": 31 * SECOND, "for_retransmissions": not ill}
    subscribers = [{"peer": "b", "up": True, "handled": either(1, turn), "lag": either(10001, 10000), "blocks": ill}]
    return {
        "view": {},
        "peers": {"answering": True,
                  "bond": [{"device": "x", "up": not ill}, {"device": "y", "up": True, "path": either("down", "up")}],
                  "peers": [{"name": "c", "up": not ill},
                            {"name": "b", "up": True, "stalled": either("no_answer", "window"), "lost": 20 * turn,
                             "packets_sent": 1000 * turn, "retransmits": 20 * turn, "timeouts": either(0, 10 * turn),
                             "spurious_retransmits": 0}]},
        "counters": {"counters": {"device_link_up": either(0, 1)}},
        "members": {"etcd": {"connected": not ill}},
        "limits": {"tables": [{"table": "topics", "filling": ill}]},
        "topics": {"published": [{"name": "md", "back_pressured": 1 + rising, "subscribers": subscribers}],
                   "feeds": [{"name": "md", "missed": rising, "has_leader": either(False, None)}],
                   "journals": [{"name": "j", "state": either("full", "writing")},
                                {"name": "k", "state": either("failed", "writing")},
                                {"name": "l", "state": "writing", "sync_lag_ns": either(6, 5) * SECOND,
                                 "read_errors": rising}]},
        "replicas": {"topics": [{"name": "orders", "leader": either(None, "b"), "error": either("its advice", None),
                                 "leader_changes": 5 + rising,
                                 "replicas": [{"name": "b", "up": True, "in_sync": not ill, "slow": ill}]}],
                     "risks": either(["a certificate expires"], []),
                     "submitting": [{"name": "orders", "leader": either(None, "b"), "submitted": 5400 * turn,
                                     "dropped": rising, "results_missing": rising, "results_differ": rising,
                                     "timed": turn, "timed_ns": either(51, 50) * 10**6 * turn}]},
        "ingests": {"ingests": [{"topic": "itch", "capture": "", "gaps": rising, "lines": [heard, silent]},
                                {"topic": "deaf", "capture": either("", "-"), "lines": [{"line": "c"}]},
                                {"topic": "merged", "capture": "", "lines": [
                                    {**heard, "source": True, "down": down} for down in (False, ill)]}]},
    }


class Commands(Case):
    def setUp(self):
        super().setUp()
        self.engines = []

    def socket_of(self, name):
        return f"{self.folder}/{name}.sock"

    def run_command(self, *words):
        """The test's own engines are polled meanwhile."""
        outputs = []
        result = self.on_a_thread(lambda: outputs.append(subprocess.run(
            [os.environ["BOWLINE"], *words], capture_output=True, text=True, timeout=PATIENCE)))
        if self.engines:
            self.run_until(lambda: outputs)
        result()
        self.assertEqual(outputs[0].returncode, 0, outputs[0])
        return outputs[0].stdout

    def run_until(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline, "waited in vain")
            for engine in self.engines:
                engine.poll(0.001)

    def stat(self, *words, name="a", interval="50ms"):
        return self.run_command("stat", "--socket", self.socket_of(name), "--once", "--interval", interval, *words)

    def stat_alerts(self, **how):
        return json.loads(self.stat("--json", **how)).get("alerts", [])

    def doctor_alerts(self):
        report = self.run_command("doctor", "--json", "--name", "a", "--device", f"host:{self.folder}/inline",
                                  "-o", "control_socket=" + self.socket_of("a"))
        return [it for it in json.loads(report)["checks"] if "alert" in it]


def names(alerts):
    return {it["alert"] for it in alerts}


class OfAMock(Commands):
    def setUp(self):
        super().setUp()
        test, turns = self, collections.Counter()

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                command = json.loads(self.rfile.readline())["command"]
                turns[command] += 1
                unknown = {"ok": False, "kind": "configuration", "error": "there is no such command"}
                answer = {"ok": True, "node": "a", **test.answers(turns[command]).get(command, unknown)}
                self.wfile.write(json.dumps(answer).encode() + b"\n")

        server = self.enterContext(socketserver.UnixStreamServer(self.socket_of("a"), Handler))
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.shutdown)

    def test_both_commands_know_every_rule(self):
        self.answers = lambda turn: answers(turn, ill=True)
        found = self.doctor_alerts()
        self.assertEqual([(it["alert"], it["check"], it["verdict"]) for it in self.stat_alerts(interval="500ms")],
                         [(it["alert"], it["check"], it["verdict"]) for it in found])
        self.assertNotIn("earlier", [it["verdict"] for it in found])
        self.answers = lambda _: {"peers": {"answering": False}}
        found += self.stat_alerts()
        self.answers = lambda _: {"view": {}, "peers": {"ok": False, "error": "the engine did not answer"}}
        self.assertEqual(names(found + self.doctor_alerts()), RULES)

    def test_a_healthy_node_has_none(self):
        self.answers = lambda turn: answers(turn, ill=False)
        self.assertEqual(self.stat_alerts(interval="500ms"), [])

    def test_counters_that_have_stopped_rising_are_marked(self):
        self.answers = lambda _: answers(1, ill=True)
        self.assertEqual(re.findall(r"Bowline(\w+) \(earlier\)", self.stat()),
                         ["LeaderUnstable", "SubmissionsDropped", "ResultsMissing", "ResultsDiffer",
                          "JournalReadErrors", "MessagesMissed", "IngestGap", "PacketLoss"])

    def test_a_subscriber_that_leaves(self):
        self.answers = lambda turn: {"peers": {}, "topics": {"published": [
            {"name": "md", "subscribers": [{"peer": "b"}] if turn == 1 else []}]}}
        self.assertIn("BowlineSubscriberStopped: subscriber b: it no longer reads 'md'", self.stat())

    def test_stat_shows_submissions_replicas_ingests_and_the_bond(self):
        self.answers = lambda turn: answers(turn, ill=False)
        text = self.stat()
        for line in (r"b +yes +[1-9]", r"SUBMITS-TO .*\norders +b +[1-9]", r"orders +b +1/1 ", r"itch +0 ", r"y +yes "):
            self.assertRegex(text, "\n" + line)

    def test_stat_watches_a_node_that_knows_only_its_peers(self):
        self.answers = lambda _: {"peers": {"peers": [{"name": name} for name in "bcdefgh"]}}
        self.assertRegex(self.stat(), r"(?s)\nb +no .*\nBowlinePeerDown: 2 more")


class OfNodes(Commands):
    def start(self, name, **keys):
        self.engines.append(self.node(name, control_socket=self.socket_of(name), **{"peers_max": 8, **keys}))
        self.addCleanup(self.engines[-1].stop, 0)
        return self.engines[-1]

    def ctl(self, command):
        return json.loads(self.run_command("ctl", "--socket", self.socket_of("a"), "--json", command))

    def tables(self):
        return {(it["table"], it["topic"]): (it["used"], it["limit"]) for it in self.ctl("limits")["tables"]}

    def assert_has_fields(self, real, mock):
        if isinstance(mock, dict) and real is not None:
            for field in set(mock) - {"bond"}:
                self.assert_has_fields(real[field], mock[field])
        elif isinstance(mock, list) and real:
            for entry in mock:
                self.assert_has_fields(real[0], entry)

    def test_a_topic_that_has_stopped(self):
        a, _, _ = (self.start(name, journal=f"{self.folder}/{name}", replicas="orders=a,b,c", replica_keys_max=5)
                   for name in "abc")
        a.subscribe("orders")
        orders = a.publish("orders", submit=True)
        self.run_until(lambda: orders.submitter_status().first)
        for key in range(4):
            orders.send(b"buy", key=key)
        self.run_until(lambda: self.tables().get(("replica_keys", "orders")) == (4, 5))
        self.assertEqual(self.tables()["topics", None], (3, 1024))
        self.run_until(lambda: self.tables()["replica_submitters", "orders"] == (1, 4096))
        for command, mock in answers(1, ill=True).items():
            self.assert_has_fields(self.ctl(command), mock)
        for _ in range(2):
            self.engines.pop().stop(0)
        self.run_until(lambda: "BowlineReplicaOutOfSync" in names(self.stat_alerts()))
        self.run_until(lambda: self.ctl("replicas")["topics"][0]["error"])
        self.run_until(lambda: self.ctl("replicas")["topics"][0]["error"] in
                       [it["reason"] for it in self.doctor_alerts()])

    def test_a_topic_without_replicas_is_down_and_not_closed(self):
        def feeds():
            return [(it["state"], it["has_leader"]) for it in self.ctl("topics")["feeds"]]

        self.start("a", replicas="orders=b,c").subscribe("orders")
        self.run_until(feeds)
        self.assertRegex(self.stat(), r"\norders +\S+ +down ")
        for name in "bc":
            self.start(name, journal=f"{self.folder}/{name}", replicas="orders=b,c")
        self.run_until(lambda: feeds() == [("open", True)])
        for _ in range(2):
            self.engines.pop().stop(0)
        self.run_until(lambda: feeds() == [("down", False)])

    def test_tables_fill_and_empty(self):
        port = free_port()
        a = self.start("a", peers_max=5, held_max=7, metrics=f"127.0.0.1:{port}")
        for name in "bcd":
            a.peer(name)
        topics = {name: a.publish(name, keys_max=5, subscribers_max=2) for name in "xyz"}
        for name, keys in (("x", 3), ("y", 4), ("z", 5)):
            for key in range(keys):
                topics[name].send(b"", key=key)
        self.assertRaises(bowline.TooManyKeys, topics["z"].send, b"", key=5)
        subscription = a.subscribe("y", keys=[1, 2, 2])
        subscription.add_keys([2, 3, 4])
        subscription.remove_keys([1, 9])
        self.run_until(topics["y"].subscribers)
        tables = self.tables()
        self.assertEqual(tables, {
            ("peer_slots", None): (3, 5), ("held_messages", None): (0, 7), ("topics", None): (3, 1024),
            ("subscriptions", None): (1, 1024), ("feeds", None): (1, 65536), ("subscription_keys", None): (3, 1 << 21),
            ("topic_keys", "z"): (5, 5), ("topic_keys", "y"): (4, 5), ("topic_subscribers", "y"): (1, 2)})
        runbook = (ROOT / "docs/operate/MONITORING.md").read_text()
        self.assertEqual([table for table, _ in tables if f"| `{table}` |" not in runbook], [])
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{port}/metrics", timeout=PATIENCE) as page:
            self.assertEqual(re.findall(r'bowline_table_(\w+)_entries{table="topic_keys"} (\d+)', page.read().decode()),
                             [("used", "5"), ("limit", "5")])

        a.peer("e")
        self.assertEqual(re.findall(r"BowlineTableFilling: table (.*) ->", self.stat()),
                         ["peer_slots: 4 of 5 are in use", "topic_keys: 5 of 5 are in use in 'z'",
                          "topic_keys: 4 of 5 are in use in 'y'"])
        self.assertRegex(self.run_command("ctl", "--socket", self.socket_of("a"), "limits"),
                         r"\npeer_slots +- +4 +5 +raise the setting 'peers_max'")
        subscription.cancel()
        topics["z"].close()
        self.run_until(lambda: self.tables()["topics", None] == (2, 1024))
        self.assertEqual([self.tables()[table, None][0] for table in ("subscriptions", "subscription_keys")], [0, 0])

    def test_configured_peers_raise_the_alert_when_few_slots_are_spare(self):
        peers = {f"p{index}": f"127.0.0.1:{free_port()}" for index in range(17)}
        for slots, is_filling in ((21, False), (20, True)):
            self.start("a", device="udp", address="127.0.0.1", port=free_port(), peers_max=slots, peers=peers)
            self.assertEqual(self.ctl("limits")["tables"][0]["filling"], is_filling)
            self.engines.pop().stop(0)

    def test_a_refused_node_lists_the_full_one_until_that_stops(self):
        self.start("full", peers_max=1)
        self.start("b")
        self.run_until(lambda: any(it.answers for it in self.engines[0].members()))
        self.start("a")
        self.run_until(lambda: len(self.ctl("members")["members"]) == 2)
        self.assertIn("'full' refuses: it has no room for this node: all its 1 peer slots are in use",
                      self.run_command("ctl", "--socket", self.socket_of("a"), "members"))
        self.engines.pop(0).stop(0)
        self.run_until(lambda: [it["name"] for it in self.ctl("members")["members"]] == ["b"])

    def test_a_full_node_that_does_not_poll(self):
        self.start("a", device="udp", address="127.0.0.1", port=free_port(), peers_max=1,
                   peers={"b": f"127.0.0.1:{free_port()}"})
        self.assertEqual(self.tables()["configured_peers", None], (1, 1))
        self.engines.clear()
        self.assertEqual(names(self.stat_alerts()), {"BowlineNotPolling", "BowlinePeerDown", "BowlineTableFilling"})


if __name__ == "__main__":
    unittest.main()
