"""What a node asks of etcd when nothing happens, and after a failure."""

import json
import signal

from cluster import Cluster
from servers import wait_for

QUICK = {"etcd_lease": "2s", "etcd_timeout": "1s"}


class Cost(Cluster):
    def record_reads(self, relay):
        reads = []
        relay.answer = lambda path, body: reads.append(json.loads(body)) if path == "kv/range" else None
        return reads

    def test_a_quiet_cluster_reads_no_entry(self):
        relay = self.relay()
        a = self.node("a", 1, etcd=relay.url, etcd_lease="2s", etcd_timeout="30s")
        a.counts("etcd_connected")
        self.etcd.enter("b", "10.0.0.2")
        a.counts("members_listed")
        reads, watches = self.record_reads(relay), len(relay.times_of("watch"))
        wait_for("two checks", lambda: len(reads) >= 2)
        self.assertEqual([read for read in reads if "range_end" in read], [])
        self.assertEqual(len(relay.times_of("watch")), watches)

    def test_other_users_of_etcd_make_a_large_cluster_count_and_a_starved_watch_is_still_found(self):
        for number in range(200):
            self.etcd.enter(f"n{number}", f"10.0.1.{number}")
        relay = self.relay()
        relay.edit = lambda path, line: b"" if path == "watch" else line
        a = self.node("a", 1, etcd=relay.url, etcd_lease="2s", etcd_timeout="30s", log_level="error")
        a.counts("etcd_connected")
        reads = self.record_reads(relay)
        self.etcd.put("other")
        wait_for("two checks", lambda: len(reads) >= 4)
        self.assertEqual([read for read in reads if not read.get("count_only")], [])
        self.etcd.enter("missed", "10.0.0.5")
        wait_for("the missed entry", lambda: "missed" in a.members())

    def test_a_token_outlasts_failures(self):
        relay = self.relay()
        a = self.node("a", 1, etcd=relay.url, **self.etcd.require_login("sesame"), **QUICK)
        a.counts("etcd_connected")
        logins = len(relay.times_of("auth/authenticate"))
        relay.answer = lambda path, body: (503, b"down")
        a.counts("etcd_failures", a.counter("etcd_failures") + 2)
        self.etcd.process.send_signal(signal.SIGSTOP)
        relay.behave()
        a.counts("etcd_failures", a.counter("etcd_failures") + 3)
        self.etcd.process.send_signal(signal.SIGCONT)
        a.counts("etcd_connected")
        self.assertEqual(len(relay.times_of("auth/authenticate")), logins)

    def test_a_token_on_which_an_emptied_etcd_hangs_is_replaced(self):
        login = self.etcd.require_login("sesame")
        for _ in range(100):
            self.etcd.put("other")
        a = self.node("a", 1, **login, **QUICK)
        a.counts("etcd_connected")
        a.process.send_signal(signal.SIGSTOP)
        self.etcd.kill()
        self.etcd.start(empty=True)
        self.etcd.require_login("sesame")
        a.process.send_signal(signal.SIGCONT)
        wait_for("the entry", lambda: self.etcd.names() == ["a"])

    def test_a_refused_password_is_tried_ever_more_rarely_and_a_new_one_at_once(self):
        relay, file = self.relay(), self.folder / "password"
        file.write_text("sesame")
        a = self.node("a", 1, etcd=relay.url, etcd_password_file=file, **self.etcd.require_login("sesame"), **QUICK)
        a.counts("etcd_connected")
        relay.requests.clear()
        self.etcd.call("auth/user/changepw", name="desk", password="barley")
        wait_for("two logins", lambda: len(relay.times_of("auth/authenticate")) >= 2)
        first, second = relay.times_of("auth/authenticate")[:2]
        self.assertGreaterEqual(second - first, 1)
        file.write_text("barley")
        a.counts("etcd_connected")
