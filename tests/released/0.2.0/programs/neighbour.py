"""A neighbour of this release in a `host` group, written from its greeting and its rings byte by byte. It calls and is
called by a node, wakes it and is woken, and exchanges packets that lie in a slot and packets that do not.

BOWLINE names the command. The node is the package `bowline`, on BOWLINE_LIBRARY.
"""

import fcntl
import mmap
import os
import pathlib
import select
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import time
import unittest

RELEASE = pathlib.Path(__file__).parents[1]

# magic, version, kind, bell_class, packet_bytes_max, lane, port, address_count, mac, two addresses of four words
GREETING = struct.Struct("<IHHIIHHH6s8I")
MAGIC, VERSION, CALL, ACCEPT = 0x74736842, 1, 1, 2
BELLS_BYTES, OUR_BELL = 8, 5

# Each of the two rings: 64 slots, the reader's progress and requests, and the data of long packets.
SLOTS, SLOT_BYTES, INLINE_BYTES, DATA_BYTES = 64, 128, 120, 1 << 20
TAKEN_AT, REQUESTS_AT, DATA_AT, RING_BYTES = 8192, 8320, 8448, 1060864
FIRST_SEQUENCE = 2**32 - 1024
FENCE, RING_BELL, WAKE = 1, 2, 4

HEADER = struct.Struct("<BBHIIIIIIIHBB")
HELLO = struct.Struct("<IIQQQIHHIIQQQQIIIIBB")

NODE = """import bowline, sys
keys = dict(word.split("=") for word in sys.argv[1:])
with bowline.Engine(name="b", address="10.0.0.2/24", peers={"a": "10.0.0.1"}, hugepages="off", control_socket="none",
                    suspect_after="1min", rto_min="1s", **keys) as engine:
    print(flush=True)
    while True:
        for item in engine.poll(None):
            if isinstance(item, bowline.Message):
                item.peer.send(item.data)
"""


def until(what, condition):
    deadline = time.monotonic() + 30
    while not (found := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.001)
    return found


def sealed_memory(size):
    fd = os.memfd_create("neighbour", os.MFD_ALLOW_SEALING)
    os.ftruncate(fd, size)
    fcntl.fcntl(fd, fcntl.F_ADD_SEALS, fcntl.F_SEAL_SHRINK | fcntl.F_SEAL_GROW | fcntl.F_SEAL_SEAL)
    return fd


def mapped(fd, size):
    assert os.fstat(fd).st_size == size, f"the memory has {os.fstat(fd).st_size} bytes, not {size}"
    return memoryview(mmap.mmap(fd, size))


def greeting(kind):
    return GREETING.pack(MAGIC, VERSION, kind, OUR_BELL, 1472, 0, 7727, 1, bytes(6), 0, 0, 0xFFFF, 0x0A000001, 0, 0,
                         0xFFFF, 0)


class Ring:
    def __init__(self, pair, side):
        self.bytes = pair[side * RING_BYTES:(side + 1) * RING_BYTES]
        self.words, self.halves = self.bytes.cast("Q"), self.bytes.cast("I")  # so that each is one load or store
        self.next = FIRST_SEQUENCE

    def format(self):
        for slot in range(SLOTS):
            self.words[slot * SLOT_BYTES // 8] = FIRST_SEQUENCE - SLOTS + slot
        self.halves[TAKEN_AT // 4] = FIRST_SEQUENCE

    def slot(self):
        return self.next % SLOTS * SLOT_BYTES

    def step(self):
        self.next = (self.next + 1) % 2**32


class Link:
    """`side` is 0 for the one that was called."""

    def __init__(self, connection, side, pair, our_bells, their_bells, their_class):
        self.connection, self.our_bells = connection, our_bells
        self.their_bells, self.their_class = their_bells, their_class
        self.incoming, self.outgoing = Ring(pair, side), Ring(pair, 1 - side)

    def send(self, packet):
        ring = self.outgoing
        until("room in the ring", lambda: (ring.next - ring.halves[TAKEN_AT // 4]) % 2**32 < SLOTS)
        at = ring.slot() + 8
        if len(packet) > INLINE_BYTES:
            offset = DATA_BYTES - (ring.next % SLOTS + 1) * 2048
            ring.halves[at // 4], at = offset, DATA_AT + offset
        ring.bytes[at:at + len(packet)] = packet
        ring.words[ring.slot() // 8] = ring.next | len(packet) << 32 | self.incoming.next % 2**16 << 48
        ring.step()
        self.their_bells.cast("Q")[0] |= 1 << self.their_class
        if ring.halves[REQUESTS_AT // 4] & WAKE:
            self.connection.send(b"\0")

    def receive(self):
        ring = self.incoming
        until("a packet", lambda: ring.words[ring.slot() // 8] % 2**32 == ring.next)
        length, at = ring.words[ring.slot() // 8] >> 32 & 0xFFFF, ring.slot() + 8
        if length > INLINE_BYTES:
            at = DATA_AT + ring.halves[at // 4]
        packet = bytes(ring.bytes[at:at + length])
        ring.step()
        ring.halves[TAKEN_AT // 4] = ring.next
        return packet

    def expect(self, magic, kind):
        return until(f"a packet of type {kind}",
                     lambda: (packet := self.receive())[:2] == bytes([magic, kind]) and packet)


class Neighbour(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.bells = sealed_memory(BELLS_BYTES)

    def start(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE))
        self.addCleanup(process.kill)
        self.assertTrue(process.stdout.readline())

    def start_node(self, *keys):
        self.start(sys.executable, "-c", NODE, f"device=host:{self.folder}", *keys)

    def new_socket(self):
        made = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        made.settimeout(30)
        return made

    def hear(self, connection, kind, is_share=False):
        """Returns the greeter's class of bell and its memories. Later versions may append fields."""
        text, memories, _, _ = socket.recv_fds(connection, GREETING.size, 2)
        magic, version, heard, bell_class, packet_bytes_max, lane, port, addresses, _, *words = GREETING.unpack(text)
        self.assertEqual((magic, version, heard, lane, len(memories)), (MAGIC, VERSION, kind, 0, kind))
        self.assertGreaterEqual(packet_bytes_max, 1472)
        self.assertLess(bell_class, 63)
        self.assertEqual(addresses, 0 if is_share else 1)
        self.assertTrue(is_share or (port, words[:4]) == (7727, [0, 0, 0xFFFF, 0x0A000002]))
        return bell_class, memories

    def call(self, name="10.0.0.2@7727"):
        connection = self.new_socket()
        until("the socket", lambda: connection.connect_ex(str(self.folder / name)) == 0)
        socket.send_fds(connection, [greeting(CALL)], [self.bells])
        bell_class, (bells, pair) = self.hear(connection, ACCEPT, name == "share")
        link = Link(connection, 1, mapped(pair, 2 * RING_BYTES), mapped(self.bells, BELLS_BYTES),
                    mapped(bells, BELLS_BYTES), bell_class)
        self.assertEqual(link.outgoing.words[0:SLOTS * 16:16].tolist(),
                         list(range(FIRST_SEQUENCE - SLOTS, FIRST_SEQUENCE)))
        return link

    def converse(self, link):
        hello = link.expect(0xB1, 1)
        _, _, _, nonce, _, tag, slot, *_ = HELLO.unpack_from(hello, HEADER.size)
        link.send(HEADER.pack(0xB1, 2, slot, tag, *[0] * 9)
                  + HELLO.pack(1, 0, 11, 12, nonce, 13, 0, 1472, 1024, 25, 14, 0, 0, 0, 1 << 20, 0, 4, 0, 1, 1) + b"ab")
        link.expect(0xB1, 3)

        until("the node to sleep", lambda: link.outgoing.halves[REQUESTS_AT // 4] == FENCE | RING_BELL | WAKE)
        link.incoming.halves[REQUESTS_AT // 4] = FENCE | RING_BELL | WAKE
        their_connection = their_next = 0
        for number in range(1, 1101):  # past the wrap of the sequence
            message = number.to_bytes(2, "little") * (500 if number % 2 else 1)
            flags, first = (0x22, struct.pack("<QQ", 1, 1)) if number == 1 else (0x21, b"")
            window = 0 if first else 1024
            link.send(HEADER.pack(0xB1, 4, slot, tag, 1, number, their_connection, their_next, 0, 0, window, flags, 0)
                      + first + struct.pack("<H", len(message)) + message)
            echo = until("the echo", lambda: (packet := link.expect(0xB1, 4)).endswith(message) and packet)
            their_connection, their_next = HEADER.unpack_from(echo)[4], HEADER.unpack_from(echo)[5] + 1
        self.assertEqual(link.our_bells.cast("Q")[0], 1 << OUR_BELL)
        self.assertTrue(select.select([link.connection], [], [], 30)[0] and link.connection.recv(16))
        self.assertEqual(link.incoming.halves[REQUESTS_AT // 4], FENCE)

    def test_it_calls_a_node(self):
        self.start_node()
        self.converse(self.call())

    def test_it_is_called_by_a_node(self):
        listener = self.new_socket()
        listener.bind(str(self.folder / "10.0.0.1@7727"))
        listener.listen()
        self.start_node()
        connection = self.enterContext(listener.accept()[0])
        bell_class, (bells,) = self.hear(connection, CALL)
        pair = sealed_memory(2 * RING_BYTES)
        link = Link(connection, 0, mapped(pair, 2 * RING_BYTES), mapped(self.bells, BELLS_BYTES),
                    mapped(bells, BELLS_BYTES), bell_class)
        link.incoming.format()
        link.outgoing.format()
        socket.send_fds(connection, [greeting(ACCEPT)], [self.bells, pair])
        self.converse(link)

    def test_it_calls_share(self):
        self.start(os.environ["BOWLINE"], "share", "--device", "null", "--host", self.folder, "--sleep-after", "1ms",
                   "--json")
        link = self.call("share")
        link.send(bytes(60))
        until("share to take the frame", lambda: link.outgoing.halves[TAKEN_AT // 4] == FIRST_SEQUENCE + 1)

    def test_a_sealed_node_answers_its_init(self):
        for name in ("b.key", "all.keys"):
            shutil.copyfile(RELEASE / "keys" / name, self.folder / name)
            (self.folder / name).chmod(0o600)
        lines = (RELEASE / "envelopes.txt").read_text().splitlines()
        init = next(bytes.fromhex(packet) for packet, meaning in zip(lines[::2], lines[1::2])
                    if meaning.startswith("key_message type=1 level=sealed") and "signed_by=a" in meaning)
        self.start_node(f"key={self.folder}/b.key", f"public_keys_file={self.folder}/all.keys")
        link = self.call()
        link.expect(0xBE, 1)
        link.send(init)
        self.assertEqual(link.expect(0xBE, 2)[4:8], init[4:8])


if __name__ == "__main__":
    unittest.main()
