"""The situations of tests/scenarios/jgrp_*.scn, between real nodes."""

from .. import output
from ..machine import Machine
from ..processes import Processes, check
from ..relay import A, ACK, B, CLOSE, DATA, HEARTBEAT, PROBE, Packet, Relay
from ..stream import Stream

TITLE = "The three JGroups bugs that Bowline grew from, on a UDP link that drops and delays packets"
# One such message fills a packet. Three pass through a pipe at once, and so leave before a timeout can hold them back.
PACKET = 1300


def send_without_the_first(stream: Stream, relay: Relay, count: int) -> None:
    """Checks that b holds the others, and that nothing is delivered or acknowledged across the hole."""
    before, missing = len(stream.sent), stream.sender()["snd_nxt"] % 2**32
    relay.withhold(lambda packet: packet.is_from(A, DATA) and packet.seqno() == missing)
    stream.send(count, PACKET)
    stream.processes.wait("b to hold the later messages", lambda: stream.receiver()["out_of_order"] == count - 1)
    check(stream.acknowledged() == stream.b.lines() == before, f"the stream has passed over message {before + 1}")


def exclude_and_readmit(stream: Stream) -> None:
    old = stream.sender()["conn_id"]
    stream.install_view("b", "b")
    stream.processes.wait("b to close its window", lambda: stream.receiver()["state"] == "tombstone")
    stream.install_view("b", "a", "b")
    stream.processes.wait("a's next connection", lambda: stream.sender()["conn_id"] > old)


def first_message_is_lost(stream: Stream, relay: Relay) -> None:
    output.row("JGRP-126", "The first message of a connection is lost, and messages 2 and 3 arrive.")
    output.row("  JGroups", "discarded such messages but acknowledged them, so the stream stalled.")
    stream.ask("a", "close", peer="b")
    stream.processes.wait("a to close its connection", lambda: stream.sender()["state"] == "closed")
    send_without_the_first(stream, relay, 3)
    relay.pass_all()
    output.result(f"held 2 and 3 until 1 was sent again, and delivered 1 to {stream.end()} in order.", "  Bowline")


def one_side_starts_again(stream: Stream, relay: Relay) -> None:
    output.row("JGRP-348", "Only the receiver excludes its peer. After the merge, message 26 overtakes 25.")
    output.row("  JGroups", "guessed where the stream began, and dropped the late message.")
    stream.send(24)
    stream.await_delivery()
    exclude_and_readmit(stream)
    send_without_the_first(stream, relay, 2)
    relay.pass_all()
    output.result(f"held 26 until 25 had come, and delivered 1 to {stream.end()} in order.", "  Bowline")


def old_ack_comes_late(stream: Stream, relay: Relay) -> None:
    output.row("JGRP-1873", "The ack of messages 10 to 20 arrives after the receiver has closed and reopened.")
    output.row("  JGroups", "took the old ack, and discarded messages that the new window still lacked.")
    wait = stream.processes.wait
    stream.send(9)
    stream.await_delivery()
    relay.withhold(lambda packet: packet.is_from(B, ACK, PROBE, HEARTBEAT))
    stream.send(11)
    wait("message 20", lambda: stream.b.lines() == 20)
    old = stream.sender()

    def acks() -> list[Packet]:
        return [held for held in relay.withheld if held.is_from(B, ACK) and held.cum_ack() == old["snd_nxt"] % 2**32]
    wait("the ack of message 20", acks)
    relay.withhold(lambda packet: packet.is_from(B, ACK, PROBE, HEARTBEAT, CLOSE) or packet.is_from(A, DATA))
    exclude_and_readmit(stream)
    stale = stream.sender()["stale_acks"]
    relay.deliver(acks()[0])
    wait("a to count the ack as stale", lambda: stream.sender()["stale_acks"] > stale)
    check(stream.acknowledged() == 9, "a has taken the old ack")
    relay.pass_all()
    output.result(f"ignored it for its conn-id, kept 10 to 20, and delivered 1 to {stream.end()} once.", "  Bowline")


def play(processes: Processes, machine: Machine) -> None:
    for situation in (first_message_is_lost, one_side_starts_again, old_ack_comes_late):
        with Relay() as relay:
            situation(Stream(processes, relay.nodes(), "-o", "congestion=fixed", "-o", "rto_min=200ms"), relay)
