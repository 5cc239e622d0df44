"""A group on a network: behind `bowline share`, or through a member's own device."""

import socket
import subprocess

from cluster import BOWLINE, NUMBERS, ip
from group import Group
from servers import wait_for

SMALL = {"hugepages": "off", "window": 64, "send_queue": 64}


class Network(Group):
    def setUp(self):
        super().setUp()
        self.inside, self.outside = f"in{next(NUMBERS)}", f"out{next(NUMBERS)}"
        self.lay_cable()
        self.addCleanup(ip, f"link delete {self.inside}")

    def lay_cable(self):
        ip(f"link add {self.inside} up type veth peer name {self.outside}", f"link set {self.outside} up")

    def share(self):
        return self.command("share", "--device", f"af_packet:{self.inside}", "--host", self.group, "--sleep-after", "20us")

    def test_ten_members_outlive_a_killed_share(self):
        members = [self.member(number, [100], **({"mode": "dedicated", "workers": 2, "idle_sleep": "1ms", "peers": {
            "n1": "10.0.0.1", "n100": "10.0.0.100"}} if number == 10 else {})) for number in range(1, 11)]
        remote = self.member(100, range(1, 11), device=f"af_packet:{self.outside}", **SMALL)
        handshakes = []
        for life in range(3):
            share = self.share()
            for member in members:
                self.flows(member, remote)
            handshakes.append(remote.ask()["counters"]["control_associations"])
            if life < 2:
                share.kill()
        for member in members:
            self.is_untouched(member, remote)
        self.assertEqual(handshakes[0], handshakes[2])
        self.ends(self.share(), 1, f"process {share.process.pid} already shares")
        self.ends(self.command("node", *self.as_node(100, 1), program=("env", "BOWLINE_ADDRESS_PROBE_MS=5000", share.process.args[0])),
                  1, "10.0.0.100")
        share.process.terminate()
        self.ends(share, 0, "joined: 10.0.0.10@7727", "refused=0")

    def test_ipv6_and_an_interface_that_is_made_again(self):
        self.share()
        member = self.member(1, [], address="10.0.0.1/24,fd00::1/64", peers={"n2": "fd00::2", "n3": "fd00::3"})
        remote = self.member(2, [], address="fd00::2/64", peers={"n1": "fd00::1"}, device=f"af_packet:{self.outside}", **SMALL)
        self.flows(member, self.member(3, [], address="fd00::3/64", peers={"n1": "fd00::1"}))
        self.flows(member, remote)
        ip(f"link delete {self.inside}")
        self.lay_cable()
        self.flows(member, remote)
        self.is_untouched(member, remote)
        ip(f"address add 10.0.0.200/24 dev {self.outside}")
        subprocess.run(["ping", "-c", "1", "-w", "20", "10.0.0.1"], check=True, capture_output=True)

    def test_a_member_with_a_device_uses_both_ways(self):
        both = self.member(1, [2, 3], device=f"af_packet:{self.inside}", host=str(self.group), **SMALL)
        local, remote = self.member(2, [1]), self.member(3, [1], device=f"af_packet:{self.outside}", **SMALL)
        self.flows(both, remote)
        ip(f"link set {self.inside} down")
        self.flows(both, local)
        ip(f"link set {self.inside} up")
        self.assertEqual([peer["on_host"] for peer in self.ctl(both, "peers")["peers"]], [True, False])
        self.is_untouched(both, local)
        self.is_untouched(both, remote)
        for member in (local, remote):
            member.kill()
        moved = self.member(2, [1], device=f"af_packet:{self.outside}", **SMALL)
        self.flows(both, moved)
        wait_for("no link", lambda: both.ask()["counters"]["host_links"] == 0)


class Sockets(Group):
    """`share` on udp, without a capability. The nodes outside the group are on udp, too."""

    def setUp(self):
        super().setUp()
        addresses = [*(f"10.0.0.{number}/32" for number in (1, 2, 100)), "fd00::1/128", "fd00::101/128"]
        ip("link set lo up", *(f"address add {address} dev lo" for address in addresses))
        self.addCleanup(ip, *(f"address delete {address} dev lo" for address in addresses))

    def share(self, *words):
        return self.command("share", "--device", "udp", "--host", self.group, "--sleep-after", "20us", *words,
                            program=("setpriv", "--bounding-set=-all,+dac_read_search", "--inh-caps=-all", BOWLINE))

    def test_members_of_both_families_outlive_a_killed_share(self):
        both = self.member(1, [], address="10.0.0.1/24,fd00::1/64", mode="dedicated", workers=2, idle_sleep="1ms",
                           peers={"n2": "10.0.0.2", "n100": "10.0.0.100", "n101": "fd00::101"})
        other, remote = self.member(2, [1, 100]), self.member(100, [1, 2], device="udp")
        remote6 = self.member(101, [], device="udp", address="fd00::101", peers={"n1": "fd00::1"})
        pairs = [(both, remote), (other, remote), (both, remote6), (both, other)]
        for life in range(2):
            share = self.share()
            for pair in pairs:
                self.flows(*pair)
            if life == 0:
                share.kill()
        for pair in pairs:
            self.is_untouched(*pair)
        share.process.terminate()
        self.ends(share, 0, "joined: 10.0.0.2@7727", "refused=0")

    def test_a_port_is_taken_once_it_is_free_and_given_back_when_its_member_leaves(self):
        def bound():
            trial = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
            try:
                trial.bind(("10.0.0.1", 7727))
                return trial
            except OSError:
                return trial.close()

        holder = bound()
        share, member, remote = self.share(), self.member(1, [100]), self.member(100, [1], device="udp")
        share.says("10.0.0.1@7727: cannot open UDP port 7727 on 10.0.0.1: it is in use")
        holder.close()
        self.flows(member, remote)
        member.kill()
        wait_for("the port to be free", bound)

    def test_what_does_not_apply_is_refused(self):
        self.ends(self.share("--vlan", "5"), 2, "--vlan")
