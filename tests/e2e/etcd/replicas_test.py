"""A replicated topic whose record is in etcd."""

import base64
import json
import tempfile
import threading
import time

from cluster import Cluster
from servers import b64, wait_for
from timing import checks_timing

KEY = "/bowline/desk/replicas/orders"


class Replicas(Cluster):
    def record(self):
        pairs = self.etcd.call("kv/range", key=b64(KEY)).get("kvs")
        return json.loads(base64.b64decode(pairs[0]["value"])) if pairs else {}

    def survive_a_kill(self, keys_of):
        def start(name, host, *command, **keys):
            return self.node(name, host, command, **keys_of(host), **keys)

        def submit(first, last):
            gateway.process.stdin.write("".join(f"{number}\n" for number in range(first, last + 1)))
            gateway.process.stdin.flush()

        replicas = {name: start(name, host, "node", journal=self.folder / name, replicas="orders=r1,r2")
                    for host, name in ((1, "r1"), (2, "r2"))}
        audit = start("audit", 3, "sub", "orders", "--lines", "--from", "first", "--count", "2000", "--json")
        gateway = start("gateway", 4, "pub", "orders", "--lines", "--submit")
        submit(1, 1000)
        wait_for("commits", lambda: replicas["r2"].ask("replicas")["topics"][0]["committed"] == 1000)
        wait_for("both in sync", lambda: len(self.record()["in_sync"]) == 2)
        before = self.record()
        replicas.pop(before["leader"]).kill()
        submit(1001, 2000)
        self.assertEqual(gateway.finish()[0], 0)
        self.assertEqual(audit.finish(), (0, "".join(f"{number}\n" for number in range(1, 2001)) + audit.log()))
        after, (successor,) = self.record(), replicas
        self.assertEqual((after["format"], after["leader"], [*after["in_sync"]]), (1, successor, [successor]))
        self.assertGreater(int(after["epoch"], 16), int(before["epoch"], 16))
        return replicas[successor]

    def test_a_follower_takes_over_on_udp_and_a_damaged_record_is_explained(self):
        leader = self.survive_a_kill(lambda host: {"device": "udp", "address": f"127.0.0.1:{7000 + host}"})
        self.etcd.put(KEY, "{")
        leader.says(f"{KEY} is damaged")

    def test_a_follower_takes_over_on_dpdk_with_multicast(self):
        self.survive_a_kill(lambda host: {"multicast": "239.9.0.0/24"})

    def pair(self, **keys):
        """Returns the leader and the follower, once both are in sync."""
        nodes = {name: self.node(name, host, device="udp", address=f"127.0.0.1:{7000 + host}",
                                 journal=self.folder / name, replicas="orders=r1,r2", **keys)
                 for host, name in ((1, "r1"), (2, "r2"))}
        record = wait_for("both in sync", lambda: len((found := self.record()).get("in_sync", ())) == 2 and found)
        return nodes.pop(record["leader"]), *nodes.values()

    def takes_over(self, leader, follower):
        leader.kill()
        wait_for("the takeover", lambda: len(self.record()["in_sync"]) == 1 and
                 follower.ask("replicas")["topics"][0]["leader"] == self.record()["leader"])

    def test_a_swap_is_repeated_long_before_the_timeout(self):
        """One member is dead. The other passes the first swaps to it, as to a leader, and then is slow."""
        def lose_two_swaps(path, body):
            if b"mod_revision" in body and next(swaps) < 2:
                threading.Event().wait()
            time.sleep(0.5)

        dead, other, swaps = self.relay(), self.relay(), iter(range(1_000_000))
        nodes = self.pair(etcd=f"{dead.url},{other.url}", etcd_timeout="1min", failover_after="1s")
        dead.cut()
        other.answer = lose_two_swaps
        self.takes_over(*nodes)

    def test_a_full_etcd_is_reported_before_a_failover_needs_it(self):
        def errors():
            return [node.ask("replicas")["topics"][0]["error"] or "" for node in nodes]

        nodes = self.pair(failover_after="1s")
        alarm = {"alarm": "NOSPACE", "memberID": self.etcd.answers()["header"]["member_id"]}
        self.etcd.call("maintenance/alarm", action="ACTIVATE", **alarm)
        wait_for("the advice", lambda: all("etcdctl alarm disarm" in error for error in errors()))
        self.etcd.call("maintenance/alarm", action="DEACTIVATE", **alarm)
        wait_for("the errors to end", lambda: not any(errors()))
        self.takes_over(*nodes)

    def many(self, count, url):
        """Returns three replicas of so many topics, once all are in sync."""
        topics = ",".join(f"t{number}=r1,r2,r3" for number in range(count))
        journals = self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))
        nodes = [self.node(f"r{host}", host, device="udp", address=f"127.0.0.1:{7000 + host}", etcd=url,
                           etcd_timeout="30s", journal=f"{journals}/r{host}", replicas=topics, failover_after="2s")
                 for host in (1, 2, 3)]
        self.await_leaders(nodes, count)
        return nodes

    def await_leaders(self, nodes, count):
        def is_led(topic):
            return bool(topic["leader"]) and sum(it["in_sync"] for it in topic["replicas"]) == len(nodes)

        def more_than(before, node):
            led = sum(map(is_led, node.ask("replicas").get("topics", ())))
            return led if led > before else 0

        # The limit for each step finds a stall. The one for all finds a crawl, and allows for a busy machine.
        seconds = 180 + 3 * count
        deadline = time.monotonic() + seconds
        for node in nodes:
            most = 0
            while most < count:
                self.assertLess(time.monotonic(), deadline, f"only {most} of {count} topics are led after {seconds} s")
                most = wait_for(f"more than {most} of {count} topics", lambda: more_than(most, node), 90)

    def test_many_topics_share_their_requests(self):
        relay, bodies = self.relay(), []
        relay.answer = lambda path, body: bodies.append(body) or time.sleep(0.05)
        first, *others = self.many(70, relay.url)
        bodies.clear()
        first.kill()
        self.await_leaders(others, 70)
        swaps = [body.count(b'"MOD"') for body in bodies if b'"MOD"' in body]
        # The slower a node runs, the fewer swaps gather during one request.
        self.assertLess(len(swaps), 25 if checks_timing() else 70)
        self.assertGreaterEqual(max(swaps), 8)
        bodies.clear()
        wait_for("each record to be read", lambda: sum(body.count(b"request_range") for body in bodies) >= 2 * 70)
        self.assertLess(len(bodies), 25)
        for node in others:
            self.assertNotRegex(node.log(), "force-leader|journal away")

    def test_a_lost_swap_or_a_low_limit_of_etcd_fails_no_other_topic(self):
        def rewrite_a_key(path, body):
            compared = json.loads(body)["compare"] if b'"MOD"' in body else ()
            if 2 <= len(compared) <= 4 and not rewritten:
                pair, = self.etcd.call("kv/range", key=compared[0]["key"])["kvs"]
                rewritten.append(self.etcd.call("kv/put", key=pair["key"], value=pair["value"]))
            time.sleep(0.05)

        self.etcd = self.new_etcd("--max-txn-ops=4")
        relay, rewritten = self.relay(), []
        first, *others = self.many(12, relay.url)
        relay.answer = rewrite_a_key
        first.kill()
        self.await_leaders(others, 12)
        self.assertTrue(rewritten)
        self.etcd.call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE",
                       memberID=self.etcd.answers()["header"]["member_id"])
        wait_for("the advice", lambda: all("alarm disarm" in (it["error"] or "")
                                           for it in others[0].ask("replicas")["topics"]))
