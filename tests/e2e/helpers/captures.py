"""Writes the captures that replay.sh sends, and their expected messages, to a directory.

feed.pcap      400 datagrams with VLANs and IPv6, a fragment, TCP, an hour of silence, time going backwards
feed.expected  their payloads, one per line, in hexadecimal
cut.pcap       the same, cut off in the middle of its last packet
snaplen.pcap   the same, with only 200 bytes captured per packet
clocks.pcap    8 datagrams, stamped in turn by two clocks 0.9 s apart
two.pcapng     one datagram on each of two interfaces
unlike.pcapng  the same, but one is captured with a snapshot length
"""

import pathlib
import random
import struct
import sys


def udp(payload):
    return struct.pack(">HHHH", 1, 2, 8 + len(payload), 0) + payload


def ipv4(body, protocol=17, flags=0):
    return struct.pack(">BBHHHBBH4s4s", 0x45, 0, 20 + len(body), 0, flags, 64, protocol, 0, bytes(4), bytes(4)) + body


def ipv6(body):
    return struct.pack(">IHBB16s16s", 6 << 28, len(body), 17, 64, bytes(16), bytes(16)) + body


def ethernet(kind, body, tags=b""):
    return bytes(12) + tags + struct.pack(">H", kind) + body


def feed():
    """Returns the timestamped packets and their payloads."""
    rng = random.Random(7)
    packets, payloads, now = [], [], 1_700_000_000.0
    for i in range(400):
        payload = rng.randbytes(rng.choice([1, 26, 58, 512, 1472]))
        tags = b"" if i % 3 else struct.pack(">HH", 0x8100, 42)
        packet = ethernet(0x86DD, ipv6(udp(payload)), tags) if i % 5 == 4 else ethernet(0x0800, ipv4(udp(payload)), tags)
        packets.append((now, packet))
        payloads.append(payload)
        now += 3600 if i == 200 else -5 if i == 300 else 0.001
    packets.insert(100, (packets[99][0], ethernet(0x0800, ipv4(bytes(20), protocol=6))))
    packets.insert(200, (packets[199][0], ethernet(0x0800, ipv4(udp(b"half"), flags=0x2000))))
    return packets, payloads


def pcap(packets, snaplen=65535):
    out = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, snaplen, 1)
    for at, packet in packets:
        kept = packet[:snaplen]
        out += struct.pack("<IIII", int(at), int(at % 1 * 1e6), len(kept), len(packet)) + kept
    return out


def block(kind, body):
    body += bytes(-len(body) % 4)
    length = len(body) + 12
    return struct.pack("<II", kind, length) + body + struct.pack("<I", length)


def pcapng(packets, snaplens):
    """Spreads the packets round-robin over the interfaces."""
    out = block(0x0A0D0D0A, struct.pack("<IHHq", 0x1A2B3C4D, 1, 0, -1))
    for snaplen in snaplens:
        out += block(1, struct.pack("<HHI", 1, 0, snaplen))
    for i, packet in enumerate(packets):
        out += block(6, struct.pack("<IIIII", i % len(snaplens), 0, i, len(packet), len(packet)) + packet)
    return out


def main(folder):
    packets, payloads = feed()
    whole = pcap(packets)
    two = [ethernet(0x0800, ipv4(udp(text))) for text in (b"one", b"two")]
    (folder / "feed.pcap").write_bytes(whole)
    (folder / "feed.expected").write_text("".join(payload.hex() + "\n" for payload in payloads))
    (folder / "cut.pcap").write_bytes(whole[:-1])
    (folder / "snaplen.pcap").write_bytes(pcap(packets, 200))
    (folder / "clocks.pcap").write_bytes(pcap([(1000 - i % 2 * 0.9, two[i % 2]) for i in range(8)]))
    (folder / "two.pcapng").write_bytes(pcapng(two, [0, 0]))
    (folder / "unlike.pcapng").write_bytes(pcapng(two, [0, 200]))


main(pathlib.Path(sys.argv[1]))
