"""The faults. Each takes its victim and its own dice, and returns at once; what is to follow goes on the agenda, so
faults overlap."""

import dataclasses
import random
import signal
from collections.abc import Callable

import network
from cluster import Node


@dataclasses.dataclass
class Blow:
    kind: str
    node: Node
    others: list[Node]
    allowed: list[str]  # the kinds of this run
    dice: random.Random
    later: Callable[[float, Callable[[], None]], None]  # seconds, action

    def note(self, *details: object) -> None:
        self.node.log.note("fault", self.kind, self.node.name, self.node.life, *details)

    def length(self) -> float:
        """Seconds: some within every timeout of the nodes, some beyond."""
        return self.dice.choice([0.1, 0.4, 1.2]) * self.dice.uniform(0.7, 1.3)


def spell(blow: Blow) -> None:
    """For a while the node's handlers are slow or throw, it does not poll, or it withdraws messages."""
    milliseconds = int(blow.length() * 1000)
    blow.note(milliseconds)
    blow.node.tell(blow.kind, milliseconds)


def end(blow: Blow) -> None:
    """Mostly with a backlog, which is where an end can lose something."""
    node, life = blow.node, blow.node.life
    linger = blow.dice.choice([0, 20, 500])
    node.ending = True
    if blow.dice.random() < 0.75:
        node.tell("throw" if blow.dice.random() < 0.3 and "throw" in blow.allowed else "slow", 700)

    def strike() -> None:
        if node.life == life and node.process:
            blow.note()
            if blow.kind == "kill":
                node.kill()
            else:
                node.end(blow.kind, linger)

    if blow.kind == "kill" and blow.dice.random() < 0.25 and "stop" in blow.allowed:
        blow.later(0.28, lambda: node.tell("stop", linger))  # the kill then meets a stop that is under way
    blow.later(0.3, strike)


def pause(blow: Blow) -> None:
    assert blow.node.process
    process = blow.node.process
    blow.note()
    process.send_signal(signal.SIGSTOP)
    blow.later(blow.length(), lambda: process.send_signal(signal.SIGCONT))


def disturb(blow: Blow) -> None:
    """Peer::close, rotate or forget."""
    peer = blow.dice.randrange(len(blow.node.peers))
    blow.note(blow.node.peers[peer])
    blow.node.tell(blow.kind, peer)


def regroup(blow: Blow) -> None:
    for node in [blow.node, *blow.others]:
        if node.is_serving() and node.settings["mode"] == "dedicated":
            dataclasses.replace(blow, node=node).note()
            node.tell("slow", 300)
            node.tell("regroup")


def remove_peer(blow: Blow) -> None:
    node, life, peer = blow.node, blow.node.life, blow.dice.choice(blow.node.peers)
    if node.settings.get("workers", 1) != 1:
        return  # a configuration with more workers than peers is refused
    blow.note(peer)
    node.removed.append(peer)
    node.reload()

    def restore() -> None:
        if node.life == life:
            node.removed.remove(peer)
            node.reload()

    blow.later(blow.length(), restore)


def new_key(blow: Blow) -> None:
    """As docs/operate/SECURITY.md says: first the node itself, then its peers."""
    assert blow.node.keys
    blow.note()
    blow.node.keys.renew(blow.node.name)
    blow.node.reload()
    for other in blow.others:
        blow.later(blow.length(), other.reload)


def impair(blow: Blow, rule: str) -> None:
    assert blow.node.setup.network
    net = blow.node.setup.network
    net.impair(rule)
    blow.later(blow.length(), lambda: net.mend(rule))


def partition(blow: Blow) -> None:
    """From one peer or from all, in one direction or in both."""
    name, peers = blow.node.name, blow.dice.choice([blow.node.peers, blow.node.peers[:1], blow.node.peers[1:]])
    out, back = [(name, peer) for peer in peers], [(peer, name) for peer in peers]
    ways = blow.dice.choice([out, back, out + back])
    blow.note(",".join(f"{source}>{target}" for source, target in ways))
    impair(blow, "\n".join(network.cut(*way) for way in ways))


def loss(blow: Blow) -> None:
    percent = blow.dice.choice([5, 30])
    blow.note(f"{percent}%")
    impair(blow, network.lose(blow.node.name, percent))


FAULTS: dict[str, Callable[[Blow], None]] = {
    "kill": end, "stop": end, "stop_in_handler": end, "return": end,
    "pause": pause, "nap": spell, "slow": spell, "throw": spell, "withdraw": spell,
    "close": disturb, "rotate": disturb, "forget": disturb, "regroup": regroup,
    "remove_peer": remove_peer, "new_key": new_key, "partition": partition, "loss": loss,
}
