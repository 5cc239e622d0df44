"""The metrics that monitoring/alerts.yml relies on, over the life of a topic. tests/monitoring/ tests the rules."""

import pathlib
import re
import select
import socket
import sys
import threading
import time
import unittest
import urllib.request

from nodes import PATIENCE, Case, messages_in

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from free_port import free_port  # noqa: E402

READS = 'bowline_overall_subscriber_topics{peer="risk"}'


class Metrics(Case):
    def setUp(self):
        super().setUp()
        self.engines, self.ports, self.received = [], {}, 0

    def start(self, name, **keys):
        self.ports[name] = free_port()
        engine = self.node(name, metrics=f"127.0.0.1:{self.ports[name]}", **keys)
        self.addCleanup(engine.stop, 0)
        self.engines.append(engine)
        return engine

    def turn(self):
        for engine in self.engines:
            self.received += len(messages_in(engine.poll(0.0005)))

    def run_until(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline, "waited in vain")
            self.turn()

    def scrape(self, name):
        def fetch():
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            with opener.open(f"http://127.0.0.1:{self.ports[name]}/metrics", timeout=PATIENCE) as answer:
                pages.append(answer.read().decode())

        pages = []
        result = self.on_a_thread(fetch)
        self.run_until(lambda: pages)  # an inline worker answers only in a poll
        result()
        return {series: float(value) for series, value in re.findall(r"(?m)^(bowline\S+) (\S+)$", pages[0])}

    def test_a_subscriber_disappears_only_if_it_has_left_a_topic_that_goes_on(self):
        feed, risk = self.start("feed"), self.start("risk")
        day, night = feed.publish("day"), feed.publish("night")
        risk.subscribe("day")
        self.run_until(lambda: self.scrape("feed").get(READS) == 1)
        day.close()
        self.run_until(lambda: self.scrape("feed")["bowline_overall_topics"] == 1)
        self.assertEqual(self.scrape("feed").get(READS), 0)
        subscription = risk.subscribe("night")
        self.run_until(lambda: self.scrape("feed").get(READS) == 1)
        subscription.cancel()
        self.run_until(lambda: self.scrape("feed").get(READS) == 0)
        feed.publish("dawn")
        subscription, _ = risk.subscribe("dawn"), risk.subscribe("night")
        self.run_until(lambda: self.scrape("feed").get(READS) == 2)
        subscription.cancel()
        self.run_until(lambda: self.scrape("feed").get(READS) == 1)
        self.engines.remove(risk)
        risk.stop(0)
        self.run_until(lambda: READS not in self.scrape("feed"))
        night.close()
        self.run_until(lambda: self.scrape("feed").get(READS) == 0)

    def test_no_counter_falls_when_a_topic_is_closed(self):
        feed = self.start("feed", journal=f"{self.folder}/feed", journal_segment_bytes="64KiB")
        day = feed.publish("day")
        day.wait_for_sync(day.send(b"last"), PATIENCE)
        before = {name: it for name, it in self.scrape("feed").items()
                  if re.fullmatch("bowline_overall_.*_total", name)}
        self.assertEqual(before["bowline_overall_topic_messages_published_total"], 1)
        self.assertIn("bowline_overall_journal_read_errors_total", before)
        day.close()
        self.run_until(lambda: self.scrape("feed")["bowline_overall_topics"] == 0)
        after = self.scrape("feed")
        self.assertEqual([name for name, value in before.items() if after.get(name, -1) < value], [])

    def replicas(self):
        return [self.start(name, journal=f"{self.folder}/{name}", replicas="orders=r1,r2", failover_after="1min",
                           control_socket=f"{self.folder}/{name}.sock") for name in ("r1", "r2")]

    def test_a_subscriber_that_moves_to_the_next_leader_does_not_disappear(self):
        self.replicas()
        self.start("risk").subscribe("orders")
        self.run_until(lambda: self.scrape("r2").get('bowline_replica_in_sync{topic="orders",replica="r2"}') == 1
                       and self.scrape("r1").get(READS) == 1)
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(f"{self.folder}/r1.sock")
            control.sendall(b'{"command":"hand-over","topic":"orders"}\n')
            self.run_until(lambda: select.select([control], [], [], 0)[0])
            self.assertNotIn(b'"ok":false', control.recv(65536))
        self.run_until(lambda: self.scrape("r2").get(READS) == 1 and self.scrape("r1").get(READS) == 0)

    def test_a_commit_is_timed_from_the_send(self):
        def times():
            series = self.scrape("gateway")
            return [series[f'bowline_submitter_commit_seconds_{part}{{topic="orders"}}'] for part in ("count", "sum")]

        self.replicas()
        orders = self.start("gateway").publish("orders", submit=True)
        self.run_until(lambda: orders.submitter_status().first)
        self.assertEqual(times(), [0, 0])
        took = 0
        for _ in range(3):
            time.sleep(0.1)  # the input: idle time, which must not count
            began = time.monotonic()
            orders.send(bytes(64))
            last = orders.send(bytes(64))
            time.sleep(0.05)  # the input: no replica polls, so nothing is committed
            self.run_until(lambda: orders.submitter_status().committed == last)
            took += time.monotonic() - began
        count, seconds = times()
        self.assertEqual(count, 3)
        self.assertTrue(0.14 < seconds < took * 1.01, (seconds, took))

    def pair_on_udp(self, drops_every):
        """Returns a topic of `feed` that `risk` reads, through a relay that drops some of the large packets."""
        ports = {name: free_port() for name in ("feed", "risk")}
        fronts = {name: self.enterContext(socket.socket(type=socket.SOCK_DGRAM)) for name in ports}
        for front in fronts.values():
            front.bind(("127.0.0.1", 0))
        is_over = threading.Event()

        def relay():
            large = 0
            while not is_over.is_set():
                for front in select.select([*fronts.values()], [], [], 0.05)[0]:
                    to, other = ("feed", "risk") if front is fronts["feed"] else ("risk", "feed")
                    packet = front.recv(65536)
                    large += len(packet) > 1000
                    if len(packet) <= 1000 or not drops_every or large % drops_every:
                        fronts[other].sendto(packet, ("127.0.0.1", ports[to]))

        self.addCleanup(self.on_a_thread(relay))
        self.addCleanup(is_over.set)
        feed, risk = (self.start(name, device="udp", address="127.0.0.1", port=ports[name],
                                 peers={other: f"127.0.0.1:{fronts[other].getsockname()[1]}"})
                      for name, other in (("feed", "risk"), ("risk", "feed")))
        topic = feed.publish("prices")
        risk.subscribe("prices", start="first")
        self.run_until(topic.subscribers)
        return topic

    def loss(self):
        """The two shares that BowlinePacketLoss compares with 1%."""
        series = self.scrape("feed")
        sent, lost, resent, timeouts, spurious = (
            series[f'bowline_peer_{name}_total{{peer="risk"}}']
            for name in ("sent_packets", "lost_packets", "retransmits", "timeouts", "spurious_retransmits"))
        return lost / sent, (resent - timeouts - spurious) / sent

    def send_and_deliver(self, topic, count):
        for _ in range(count):
            last = topic.send(bytes(1100))
            self.turn()
        self.run_until(lambda: self.received == last)

    def test_a_peer_that_pauses_is_no_packet_loss(self):
        topic = self.pair_on_udp(drops_every=0)
        feed, risk = self.engines
        for _ in range(10):
            self.send_and_deliver(topic, 10)
            self.engines = [feed]
            timeouts = 'bowline_peer_timeouts_total{peer="risk"}'
            before = self.scrape("feed")[timeouts]
            for _ in range(3):
                topic.send(bytes(1100))
            self.run_until(lambda: self.scrape("feed")[timeouts] >= before + 2)
            self.engines = [feed, risk]
        self.send_and_deliver(topic, 10)
        declared, confirmed = self.loss()
        self.assertTrue(declared > 0.01 >= confirmed, (declared, confirmed))

    def test_a_network_that_drops_packets_is(self):
        self.send_and_deliver(self.pair_on_udp(drops_every=10), 200)
        self.assertGreater(min(self.loss()), 0.01)


if __name__ == "__main__":
    unittest.main()
