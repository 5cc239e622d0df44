"""Nothing urgent waits behind bulk work, and a position that was dropped repeats no message."""

import ctypes
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest

import bowline
from bowline import EventKind
from nodes import MODES, PATIENCE, Case, poll_until

# A disk on which a sync takes `sync_us`, and a machine that takes `step_us` for each 2 MiB of a loaded snapshot.
SLOW = """
#include <sys/syscall.h>
#include <unistd.h>
_Atomic int syncs, sync_us, step_us;
int fsync(int fd) { return ++syncs, sync_us ? usleep(sync_us) : 0; }
int fdatasync(int fd) { return fsync(fd); }
int madvise(void* at, size_t bytes, int advice) {
    if (step_us && bytes == 2 << 20) usleep(step_us);
    return syscall(SYS_madvise, at, bytes, advice);
}
"""


def slow(name):
    return ctypes.c_int.in_dll(ctypes.CDLL(None), name)


def kibibytes(field):
    return int(re.search(field + r":\s*(\d+)", pathlib.Path("/proc/self/status").read_text())[1])


class BulkWork(Case):
    def command(self, name, *words, **keys):
        options = (f"-o{key}={it}" for key, it in self.keys(name, log_level="error", **keys).items())
        process = subprocess.Popen([os.environ["BOWLINE"], *words, *options], stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def test_an_order_does_not_wait_for_the_syncs_or_closes_of_other_topics(self):
        with self.node("desk", journal=f"{self.folder}/journal") as engine:
            orders = engine.publish("orders", deliver="synced")
            quotes = [engine.publish(f"quotes.{n}", history_bytes=1 << 16) for n in range(100)]
            for act in lambda it: it.send(b"quote"), lambda it: it.close():
                for topic in orders, *quotes:
                    topic.wait_for_sync(topic.send(b"first"))
                idle, slow("sync_us").value = slow("syncs").value, 50_000
                for topic in quotes:
                    act(topic)
                poll_until(engine, lambda _: slow("syncs").value > idle + 6)
                before = slow("syncs").value
                orders.wait_for_sync(orders.send(b"buy"))
                waited_for, slow("sync_us").value = slow("syncs").value - before, 0
                self.assertLess(waited_for, 30)

    def test_a_large_snapshot_is_fetched_and_loaded_in_its_own_size_without_a_failover(self):
        state = bytearray(os.urandom(1021) * 40_000)
        for self.mode in MODES:
            keys, folder = {"replicas": "orders=r1,r2", "failover_after": "2s"}, pathlib.Path(self.folder, self.mode)
            self.command("r2", "node", journal=f"{folder}-r2", **keys)
            with self.node("r1", journal=f"{folder}-r1", **keys) as engine:
                position, _ = engine.load_snapshot("orders", PATIENCE)
                orders = engine.publish("orders", submit=True)
                orders.wait_for_commit(orders.send(b"buy", timeout=PATIENCE), timeout=PATIENCE)
                engine.save_snapshot(position._replace(next=2), state)
                poll_until(engine, lambda _: [*pathlib.Path(f"{folder}-r2").glob("*/snapshot.0*")])

                pathlib.Path("/proc/self/clear_refs").write_text("5")  # resets VmHWM
                before, slow("step_us").value = kibibytes("VmRSS"), 150_000
                is_same, slow("step_us").value = engine.load_snapshot("orders", PATIENCE).state == state, 0
                self.assertTrue(is_same)
                self.assertLess(kibibytes("VmHWM") - before, 1.6 * len(state) / 1024)
                orders.wait_for_commit(orders.send(b"sell", timeout=PATIENCE), timeout=PATIENCE)
                self.assertNotIn(EventKind.LEADERSHIP_LOST, [it.kind for it in engine.poll(0)])

    def test_orders_are_committed_while_a_large_snapshot_is_stored_from_the_programs_own_memory(self):
        state = os.urandom(1021) * 40_000
        for self.mode in MODES:
            keys, folder = {"replicas": "orders=r1,r2", "failover_after": "2s"}, pathlib.Path(self.folder, self.mode)
            self.command("r2", "node", journal=f"{folder}-r2", **keys)
            with self.node("r1", journal=f"{folder}-r1", **keys) as engine:
                position, _ = engine.load_snapshot("orders", PATIENCE)
                orders = engine.publish("orders", submit=True)
                orders.wait_for_commit(orders.send(b"buy", timeout=PATIENCE), timeout=PATIENCE)
                references, before, slow("sync_us").value = sys.getrefcount(state), kibibytes("VmRSS"), 50_000
                engine.save_snapshot(position._replace(next=2), state)
                self.assertLess(kibibytes("VmRSS") - before, len(state) / 1024 / 4)
                orders.wait_for_commit(orders.send(b"sell", timeout=PATIENCE), timeout=PATIENCE)
                is_held, slow("sync_us").value = sys.getrefcount(state) > references, 0
                self.assertTrue(is_held)
                poll_until(engine, lambda _: sys.getrefcount(state) == references)
                self.assertTrue(engine.load_snapshot("orders", PATIENCE).state == state)

                self.assertRaisesRegex(bowline.Error, "has not read message 8", engine.save_snapshot,
                                       position._replace(next=9), state)
                self.assertEqual(sys.getrefcount(state), references)

    def test_a_topic_whose_position_was_dropped_is_not_read_twice(self):
        file = pathlib.Path(self.folder, "positions")
        with self.node("feed", journal=f"{self.folder}/journal") as engine:
            topic = engine.publish("md")
            topic.wait_for_sync(topic.send(b"read before"))
            file.write_text(f"> dropped {time.time_ns()}\n")
            topic.wait_for_sync(topic.send(b"new"))
            sub = self.command("reader", "sub", "md", "--lines", "--count", "1", "--position-file", file)
            poll_until(engine, lambda _: sub.poll() is not None)
            self.assertEqual(sub.stdout.read(), "new\n")
            self.assertEqual(sub.returncode, 1, "message 1 is a gap")
            self.assertIn("> dropped", file.read_text())


if __name__ == "__main__":
    if hasattr(ctypes.CDLL(None), "step_us"):
        unittest.main()
    with tempfile.TemporaryDirectory() as scratch:
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", f"-o{scratch}/slow.so"], input=SLOW.encode(), check=True)
        os.environ.pop("MALLOC_PERTURB_", None)  # with meson's setting, malloc writes to all that it hands out
        sys.exit(subprocess.call([sys.executable, *sys.argv], env=os.environ | {"LD_PRELOAD": f"{scratch}/slow.so"}))
