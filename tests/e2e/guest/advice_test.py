"""What the command offers and advises works."""

import json
import os
import pathlib
import re
import shutil
import subprocess

from cluster import BOWLINE, ip
from house import House
from servers import wait_for

ONLY_NET_RAW = ("setpriv", "--bounding-set=-all,+net_raw", "--inh-caps=-all")


class Advice(House):
    def test_af_packet_needs_cap_net_raw_alone_and_leaves_the_interface_as_it_is(self):
        ours, theirs = self.cable()
        ip(f"link set {ours} promisc on", f"link set {theirs} promisc on")
        words = ["doctor", *self.as_node(1, 2, f"af_packet:{ours}"), "-o", "hugepages=off", "--wait", "10ms"]
        self.ends(self.command(*words, program=(*ONLY_NET_RAW, BOWLINE)), 0, "net_af_packet opens")
        landlord = self.landlord(f"af_packet:{ours}", wrap=ONLY_NET_RAW)
        self.node(2, f"af_packet:{theirs}")
        self.meets(landlord.socket)
        self.assertIn("PROMISC", subprocess.check_output(["ip", "link", "show", theirs], text=True))

    def test_doctor_names_the_capabilities_that_a_device_needs(self):
        for device, needed in ((f"af_packet:{self.cable()[0]}", "cap_net_raw"), ("tap:tap9", "cap_net_admin")):
            with self.subTest(device):
                words = ["doctor", *self.as_node(1, 2, device), "-o", "hugepages=off", "--wait", "10ms"]
                wrap = ("setpriv", "--inh-caps=-all")
                status, said = self.command(*words, program=(*wrap, "--bounding-set=-all", BOWLINE)).finish()
                self.assertEqual((status, set(re.findall(r"setcap (\S+)\+ep (/[^\s']+)", said))),
                                 (1, {(needed, str(BOWLINE.resolve()))}), said)
                self.ends(self.command(*words, program=(*wrap, f"--bounding-set=-all,+{needed[4:]}", BOWLINE)), 0)

    def test_a_capability_that_is_withheld_is_to_be_allowed_first(self):
        wrap = ("setpriv", "--inh-caps=-all", "--bounding-set=-all")
        self.ends(self.node(1, f"af_packet:{self.cable()[0]}", program=(*wrap, BOWLINE)), 1, "service withholds it")

    def test_two_nodes_on_one_interface_are_told_to_join_a_host_group(self):
        device = f"af_packet:{self.cable()[0]}"
        words = [*self.as_node(1, 2, device), "-o", "hugepages=off"]
        self.node(2, device, host=self.group)
        self.ends(self.command("doctor", *words, "--wait", "10ms"), 0, 'set host = "default" on both')
        self.ends(self.command("ping", "n2", *words, "--wait", "10ms"), 1, 'set host = "default" on both')
        self.node(1, device, host=self.group, control_socket=self.folder / "n1.sock")
        self.meets(self.folder / "n1.sock")

    def test_the_kernels_ipv6_address_goes_by_the_command_of_doctor(self):
        ours = self.cable()[0]
        ip(f"address add fd00::1/64 dev {ours} nodad")
        words = ["doctor", "--name", "n1", "--address", "fd00::1/64", "--device", f"af_packet:{ours}"]
        _, said = self.command(*words, "-o", "hugepages=off", "--wait", "10ms").finish()
        ip(re.search("-> ip (address [^,]*)", said)[1])
        self.assertNotIn("fd00::1", subprocess.check_output(["ip", "address", "show", ours], text=True))

    def test_devices_warns_before_the_only_interface_is_unbound(self):
        def note(cards):
            root = self.folder / f"sys{cards}"
            for number in range(cards):
                card = root / "bus/pci/devices" / f"0000:00:0{number}.0"
                interface = card / f"virtio{number}" / "net" / f"eth{number}"
                interface.mkdir(parents=True)
                (card / "class").write_text("0x020000\n")
                (interface / "operstate").write_text("up\n")
                (interface / "device").symlink_to("../..")
                (root / "class/net").mkdir(parents=True, exist_ok=True)
                (root / "class/net" / interface.name).symlink_to(interface)
            listed = subprocess.check_output(["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /sys && exec "$@"',
                                              root, BOWLINE, "devices", "--json"])
            return next(device["note"] for device in json.loads(listed) if device["device"] == "pci:0000:00:00.0")

        self.assertRegex(note(1), "^WARNING: eth0 is this machine's only network interface.*af_packet:eth0")
        self.assertRegex(note(2), "^hugepage-setup.*ip link set dev eth0 down && dpdk-devbind.py.*takes eth0")
        ip("link add eth0 up type veth peer name other0", "link set other0 up", "route add default dev eth0")
        self.addCleanup(ip, "link delete eth0")
        self.assertRegex(note(3), "^WARNING: eth0 carries this machine's default route")

    def test_root_finds_the_nodes_of_users(self):
        session = pathlib.Path("/run/user/24104")
        session.mkdir(parents=True)
        os.chown(session, 24104, 24104)
        self.addCleanup(shutil.rmtree, "/tmp/bowline-24105", ignore_errors=True)
        self.node(1, "null", program=self.as_user(24104, f"XDG_RUNTIME_DIR={session}"), control_socket="auto")
        self.node(2, "null", program=self.as_user(24105), control_socket="auto")
        for name in ("n1", "n2"):
            wait_for(name, lambda: subprocess.run([BOWLINE, "ctl", "--name", name, "view"], capture_output=True).stdout)
        self.ends(self.command("ctl", "--name", "n1", "view", program=self.as_user(24104)), 0)
        self.ends(self.command("ctl", "--name", "n1", "view", program=self.as_user(24105)), 1, "needs root")

    def test_a_node_that_is_in_the_way_can_be_stopped_as_advised(self):
        first = self.node(1, "null", control_socket=self.folder / "ctl")
        self.assertIn("has started", first.process.stdout.readline())
        _, said = self.node(1, "null", control_socket=self.folder / "ctl").finish()
        self.ends(self.command(*re.search("`bowline (.*?)`", said)[1].split()), 0)
        self.ends(first, 0)

    def test_rejected_arguments_are_listed_in_order(self):
        self.ends(self.command("ctl", "peers", "one", "two", "three"), 2, "one two three")
        self.ends(self.command("devices", "one", "--two", "three"), 2, "one --two three")

    def test_share_takes_the_memory_settings_that_errors_advise(self):
        share = ["share", "--device", "null", "--host", self.group, "--sleep-after", "1ms"]
        for words in (["--hugepages", "off"], ["-o", "hugepages=off", "-o", "memory=128MiB"]):
            sharer = self.command(*share, *words)
            self.assertIn("started", sharer.process.stdout.readline())
            sharer.process.terminate()
            self.assertNotIn("hugepages", sharer.finish()[1])
        self.ends(self.command(*share, "--hugepages", "on", "-o", "memory=65536MiB"), 1, "MB of hugepages are needed")
        self.ends(self.command(*share, "--hugepages", "perhaps"), 2, "perhaps")
        self.ends(self.command(*share, "-o", "window=1"), 2, "expected hugepages=")

    def test_a_memif_option_that_the_driver_lacks_is_refused_by_name(self):
        dpdk = subprocess.check_output(["pkg-config", "--modversion", "libdpdk"], text=True)
        for option in ("owner-uid", "owner-gid"):
            socket = self.folder / f"{option}.sock"
            node = self.node(1, f"memif:{self.folder}/m-{option},{option}=0", control_socket=socket)
            if dpdk < "23.03":
                self.ends(node, 2, f"'{option}' only from DPDK 23.03")
            else:
                wait_for("the node to run", lambda: self.counter(socket, "turns"))
                node.kill()
