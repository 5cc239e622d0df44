"""Nodes on `udp` that share an IP address."""

from cluster import Cluster
from servers import wait_for


class Udp(Cluster):
    def on_port(self, name, port):
        return self.node(name, 0, device="udp", address=f"127.0.0.1:{port}")

    def test_ports_come_from_etcd_and_may_change(self):
        a, b, c = self.on_port("a", 7001), self.on_port("b", 7002), self.on_port("c", 7003)
        a.sees("bc")
        b.sees("ac")
        self.assertEqual(a.members()["c"]["address"], "127.0.0.1:7003")
        c.kill()
        self.on_port("c", 7004).sees("ab")
        wait_for("the new port", lambda: a.members()["c"]["address"] == "127.0.0.1:7004")
