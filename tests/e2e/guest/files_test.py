"""What a running node keeps in the file system, when others remove or replace it."""

import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import uuid

from house import House
from servers import wait_for

# user::rwx, user:24103:rwx, group::rwx, mask::rwx, other::---
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 7, -1, 2, 7, 24103, 4, 7, -1, 16, 7, -1, 32, 0, -1)


def rights(*paths):
    return [(oct(status.st_mode), status.st_uid, status.st_gid) if (status := path.exists() and path.stat()) else None
            for path in paths]


def make(folder, mode, user, group):
    folder.mkdir()
    os.chown(folder, user, group)
    folder.chmod(mode)


class Files(House):
    def remove(self, folder):
        """At one stroke."""
        folder.rename(self.folder / uuid.uuid4().hex)

    def test_a_shared_folder_and_its_parent_come_back_as_they_were(self):
        parent, desk = self.folder / "desks", self.folder / "desks" / "desk"
        make(parent, 0o751, 24101, 0)
        make(desk, 0o2770, 24101, 24102)
        os.setxattr(desk, "system.posix_acl_access", ACL)
        before = rights(parent, desk)
        landlord = self.landlord(f"host:{desk}")
        self.remove(parent)
        landlord.says(f"'{desk}' had been removed, and is back with mode 2770, user 24101, group 24102")
        landlord.says("the socket 10.0.0.1@7727 had been removed")
        self.assertEqual(rights(parent, desk), before)
        self.assertEqual(os.getxattr(desk, "system.posix_acl_access"), ACL)
        self.node(2, f"host:{desk}", program=self.as_user(24102))
        self.meets(landlord.socket)

    def test_a_member_keeps_the_group_or_leaves_the_folder_to_others(self):
        for groups, words in (("--groups=24102", "is back with mode 770, user 24101, group 24102"),
                              ("--clear-groups", "make it with mode 770, user 24101, group 24102")):
            desk = self.folder / groups
            make(desk, 0o770, 0 if groups == "--groups=24102" else 24101, 24102)
            node = self.node(1, f"host:{desk}", program=self.as_user(24101, groups=groups))
            self.assertIn("has started", node.process.stdout.readline())
            self.remove(desk)
            node.says(words)
            self.assertEqual(desk.exists(), groups == "--groups=24102")

    def test_another_user_cannot_take_over_a_private_group(self):
        name = uuid.uuid4().hex
        folder = pathlib.Path(f"/tmp/bowline-host-0-{name}")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        landlord = self.landlord(f"host:{name}")
        landlord.process.send_signal(signal.SIGSTOP)
        os.waitpid(landlord.process.pid, os.WUNTRACED)
        shutil.rmtree(folder)
        make(folder, 0o777, 24101, 24101)
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as stranger:
            stranger.bind(f"{folder}/10.0.0.2@7727")
            stranger.listen()
            stranger.setblocking(False)
            landlord.process.send_signal(signal.SIGCONT)
            landlord.says("belongs to another user")
            landlord.do("stop")
            self.assertRaises(BlockingIOError, stranger.accept)

    def test_another_user_is_refused_in_a_private_folder_that_has_been_opened(self):
        name = uuid.uuid4().hex
        folder = pathlib.Path(f"/tmp/bowline-host-0-{name}")
        self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        landlord = self.landlord(f"host:{name}")
        folder.chmod(0o777)
        self.node(2, f"host:{folder}", program=self.as_user(24101))
        landlord.says("another user's process calls, and is refused")
        landlord.says("cannot call 10.0.0.2@7727")
        self.assertEqual(self.counter(landlord.socket, "host_links"), 0)

    def test_relative_paths_stay_what_they_were_at_the_start(self):
        home = self.folder / ("long" * 25)  # too long for a socket's address
        (home / "run").mkdir(parents=True)
        landlord = self.landlord("host:./group", wrap=("env", f"--chdir={home}"), control_socket="run/ctl")
        self.assertEqual(landlord.do(f"chdir {self.folder}"), "done")
        files = home / "run", home / "run" / "ctl", home / "group", home / "group" / "10.0.0.1@7727"
        before = rights(*files)
        self.remove(home)
        landlord.says(f"the control socket '{home}/run/ctl' had been removed, and is back")
        wait_for("the files", lambda: rights(*files) == before)
        (self.folder / "short").symlink_to(home)
        self.assertTrue(self.answer(self.folder / "short" / "run" / "ctl", "view"))
        landlord.do("stop")
        self.assertEqual(list(home.glob("*/*")), [])

    def test_the_telemetry_socket_comes_back(self):
        landlord = self.landlord(name="watched", telemetry="on")
        for removals in (1, 2):
            pathlib.Path("/run/dpdk/watched").rename(f"/run/removed{removals}")
            wait_for("the line", lambda: landlord.log().count("dpdk_telemetry.v2' had been removed") == removals)
            with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as client:
                client.settimeout(30)
                client.connect("/run/dpdk/watched/dpdk_telemetry.v2")
                self.assertIn(b"pid", client.recv(1000))
        self.ends(landlord, 0)
        self.assertEqual(os.listdir("/run/dpdk/watched"), [])

    def test_a_memif_comes_back_with_its_rights_after_a_change_of_directory(self):
        landlord = self.landlord("memif:m,role=server", wrap=("env", f"--chdir={self.folder}"))
        landlord.do("chdir /")
        files = self.folder / "m", self.folder / "m.lock"
        for file in files:
            os.chown(file, 24101, 24101)
        before = rights(*files)
        peer = self.node(2, f"memif:{files[0]},role=client", program=self.as_user(24101))
        self.meets(landlord.socket)
        peer.kill()
        wait_for("the end of the link", lambda: not self.counter(landlord.socket, "device_link_up"))
        subprocess.run(["rm", *files], check=True)
        landlord.says("socket or lock file is gone")
        wait_for("the files", lambda: rights(*files) == before)
