"""The local peer of 0.3.0, and what 0.4.0 added to shared memory: topic logs with timestamps, and their run of keys.

The node is the package `bowline`, on BOWLINE_LIBRARY.
"""

import pathlib
import struct
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "0.3.0" / "programs"))
import local_peer as earlier  # noqa: E402

TOPIC_DATA, TOPIC_ACK = bytes([0xB1, 11]), bytes([0xB1, 12])
HELLO_FLAGS = 0b1111
KEYED_RUN_AT, HAS_MOVED_AT, STAMPED = 272, 896, 1 << 26

earlier.NODE = earlier.NODE.replace("""
    for item in engine:
        if """, """
    stamped = engine.publish("s", history_bytes=65536, keys_max=2, keyed_message_max=8, timestamps=True)
    for item in engine:
        if isinstance(item, bowline.Message) and item.data == b"stamp":
            stamped.send(b"none"), stamped.send(b"old", key=7), stamped.send(b"new", key=7)
        elif """)


def acknowledges_first(packet):
    return packet[:2] in (TOPIC_DATA, TOPIC_ACK) and earlier.HEADER.unpack_from(packet)[7] == 2


class LocalPeer(earlier.LocalPeer):
    def send_frame(self, seqno, *fields):
        """Repeats the first frame, which a node drops until it has set up the stream. Any packet is the timer."""
        super().send_frame(seqno, *fields)
        if seqno == 1:
            receive = self.link.receive
            while not acknowledges_first(packet := receive()):
                super().send_frame(seqno, *fields)
            unread = [packet]
            self.link.receive = lambda: unread.pop() if unread else receive()

    def test_a_topic_with_timestamps_is_read_in_the_memory_of_its_publisher(self):
        frames = self.frames()
        self.send_frame(1, 1, HELLO_FLAGS, 0, 0, 0, 0)
        _, topic, epoch, _, _ = next(frame for frame in frames if (frame[0], frame[4]) == (2, b"s"))
        earlier.greet(connection := self.connect(), earlier.TOPIC, lane=topic)
        log, _ = map(earlier.read_only, self.hear(connection, earlier.TOPIC_MEMORY)[1])
        self.assertEqual(struct.unpack_from("<8sQIII", log), (b"Bltopic2", epoch, 65536, 2, 16))
        self.send(b"stamp")
        earlier.until("the last message", lambda: struct.unpack_from("<Q", log, earlier.NEXT_NUMBER_AT) == (4,)
                      and struct.unpack_from("<Q", log, earlier.KEY_NUMBERS_AT) == (3,)
                      and struct.unpack_from("<QQ", log, KEYED_RUN_AT) == (2, 4))
        self.assertEqual(struct.unpack_from("<I", log, HAS_MOVED_AT), (0,))

        *plain, first_time = struct.unpack_from("<I4sq", log, earlier.RING_AT)
        *keyed, last_time = struct.unpack_from("<IQ3sq", log, earlier.SLOTS_AT)
        self.assertEqual(plain, [earlier.RECORD | STAMPED | 4 + 8, b"none"])
        self.assertEqual(keyed, [earlier.KEYED | earlier.RECORD | STAMPED | 3 + 8, 7, b"new"])
        for sent in first_time, last_time:
            self.assertAlmostEqual(sent, time.time_ns(), delta=3600e9)


if __name__ == "__main__":
    unittest.main()
