"""The procedures of docs/operate/SECOND_SITE.md, with a real etcd at each site."""

import subprocess

from cluster import BOWLINE, Cluster
from servers import wait_for

HOSTS = {"r1": 1, "r2": 2, "s1": 3, "s2": 4, "gateway": 5, "audit": 6}


class SecondSite(Cluster):
    def start(self, name, *command, **keys):
        return self.node(name, HOSTS[name], command, device="udp", address=f"127.0.0.1:{7000 + HOSTS[name]}", **keys)

    def replica(self, name, replicas, **keys):
        return self.start(name, "node", journal=self.folder / name, replicas="orders=" + replicas, failover_after="1s",
                          **keys)

    def submit(self, first, last):
        gateway = self.start("gateway", "pub", "orders", "--lines", "--submit")
        gateway.process.stdin.write(lines(first, last))
        status, output = gateway.finish()
        self.assertEqual(status, 0, output)

    def order(self, node, command, **fields):
        wait_for(command, lambda: node.ask(command, topic="orders", **fields)["ok"])

    def stop(self, *nodes):
        for node in nodes:
            node.process.terminate()
            self.assertEqual(node.finish()[0], 0)

    def test_the_first_site_is_lost_with_its_etcd_and_comes_back(self):
        first = [self.replica(name, "r1,r2") for name in ("r1", "r2")]
        observer = self.replica("s1", "r1,r2", replica_priority="observer")
        self.submit(1, 100)
        wait_for("the observer's copy", lambda: view(observer).get("committed") == 100)
        self.assertRegex(first[0].ctl("replicas"), r"orders +s1 +yes +observer ")
        self.stop(observer)
        self.submit(101, 110)
        for lost in (*first, self.etcd):
            lost.kill()

        self.etcd = self.new_etcd()
        s1, s2 = (self.replica(name, "s1,s2") for name in ("s1", "s2"))
        wait_for("the advice", lambda: "force-leader orders` on 's1'" in (view(s1).get("error") or ""))
        self.assertEqual(view(s1)["last"], 100)
        self.order(s1, "force-leader")
        self.submit(111, 120)
        wait_for("two copies", lambda: in_sync(s1) == {"s1", "s2"})

        r1, r2 = (self.replica(name, "s1,s2,r1,r2") for name in ("r1", "r2"))
        for node in r1, r2:
            wait_for("the advice", lambda: "ctl add-replica orders" in (view(node).get("error") or ""))
        for name in "r1", "r2":
            self.order(s1, "add-replica", replica=name)
            wait_for(f"{name} in sync", lambda: name in in_sync(s1))
        discarded, = (self.folder / "r1" / "discarded").iterdir()
        self.assertEqual(subprocess.check_output([BOWLINE, "journal", "cat", discarded, "orders", "--lines"],
                                                 text=True),
                         lines(101, 110))
        self.order(s1, "hand-over", to="r1")
        for name in "s1", "s2":
            self.order(r1, "remove-replica", replica=name)
        self.stop(s1, s2)
        observer = self.replica("s1", "r1,r2", replica_priority="observer")
        self.submit(121, 130)
        wait_for("the observer's copy", lambda: view(observer).get("committed") == 120)
        audit = self.start("audit", "sub", "orders", "--lines", "--from", "first", "--count", "120")
        self.assertEqual(audit.finish(), (0, lines(1, 100) + lines(111, 130) + audit.log()))
        self.assertEqual(in_sync(r2), {"r1", "r2"})
        for node in r1, r2, s1, s2, observer:
            self.assertNotIn("differs from the topic's record", node.log())


def lines(first, last):
    return "".join(f"{number}\n" for number in range(first, last + 1))


def view(node):
    return next(iter(node.ask("replicas").get("topics", ())), {})


def in_sync(node):
    return {it["name"] for it in view(node).get("replicas", ()) if it["in_sync"]}
