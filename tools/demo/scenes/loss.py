"""A file crosses a bridge that drops packets, in a network namespace that ends with the scene."""

import random
import re
import shutil
import socket

from .. import output
from ..machine import Machine
from ..nodes import on_devices
from ..processes import BOWLINE, LeftOut, Processes, check

PERCENT = 5
MIB = 8
TITLE = f"A file crosses a network that drops {PERCENT}% of the packets each way"
# It prints a line when the network is ready, and the count of dropped packets when its input ends.
NETWORK = f"""
mount -t sysfs sysfs /sys
ip link add name bridge0 up type bridge
for side in a b; do
    ip link add port_$side up master bridge0 type veth peer name eth_$side
    ip link set eth_$side up
done
nft -f - <<END
table bridge bowline {{
    chain forward {{
        type filter hook forward priority 0; policy accept;
        meta l4proto udp numgen random mod 100 < {PERCENT} counter drop
    }}
}}
END
echo ready
cat
nft list table bridge bowline
"""


def play(processes: Processes, machine: Machine) -> None:
    if reason := machine.why_no_dpdk(processes):
        raise LeftOut(reason)
    try:
        socket.socket(socket.AF_PACKET, socket.SOCK_RAW).close()
    except OSError as error:
        raise LeftOut("it needs the rights of root, as in `sudo ./run demo loss`") from error
    if not shutil.which("unshare") or not shutil.which("nsenter"):
        raise LeftOut("it needs unshare and nsenter, from util-linux")
    network = processes.start("network", "unshare", "--net", "--mount", "sh", "-ec", NETWORK).may_end(range(128))
    processes.wait("the network", lambda: network.has_ended() or network.lines())
    if network.has_ended():
        raise LeftOut(f"it cannot make a network of its own here ({''.join(network.error_lines()[:1])})")
    inside = ["nsenter", "--net", "--mount", "--target", network.child.pid]
    output.row("Path", "a -> shared memory -> bowline share -> DPDK af_packet -> Linux bridge -> b")
    of_a, of_b = on_devices(f"host:{processes.group}", "af_packet:eth_b")
    processes.start("share", *inside, BOWLINE, "share", "--device", "af_packet:eth_a", "--host", processes.group,
                    "--sleep-after", "50us", "--hugepages", "off")
    b = processes.node("b", "cat", "--from", "a", "--wait", "5min", *of_b, prefix=inside).may_end()
    a = processes.node("a", "cat", "--to", "b", "--wait", "5min", "--json", *of_a)
    sent = random.randbytes(MIB << 20)
    a.write(sent, last=True)
    # a ends when b has confirmed that all is written. b itself may stay, if a's last packets are dropped.
    processes.finish(a)
    network.write(b"", last=True)
    processes.finish(network)
    dropped = sum(map(int, re.findall(r"counter packets (\d+)", network.output.read_text())))
    check(dropped, "the bridge has dropped nothing")
    check(b.output.read_bytes() == sent, "b has received another file than a has sent")
    output.row("Loss", f"The bridge dropped {dropped:,} packets, and a retransmitted {a.summary()['retransmits']:,}.")
    output.result(f"All {MIB} MiB have arrived unchanged.")
