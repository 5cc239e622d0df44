"""A stream of numbered messages from node a to node b, whose views the scene installs."""

from typing import Any

from .nodes import Pair, answers, ask
from .processes import Processes, check


class Stream:
    def __init__(self, processes: Processes, nodes: Pair, *options: str) -> None:
        self.processes = processes
        self.sockets = {name: processes.folder / f"{name}.sock" for name in "ab"}
        self.sent: list[bytes] = []
        both = ["--lines", "--wait", "5min", "-o", "views=external", *options]
        self.a = processes.node("a", "cat", "--to", "b", *nodes[0], *both, "-o", f"control_socket={self.sockets['a']}")
        self.b = processes.node("b", "cat", "--from", "a", *nodes[1], *both,
                                "-o", f"control_socket={self.sockets['b']}")
        processes.wait("a and b to start", lambda: all(map(answers, self.sockets.values())))
        for node in "ab":
            self.install_view(node, "a", "b")
        # The two ends of `cat` begin with one message each.
        processes.wait("a and b to meet", lambda: all(self.sender(node)["acknowledged_message"] for node in "ab"))

    def ask(self, node: str, command: str, **arguments: object) -> Any:
        return ask(self.sockets[node], command, **arguments)

    def install_view(self, node: str, *members: str) -> int:
        """Returns the view's number."""
        self.ask(node, "install-view", members=members)
        view = self.ask(node, "view")["view"]
        check({node, *(member["name"] for member in view["members"])} == set(members), f"{node} has the view {view}")
        return int(view["id"])

    def sender(self, node: str = "a") -> Any:
        return self.ask(node, "connections")["connections"][0]["send"]

    def receiver(self) -> Any:
        return self.ask("b", "connections")["connections"][0]["receive"]

    def acknowledged(self) -> int:
        return int(self.sender()["acknowledged_message"]) - 1

    def send(self, count: int, size: int = 0) -> None:
        messages = [b"%*d\n" % (size, len(self.sent) + 1 + i) for i in range(count)]
        self.sent += messages
        self.a.write(b"".join(messages))

    def await_delivery(self) -> None:
        self.processes.wait(f"message {len(self.sent)} to be delivered and acknowledged",
                            lambda: self.acknowledged() == len(self.sent) <= self.b.lines())

    def end(self) -> int:
        """Checks that b has every message once and in order, and returns their number."""
        self.a.write(b"", last=True)
        self.processes.finish(self.a, self.b)
        check(self.b.output.read_bytes() == b"".join(self.sent), "b has not delivered each message once and in order")
        return len(self.sent)
