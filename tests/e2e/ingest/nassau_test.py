"""An ingest and Nassau's servers, with a relay between them that drops datagrams. nassau.sh runs this."""

import pathlib
import random
import select
import socket
import struct
import subprocess
import time
import unittest

from ingest_test import Nodes

MESSAGES = 50_000
END_OF_SESSION = 0xFFFF
HOST = "127.0.0.1"
LINE, SERVER, RELAYED_FEED, RELAYED_SERVER = range(5001, 5005)


def messages_in(stream: bytes) -> list[tuple[int, bytes]]:
    messages, at = [], 0
    while at < len(stream):
        first, count = struct.unpack_from(">QH", stream, at + 10)
        at += 20
        for number in range(first, first + count % END_OF_SESSION):
            end = at + 2 + struct.unpack_from(">H", stream, at)[0]
            messages.append((number, stream[at + 2:end]))
            at = end
    return messages


class Nassau(Nodes):
    def bound(self, port: int) -> socket.socket:
        relay = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.addCleanup(relay.close)
        relay.bind((HOST, port))
        return relay

    def test_every_message_arrives_once(self) -> None:
        """The relay drops 5% of the feed, 3,000 messages in a row, the last ones, a request and an answer."""
        feed, requests = self.bound(RELAYED_FEED), self.bound(RELAYED_SERVER)
        self.start_feed("udp", [f"x format=moldudp64 lines={HOST}:{LINE} request_servers={HOST}:{RELAYED_SERVER} "
                                "retransmission_wait=10s"])
        nassau = subprocess.Popen(["java", pathlib.Path(__file__).with_name("NassauExchange.java"),
                                   *map(str, (RELAYED_FEED, SERVER, MESSAGES))])
        self.addCleanup(nassau.wait)
        self.addCleanup(nassau.kill)
        generator, deadline = random.Random(1), time.monotonic() + 120
        dropped = asked = answered = 0
        client, has_ended = None, False
        while not has_ended:
            self.assertTrue(time.monotonic() < deadline and nassau.poll() is None, self.said("feed"))
            for relay in select.select([feed, requests], [], [], 1)[0]:
                data, sender = relay.recvfrom(2000)
                first, count = struct.unpack_from(">QH", data, 10)
                if relay is requests and sender[1] != SERVER:
                    client = sender
                    if (asked := asked + 1) != 10:
                        relay.sendto(data, (HOST, SERVER))
                elif relay is requests:
                    if (answered := answered + 1) != 100:
                        relay.sendto(data, client)
                elif first != 1 and (generator.random() < 0.05 or 20_000 < first < 23_000 or
                                     first <= MESSAGES < first + count):
                    dropped += 1
                else:
                    relay.sendto(data, (HOST, LINE))
                    has_ended = count == END_OF_SESSION and (self.work / "feed.out").read_bytes().endswith(data)
        self.assertEqual(self.stop("feed"), 0)
        print(f"{dropped} datagrams were dropped, and {asked} requests sent")
        self.assertEqual(self.gaps(), [])
        self.assertTrue(messages_in((self.work / "feed.out").read_bytes()) ==
                        [(number, b"%d " % number * (number % 13)) for number in range(1, MESSAGES + 1)])
        self.assertGreater(answered, 100)


if __name__ == "__main__":
    unittest.main()
