"""The shortest program for each way to send: it starts, sends and stops, and never polls."""

import contextlib
import itertools
import pathlib
import sys
import tempfile
import threading
import time
import unittest

import bowline
from nodes import MODES, PATIENCE, Case, messages_in, reports_in

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from free_port import free_port  # noqa: E402

WORD = b"cancel all"
HELLO_TIME = 1  # the longest that a publisher waits for its first subscribers


def send(outlet):
    outlet.send(WORD)


def claim(outlet):
    with outlet.claim(len(WORD)) as view:
        view[:] = WORD


def through_a_sender(outlet):
    sender = outlet.open_sender()
    sender.send(WORD)
    return sender


WAYS = (send, claim, through_a_sender)


class Stops(Case):
    def each(self, test, *choices, devices=("host", "udp")):
        for self.device, self.mode, *chosen in itertools.product(devices, MODES, *choices):
            self.place = tempfile.mkdtemp(dir=self.folder)
            self.ports = {name: free_port() for name in self.names}
            with self.subTest(device=self.device, mode=self.mode, chosen=chosen):
                test(*chosen)

    def setUp(self):
        super().setUp()
        self.names = ("tool", "gateway")

    def start(self, name, **keys):
        if self.device == "host":
            return self.node(name, device=f"host:{self.place}/group", **keys)
        peers = {other: f"127.0.0.1:{port}" for other, port in self.ports.items() if other != name}
        return self.node(name, device="udp", address="127.0.0.1", port=self.ports[name], peers=peers, **keys)

    def replica_keys(self, name):
        return {"journal": f"{self.place}/{name}", "replicas": "orders=r1,r2", "failover_after": "1s"}

    @contextlib.contextmanager
    def tool(self, when, pattern=None, keys=lambda name: {}):
        """Yields the tool's engine. The other nodes run on a thread, and leave what they get in `self.got`."""
        def run():
            if when == "late":
                has_started.wait(PATIENCE)
                time.sleep(0.02)  # the input
            engines = [self.start(name, mode="inline", **keys(name)) for name in self.names[1:]]
            if pattern:
                engines[0].subscribe(pattern, start="first" if when == "late" else "now")
            are_ready.set()
            while not is_over.is_set():
                for message in [it for engine in engines for it in messages_in(engine.poll(0.001))]:
                    self.got.append(message.data)
                    if request := bowline.Request.of(message):
                        request.reply(b"done")
            for engine in engines:
                engine.stop(0)

        self.got = []
        are_ready, has_started, is_over = (threading.Event() for _ in range(3))
        result = self.on_a_thread(run if when != "absent" else lambda: None)
        try:
            self.assertTrue(when != "running" or are_ready.wait(PATIENCE))
            with self.start("tool") as engine:
                has_started.set()
                yield engine
        finally:
            is_over.set()
            result()

    def stop(self, engine, when):
        """Returns the reports. Only an absent node may use up the linger."""
        began, linger = time.monotonic(), 0.02 if when == "absent" else PATIENCE
        items = engine.stop(linger)
        self.assertEqual(time.monotonic() - began > 0.99 * linger, when == "absent")
        return reports_in(items)

    def test_a_message(self):
        def test(way, when):
            with self.tool(when) as tool:
                self.kept = way(tool.peer("gateway"))
                reports = self.stop(tool, when)
            self.assertEqual((self.got, reports), ([], {1: False}) if when == "absent" else ([WORD], {}))

        self.each(test, WAYS, ("running", "late", "absent"))

    def test_a_request(self):
        def test(when):
            with self.tool(when) as tool:
                if when == "absent":
                    self.assertRaises(bowline.RequestTimedOut, tool.peer("gateway").call, WORD, 0.01)
                else:
                    self.assertEqual(tool.peer("gateway").call(WORD, PATIENCE), b"done")
                self.stop(tool, "done")

        self.each(test, ("running", "late", "absent"))

    def test_a_publisher(self):
        def test(way, when):
            if (self.device, when) == ("host", "late"):
                return  # the tool cannot know that a subscriber will come
            with self.tool(when, "orders") as tool:
                began = time.monotonic()
                self.kept = way(tool.publish("orders"))
                self.stop(tool, when)
                took = time.monotonic() - began
            self.assertTrue(self.got == [WORD] or took > HELLO_TIME, (self.got, took))
            delivered.extend(self.got)

        delivered = []
        self.each(test, WAYS, ("running", "late"))
        self.assertTrue(delivered)

    def test_a_publisher_does_not_linger_for_subscribers_that_never_come(self):
        for self.device in ("host", "udp"):
            self.place, self.ports = self.folder, {name: free_port() for name in self.names}
            with self.tool("absent") as tool:
                send(tool.publish("orders"))
                self.stop(tool, "done")

    def test_a_submitter(self):
        def test(when):
            with self.tool(when, keys=self.replica_keys) as tool:
                orders = tool.publish("orders", submit=True)
                if when == "absent":  # it accepts nothing before it has met a leader
                    self.assertRaises(bowline.BackPressured, orders.send, WORD)
                    self.stop(tool, "done")
                else:
                    orders.send(WORD, PATIENCE)
                    self.assertNotIn(bowline.EventKind.SUBMISSIONS_UNCERTAIN, [it.kind for it in tool.stop(PATIENCE)])

        self.names = ("tool", "r1", "r2")
        self.each(test, ("running", "late", "absent"), devices=["host"])  # on udp, replicas need etcd

    def test_a_stop_with_nothing_to_send_does_not_linger(self):
        def test(deed):
            with self.start("tool", **({"expire_after": "1ms"} if deed == "expire" else {})) as tool:
                gateway = tool.peer("gateway")
                number = gateway.send(WORD) if deed != "nothing" else 0
                self.assertTrue(deed != "withdraw" or gateway.withdraw(number))
                self.stop(tool, "done")

        self.each(test, ("nothing", "withdraw", "expire"))


if __name__ == "__main__":
    unittest.main()
