"""A link between two nodes on `udp` that can withhold chosen packets. It needs no privileges."""

import contextlib
import socket
import threading
from typing import Callable, NamedTuple

from .nodes import PATIENT, Pair
from .processes import LeftOut

DATA, ACK, CLOSE, PROBE, HEARTBEAT = 4, 5, 7, 8, 9  # docs/PROTOCOL.md, section 2
RELAY, A, B = "127.0.0.1", "127.0.0.2", "127.0.0.3"


class Packet(NamedTuple):
    sender: str
    data: bytes

    def is_from(self, sender: str, *types: int) -> bool:
        return self.sender == sender and self.data[1] in types

    def seqno(self) -> int:
        return int.from_bytes(self.data[12:16], "little")

    def cum_ack(self) -> int:
        return int.from_bytes(self.data[20:24], "little")


class Relay:
    def __init__(self) -> None:
        self.rule: Callable[[Packet], bool] = lambda packet: False
        self.withheld: list[Packet] = []
        self.is_open = True
        self.thread = threading.Thread(target=self.forward)
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.settimeout(0.05)
        try:
            self.socket.bind((RELAY, 0))
        except OSError as error:
            raise LeftOut(f"the loopback interface cannot be used ({error.strerror})") from error
        self.port = self.socket.getsockname()[1]

    def __enter__(self) -> "Relay":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_open = False
        self.thread.join()
        self.socket.close()

    def nodes(self) -> Pair:
        """The nodes use the relay's port at other addresses, so no other run can choose it."""
        both = ["--device", "udp", "-o", f"port={self.port}", *PATIENT]
        return (["--name", "a", "--address", A, "--peer", f"b={RELAY}", *both],
                ["--name", "b", "--address", B, "--peer", f"a={RELAY}", *both])

    def withhold(self, rule: Callable[[Packet], bool]) -> None:
        self.rule = rule

    def pass_all(self) -> None:
        self.withhold(lambda packet: False)

    def deliver(self, packet: Packet) -> None:
        self.socket.sendto(packet.data, (B if packet.sender == A else A, self.port))

    def forward(self) -> None:
        while self.is_open:
            with contextlib.suppress(socket.timeout):
                data, (sender, _) = self.socket.recvfrom(65536)
                packet = Packet(sender, data.lstrip(b"\0"))  # without its padding
                if self.rule(packet):
                    self.withheld.append(packet)
                else:
                    self.deliver(packet)
