"""etcd fails in every way, and nodes that know each other do not notice."""

import json
import os
import re
import shutil
import signal
import threading
import time

from cluster import Cluster
from servers import PORTS, Etcd, b64, wait_for

QUICK = {"etcd_lease": "2s", "etcd_timeout": "500ms"}


class Troubles(Cluster):
    def recovers(self):
        wait_for("the entries", lambda: {"x", "y"} <= set(self.etcd.names()))
        self.node("late", 9).sees("xy")
        self.stream_is_untouched()

    def test_killed_and_restarted(self):
        self.stream()
        self.etcd.kill()
        a = self.node("a", 1)
        a.counts("etcd_failures")
        self.assertIn("not connected", a.ctl("members"))
        self.stream_is_untouched()
        self.etcd.start()
        a.sees("xy")
        self.stream_is_untouched()

    def test_one_of_three_members_killed(self):
        peers = {name: f"http://127.0.0.1:{next(PORTS)}" for name in "pqr"}
        cluster = ",".join(f"{name}={url}" for name, url in peers.items())
        members = [Etcd(self.folder, "--name", name, "--initial-cluster", cluster, "--election-timeout=500", peer=url)
                   for name, url in peers.items()]
        for member in members:
            member.start(wait=False)
            self.addCleanup(member.kill)
        wait_for("etcd", lambda: all(member.answers() for member in members))
        endpoints = ",".join(member.url for member in members)
        self.stream(etcd=endpoints)
        members[0].kill()
        self.node("late", 9, etcd=endpoints).sees("xy")
        self.stream_is_untouched()

    def test_restarted_empty(self):
        for _ in range(10):
            self.etcd.put("other")
        self.stream()
        self.etcd.kill()
        self.etcd.start(empty=True)
        self.x.says("etcd has lost its history")
        self.recovers()

    def test_restored_from_a_backup(self):
        self.restore_a_backup(**QUICK)

    def test_restored_from_a_backup_that_has_the_lease_for_long(self):
        self.restore_a_backup(etcd_lease="10min", etcd=f"http://127.0.0.1:{next(PORTS)},{self.etcd.url}")

    def restore_a_backup(self, **keys):
        self.stream(**keys)
        self.etcd.kill()
        shutil.copytree(self.etcd.data, self.folder / "backup")
        self.etcd.start()
        for _ in range(20):
            self.etcd.enter("ghost", "10.0.0.5")
        wait_for("ghost", lambda: "ghost" in self.x.members())
        self.etcd.kill()
        shutil.rmtree(self.etcd.data)
        (self.folder / "backup").rename(self.etcd.data)
        self.etcd.start()
        wait_for("ghost to go", lambda: "ghost" not in self.x.members())
        self.recovers()

    def test_paused_for_longer_than_the_leases(self):
        self.stream(**QUICK)
        self.etcd.process.send_signal(signal.SIGSTOP)
        end = time.monotonic() + float(os.environ.get("BOWLINE_ETCD_PAUSE_S", 5))
        while time.monotonic() < end:
            self.stream_is_untouched()
        self.x.says("no answer within")
        self.etcd.process.send_signal(signal.SIGCONT)
        self.recovers()

    def test_a_stop_does_not_wait_for_a_paused_etcd(self):
        a = self.node("a", 1, etcd_timeout="1min")
        a.counts("etcd_connected")
        self.etcd.process.send_signal(signal.SIGSTOP)
        a.process.terminate()
        self.assertEqual(a.finish()[0], 0)

    def test_cut_off_from_some_until_their_leases_expire(self):
        relay = self.relay()
        self.stream(etcd=relay.url, **QUICK)
        a = self.node("a", 1, suspect_after="5s")
        a.sees("xy")
        view = a.ask("view")["view"]["id"]
        relay.cut()
        wait_for("the leases to expire", lambda: a.counter("members_listed") == 0)
        self.stream_is_untouched()
        relay.behave()
        a.counts("members_listed", 2)
        self.assertEqual(a.ask("view")["view"]["id"], view)

    def test_all_leases_revoked(self):
        self.stream()
        for lease in self.etcd.leases():
            self.etcd.call("lease/revoke", ID=lease)
        self.recovers()

    def test_one_lease_kept_alive_with_jitter_beside_the_watch(self):
        relay = self.relay()
        a = self.node("a", 1, etcd=relay.url, etcd_lease="3s")
        wait_for("keep-alives", lambda: len(relay.times_of("lease/keepalive")) >= 7)
        times = relay.times_of("lease/keepalive")
        gaps = [later - earlier for earlier, later in zip(times, times[1:])]
        self.assertGreater(max(gaps) - min(gaps), 0.02)
        self.assertEqual((a.counter("etcd_leases"), a.counter("etcd_failures"), len(relay.times_of("kv/put"))), (1, 0, 1))

    def test_compacted_before_the_watch_begins(self):
        relay, compacted = self.relay(), threading.Event()
        relay.answer = lambda path, body: path == "watch" and not compacted.wait()
        a = self.node("a", 1, etcd=relay.url, etcd_lease="10min")
        a.counts("etcd_connected")
        self.etcd.enter("missed", "10.0.0.5")
        self.etcd.call("kv/compaction", revision=self.etcd.put("other"), physical=True)
        compacted.set()
        wait_for("the missed entry", lambda: "missed" in a.members())
        a.says("compaction")

    def test_a_cancelled_watch_is_replaced(self):
        relay = self.relay()
        relay.edit = lambda path, line: line.replace(b'"events"', b'"canceled":true,"lost"')
        a = self.node("a", 1, etcd=relay.url, etcd_lease="10min")
        a.says("the watch was cancelled")
        self.etcd.enter("missed", "10.0.0.5")
        wait_for("the missed entry", lambda: "missed" in a.members())

    def test_a_watch_that_loses_events_is_caught_up(self):
        relay = self.relay()
        relay.edit = lambda path, line: re.sub(rb'"revision":"\d+"(.*)"events"', rb'"revision":"999"\1"lost"', line)
        key = self.etcd.enter("deleted", "10.0.0.5")
        a = self.node("a", 1, etcd=relay.url, etcd_lease="3s")
        wait_for("the first listing", a.members)
        self.etcd.call("kv/deleterange", key=b64(key))
        self.etcd.enter("added", "10.0.0.6")
        wait_for("the next listing", lambda: list(a.members()) == ["added"])
        self.assertEqual(a.counter("etcd_stale_answers"), 0, "a header without events does not advance the revision")

    def test_an_endpoint_behind_is_not_believed(self):
        good, behind = self.relay(), self.relay()
        header = self.etcd.call("kv/range", key=b64("other"))["header"]
        behind.answer = lambda path, body: path == "kv/range" and (200, json.dumps({"header": header}).encode())
        self.etcd.enter("kept", "10.0.0.5")
        self.assertRegex(self.doctor(etcd=f"{behind.url},{good.url}")[1], f"unreachable +etcd revision +{behind.url}")
        a = self.node("a", 1, etcd=f"{good.url},{behind.url}", etcd_timeout="1min")
        a.counts("members_listed")
        good.answer, good.edit = lambda path, body: (503, b"down"), lambda path, line: b"down\n"
        self.etcd.enter("new", "10.0.0.6")
        a.counts("etcd_stale_answers", 4)
        self.assertEqual(list(a.members()), ["kept"])
        good.behave()
        a.counts("members_listed", 2)

    def test_endpoints_that_answer_rubbish_or_nothing(self):
        answers = [(200, b""), (200, b"<html>"), (200, b"{}"), (200, b"[" * 100_000), (500, b"\x1b[2J\xff"),
                   (200, b'{"header":{"revision":7},"kvs":3}'), (200, b" " * (33 << 20))]
        relays = [self.relay() for _ in range(len(answers) + 1)]
        for relay, answer in zip(relays, answers):
            relay.answer = lambda path, body, answer=answer: answer
        relays[-1].cut()
        self.node("b", 2)
        a = self.node("a", 1, etcd=",".join(server.url for server in [*relays, self.etcd]), etcd_timeout="1s")
        a.sees("b")
        self.assertGreaterEqual(a.counter("etcd_failures"), len(relays))
        self.assertNotIn("\x1b", a.log())
