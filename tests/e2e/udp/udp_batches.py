"""Counts the packets in each pass through the kernel. udp_batches.sh gives it a network namespace of its own."""

import contextlib
import os
import pathlib
import random
import subprocess
import time
import unittest

import bowline

BYTES_PER_BACKLOG = 128 << 10
MORE_THAN_ACKS = 1000  # bytes in one poll


def passes_through_kernel():
    names, values = (line.split() for line in pathlib.Path("/proc/net/snmp").read_text().splitlines()
                     if line.startswith("Udp:"))
    return int(dict(zip(names, values, strict=True))["OutDatagrams"])


def bytes_on_loopback():
    return int(pathlib.Path("/proc/net/dev").read_text().partition("lo:")[2].split()[0])


class Batches(unittest.TestCase):
    def start(self, readers, is_sealed=False):
        """A fixed window, long timeouts and rare heartbeats keep the counts independent of the machine's load."""
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        addresses = {f"n{index}": f"127.0.0.{index + 1}" for index in range(readers + 1)}
        if is_sealed:
            pathlib.Path("all.keys").write_bytes(b"".join(
                subprocess.check_output([os.environ["BOWLINE"], "key", "new", f"{name}.key", "--name", name],
                                        stderr=subprocess.DEVNULL) for name in addresses))
        self.nodes = [stack.enter_context(bowline.Engine(
            name=name, device="udp", address=address, congestion="fixed",
            rto_min="1s", heartbeat="15s", suspect_after="50s",
            peers={other: at for other, at in addresses.items() if (other == "n0") != (name == "n0")},
            control_socket="none", log_level="error",
            **({"security": "sealed", "key": f"{name}.key", "public_keys_file": "all.keys"} if is_sealed else {})))
            for name, address in addresses.items()]
        return self.nodes[0]

    def poll_until(self, is_done):
        deadline = time.monotonic() + 60
        while not is_done():
            self.assertLess(time.monotonic(), deadline)
            for node in self.nodes:
                node.poll(0.001)

    def check(self, outlet, packets_per_pass=10):
        source, *readers = self.nodes
        sizes = random.Random(1)
        passes = packets = 0
        for backlog in range(5):
            sent = [sizes.randbytes(sizes.randint(32, 96)) for _ in range(BYTES_PER_BACKLOG // 64)]
            self.assertTrue(all(outlet.send(message) for message in sent))
            received = [[] for _ in readers]
            deadline = time.monotonic() + 60
            while any(len(messages) < len(sent) for messages in received):
                self.assertLess(time.monotonic(), deadline)
                before = passes_through_kernel(), source.counters()["tx_packets"], bytes_on_loopback()
                source.poll()
                # The windows open during the first backlog. A slow run has more polls that send only acks.
                if backlog != 0 and bytes_on_loopback() - before[2] >= MORE_THAN_ACKS:
                    passes += passes_through_kernel() - before[0]
                    packets += source.counters()["tx_packets"] - before[1]
                for reader, messages in zip(readers, received, strict=True):
                    messages += [it.data for it in reader.poll(limit=4096) if isinstance(it, bowline.Message)]
            self.assertEqual(received, [sent] * len(readers))
        print(f"{self.id()}: {packets} packets in {passes} passes")
        self.assertGreaterEqual(packets / passes, packets_per_pass)

    def check_unicast(self, **options):
        peer = self.start(1, **options).peer("n1")
        self.poll_until(lambda: peer.status().up)
        self.check(peer)

    def check_topic(self, readers, **options):
        topic = self.start(readers).publish("prices")
        for reader in self.nodes[1:]:
            reader.subscribe("prices", start="first")
        self.poll_until(lambda: len(topic.subscribers()) == readers)
        self.check(topic, **options)

    def test_unicast(self):
        self.check_unicast()

    def test_sealed_unicast(self):
        self.check_unicast(is_sealed=True)

    def test_one_subscriber(self):
        self.check_topic(1)

    def test_two_subscribers(self):
        self.check_topic(2)

    def test_seven_subscribers(self):
        self.check_topic(7, packets_per_pass=6)  # the first turn of each is one packet


if __name__ == "__main__":
    unittest.main()
