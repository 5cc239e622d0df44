"""Tests the C API in a program that uses multiprocessing and system(). BOWLINE_LIBRARY names the library.

Every engine runs in a child of this process, which loads the library but never starts one.
"""

import ctypes
import multiprocessing
import os
import pathlib
import signal
import socket
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
import c_interface

WRONG_PROCESS = 15
FORK = multiprocessing.get_context("fork")
ADDRESSES = {"a": "10.0.0.1", "b": "10.0.0.2"}
LIB = c_interface.load()


class Node:
    def __init__(self, name, device, **keys):
        other = "b" if name == "a" else "a"
        self.config = ctypes.c_void_p()
        self.engine = ctypes.c_void_p()
        self.heard = []
        LIB.bowline_config_create(ctypes.byref(self.config))
        keys.update(name=name, device=device, address=ADDRESSES[name] + "/24", log_level="error",
                    peer=f"{other}={ADDRESSES[other]}", suspect_after="20s")
        for key, value in keys.items():
            assert LIB.bowline_config_set(self.config, key.encode(), value.encode()) == 0, LIB.bowline_last_error()
        assert LIB.bowline_engine_start(self.config, ctypes.byref(self.engine)) == 0, LIB.bowline_last_error()
        self.peer = ctypes.c_void_p(LIB.bowline_engine_peer_at(self.engine, 0))
        self.handler = c_interface.Handler(
            ctypes.sizeof(c_interface.Handler), None, c_interface.ON_MESSAGE(self.on_message))

    def on_message(self, _context, message):
        self.heard.append(ctypes.string_at(message.contents.data, message.contents.length))

    def poll(self):
        return LIB.bowline_engine_poll(self.engine, ctypes.byref(self.handler), 256, None)

    def send(self, texts):
        """Returns once all messages are acknowledged."""
        for text in texts:
            while LIB.bowline_peer_send(self.peer, text, len(text), None) != 0:
                self.poll()
        status = c_interface.PeerStatus(ctypes.sizeof(c_interface.PeerStatus))
        while LIB.bowline_peer_get_status(self.peer, ctypes.byref(status)) == 0 and status.acknowledged < status.sent:
            self.poll()

    def end(self):
        return LIB.bowline_engine_destroy(self.engine)


def start(body):
    def bounded():
        signal.alarm(100)
        body()

    process = FORK.Process(target=bounded)
    process.start()
    return process


def finish(process):
    """Returns the exit code. Avoids join(), which also waits for the process's own children."""
    return os.waitstatus_to_exitcode(os.waitpid(process.pid, 0)[1])


class ProcessesTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.memif = f"memif:{self.folder}/s"

    def receiver(self, texts):
        def body():
            node = Node("b", self.memif + ",role=client")
            while texts[-1] not in node.heard[-1:]:
                node.poll()
            node.end()
            self.assertEqual(node.heard, texts)

        return start(body)

    def test_a_child_is_refused_and_the_stream_stays_whole(self):
        texts = [b"message %d" % number for number in range(2000)]

        def misuse(node):
            out = ctypes.c_void_p()
            statuses = [
                LIB.bowline_peer_send(node.peer, b"stranger", 8, None),
                LIB.bowline_peer_try_claim(node.peer, 8, ctypes.byref(out)),
                LIB.bowline_peer_commit(node.peer, None),
                LIB.bowline_peer_abandon(node.peer),
                LIB.bowline_peer_forget(node.peer),
                LIB.bowline_engine_peer(node.engine, b"b", ctypes.byref(out)),
                LIB.bowline_engine_counters(node.engine, ctypes.byref(out)),
                LIB.bowline_engine_view(node.engine, ctypes.byref(out)),
                node.poll(),
                LIB.bowline_engine_stop(node.engine, None, 0),
                node.end(),
            ]
            self.assertEqual(statuses, [WRONG_PROCESS] * len(statuses))
            self.assertIn(b"belongs to the parent process", LIB.bowline_last_error())

        def sender():
            node = Node("a", self.memif + ",role=server")
            node.send(texts[:1000])
            self.assertEqual(finish(start(lambda: misuse(node))), 0)
            node.send(texts[1000:])
            node.end()

        self.assertEqual([finish(process) for process in (self.receiver(texts), start(sender))], [0, 0])

    def test_long_messages_come_in_fragments_as_long_as_the_device_takes(self):
        text = os.urandom(20000)

        class FragmentNode(Node):
            def on_message(self, _context, message):
                is_first, remaining = ctypes.c_int(), ctypes.c_size_t()
                LIB.bowline_message_fragment(message, ctypes.byref(is_first), ctypes.byref(remaining))
                self.heard.append((message.contents.number, is_first.value, remaining.value,
                                   ctypes.string_at(message.contents.data, message.contents.length)))

        def receiver(mode):
            node = FragmentNode("b", self.memif + ",role=client", mtu="auto", mode=mode)
            self.assertEqual(LIB.bowline_peer_deliver_fragments(node.peer, 1), 0)
            while len(node.heard) < 4:
                node.poll()
            node.end()
            self.assertEqual(node.heard, [(1, 1, 0, b"short"), (2, 1, 11086, text[:8914]), (2, 0, 2168, text[8914:17832]),
                                          (2, 0, 0, text[17832:])])

        def sender():
            node = Node("a", self.memif + ",role=server", mtu="auto")
            node.send([b"short"])
            node.send([text])
            node.end()

        for mode in ("inline", "dedicated"):
            self.assertEqual([finish(process) for process in (start(lambda: receiver(mode)), start(sender))], [0, 0])

    def restart_beside_an_orphan(self, make_helper):
        """`make_helper(fd)` leaves a process behind that lives until EOF on `fd`."""
        receiver = self.receiver([b"first life", b"second life"])
        lifeline, our_end = os.pipe()
        self.addCleanup(os.close, our_end)

        def first_life():
            os.close(our_end)
            Node("a", self.memif + ",role=server").send([b"first life"])
            make_helper(lifeline)
            os.kill(os.getpid(), signal.SIGKILL)

        def second_life():
            node = Node("a", self.memif + ",role=server")
            node.send([b"second life"])
            node.end()

        self.assertEqual(finish(start(first_life)), -signal.SIGKILL)
        self.assertEqual([finish(start(second_life)), finish(receiver)], [0, 0])

    def test_a_forked_orphan_does_not_keep_the_device(self):
        def make_helper(fd):
            running = FORK.Event()
            start(lambda: (running.set(), os.read(fd, 1)))
            running.wait()

        self.restart_beside_an_orphan(make_helper)

    def test_a_spawned_orphan_does_not_keep_the_device(self):
        self.restart_beside_an_orphan(
            lambda fd: os.posix_spawnp("cat", ["cat"], os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, fd, 0)]))

    def test_telemetry_outlives_a_child_that_exits(self):
        def body():
            os.environ["RUNTIME_DIRECTORY"] = self.folder
            node = Node("a", "null", telemetry="on")
            self.assertEqual(finish(start(lambda: ctypes.CDLL(None).exit(0))), 0)
            with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as client:
                client.connect(f"{self.folder}/dpdk/a/dpdk_telemetry.v2")
                self.assertIn(b"version", client.recv(1024))
            node.end()

        self.assertEqual(finish(start(body)), 0)

    def test_closed_standard_descriptors_are_not_given_to_the_engine(self):
        def body():
            os.closerange(0, 3)
            node = Node("a", self.memif)
            self.assertEqual([os.readlink(f"/proc/self/fd/{fd}") for fd in range(3)], ["/dev/null"] * 3)
            node.end()

        self.assertEqual(finish(start(body)), 0)


if __name__ == "__main__":
    unittest.main()
