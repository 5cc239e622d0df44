"""Python's side of ../behaviours.txt."""

import collections
import pathlib
import sys
import threading
from collections.abc import Callable

import bowline
from bowline import Engine, EventKind


class Node:
    """An engine, and all that its polls have returned."""

    def __init__(self, name: str) -> None:
        self.engine = Engine(f"{name}.toml")
        self.items: list[bowline.Item] = []

    @property
    def messages(self) -> list[bowline.Message]:
        return [item for item in self.items if isinstance(item, bowline.Message)]

    def events(self, kind: EventKind) -> list[bowline.Event]:
        return [item for item in self.items if isinstance(item, bowline.Event) and item.kind is kind]

    def poll(self) -> None:
        self.items += self.engine.poll(0.001)


def until(condition: Callable[[], object], *nodes: Node) -> None:
    while not condition():
        for node in nodes:
            node.poll()


def connected() -> tuple[Node, Node, bowline.Peer]:
    a, b = Node("a"), Node("b")
    until(lambda: a.events(EventKind.PEER_UP) and b.events(EventKind.PEER_UP), a, b)
    return a, b, a.engine.peer("b")


def with_backlog(count: int) -> tuple[Node, Node, bowline.Peer]:
    a, b, peer = connected()
    peer.send_all(b"%d" % number for number in range(1, count + 1))
    while not b.messages:
        a.poll()
        b.items += b.engine.poll(0.001, limit=1)
    while peer.status().acknowledged < count:
        a.poll()
        b.engine.wait(0)
    return a, b, peer


def status_of(call: Callable[[], object]) -> str:
    names = {bowline.TooLarge: "too large", bowline.BackPressured: "back-pressured", bowline.Closed: "closed"}
    try:
        call()
    except bowline.Error as error:
        return names[type(error)]
    return "ok"


def text(value: object) -> str:
    if isinstance(value, bytes):
        return value.decode()
    return str(value).lower() if value is None or isinstance(value, bool) else str(value)


def say(*values: object) -> None:
    print(*map(text, values))


def messages() -> None:
    a, b, peer = connected()
    for data in b"hello", b"", b"x" * 100_000:
        peer.send(data)
    until(lambda: peer.status().handled == peer.status().sent, a, b)
    for it in b.messages:
        say(it.peer.name, it.number, len(it.data), it.data.count(b"x"))
    say("handled", peer.status().handled)


def claims() -> None:
    a, b, peer = connected()
    for data in b"one", b"two", b"three":
        try:
            with peer.claim(len(data)) as view:
                view[:] = data
                if data == b"two":
                    raise InterruptedError  # an exception abandons the claim
        except InterruptedError:
            pass
    until(lambda: len(b.messages) == 2, a, b)
    for it in b.messages:
        say(it.number, it.data)


def rejections() -> None:
    a, b, peer = connected()
    say(status_of(lambda: peer.send(bytes(262_145))))
    accepted = 0
    while (status := status_of(lambda: peer.send(bytes(1000)))) == "ok":
        accepted += 1
    say(status)
    until(lambda: peer.status().handled == accepted, a, b)
    say("the next number follows:", peer.send(b"") == len(b.messages) + 1)


def errors() -> None:
    try:
        Engine(windw=1)
    except bowline.ConfigurationError as error:
        say(error)


def handler_throws() -> None:
    a, b, peer = with_backlog(10)
    try:
        for item in b.engine:
            b.items.append(item)
            if isinstance(item, bowline.Message) and item.number == 3:
                raise InterruptedError(item.number)
    except InterruptedError as error:
        say("caught at", error)
    until(lambda: peer.status().handled == 10, a, b)
    say(*(it.data for it in b.messages))
    say(f"handled {peer.status().handled}, reports {len(a.events(EventKind.UNDELIVERED))}")


def stop_with_backlog() -> None:
    a, b, peer = with_backlog(100)
    b.items += b.engine.stop()
    say(len(b.messages), "messages,", b.messages[0].data, "to", b.messages[-1].data)
    until(lambda: a.events(EventKind.PEER_DOWN), a)
    say(a.events(EventKind.PEER_DOWN)[0].down.name.lower())
    say(f"handled {peer.status().handled}, reports {len(a.events(EventKind.UNDELIVERED))}")


def reports() -> None:
    a, b, peer = with_backlog(10)
    with b.engine:
        for item in b.engine:
            if isinstance(item, bowline.Message) and item.number == 3:
                break
    until(lambda: peer.status().handled == 10, a)
    for name, uncertain in ("undelivered", False), ("uncertain", True):
        say(name, *(number for it in a.events(EventKind.UNDELIVERED) if it.uncertain == uncertain
                    for number in range(it.first, it.last + 1)))


def use_after_close() -> None:
    engine = Engine("a.toml")
    peer, publisher = engine.peer("b"), engine.publish("md")
    sender = peer.open_sender()
    engine.stop()
    say("peer:", status_of(lambda: peer.send(b"x")))
    say("publisher:", status_of(lambda: publisher.send(b"x")))
    say("sender:", status_of(lambda: sender.send(b"x")))
    say("poll:", status_of(engine.poll))
    engine.stop()


def sender_on_another_thread() -> None:
    a, b, peer = connected()
    sender = peer.open_sender(4096)
    thread = threading.Thread(target=lambda: [sender.send(b"%d" % number, None) for number in range(1, 1001)])
    thread.start()
    until(lambda: len(b.messages) == 1000, a, b)
    thread.join()
    say(sum(int(it.data) == number for number, it in enumerate(b.messages, 1)), "in order")
    until(lambda: sender.handled() == 1000, a, b)
    say("handled", sender.handled())


def topics() -> None:
    a, b = Node("a"), Node("b")
    b.engine.subscribe("md.*", start="first")
    publisher = a.engine.publish("md.x", hold_for_all=True)
    until(lambda: a.events(EventKind.SUBSCRIBER_JOINED), a, b)
    publisher.send(b"one")
    with publisher.claim(3) as view:
        view[:] = b"two"
    publisher.close()
    until(lambda: b.events(EventKind.TOPIC_ENDED), a, b)
    for it in b.items:
        if isinstance(it, bowline.TopicMessage):
            say(it.peer.name, it.topic, it.number, it.data, it.epoch == publisher.epoch)
        elif isinstance(it, bowline.TopicEvent):
            say(it.kind.name.lower(), it.topic, it.first if it.kind is EventKind.TOPIC_STARTED else it.last)


def keys() -> None:
    a, b = Node("a"), Node("b")
    subscription = b.engine.subscribe("md", start="first", keys=["ACME"], initial_values=True)
    publisher = a.engine.publish("md")
    until(lambda: a.events(EventKind.SUBSCRIBER_JOINED), a, b)
    for data, key in (b"a1", "ACME"), (b"g1", "GLOBEX"), (b"all", None):
        publisher.send(data, key=key)
    until(lambda: len(b.messages) == 2, a, b)
    subscription.add_keys(["GLOBEX"])
    until(lambda: len(b.messages) == 3, a, b)
    for it in b.messages:
        say(it.number, it.data, it.key, it.is_initial_value)


def positions() -> None:
    a, b = Node("a"), Node("b")
    publisher = a.engine.publish("md")
    publisher.send_all([b"1", b"2", b"3"])
    subscription = b.engine.subscribe("md", start="first")
    until(lambda: len(b.messages) == 3, a, b)
    position, = subscription.positions()
    say(position.publisher, position.topic, position.epoch == publisher.epoch, position.next)
    b.engine.stop()
    publisher.send_all([b"4", b"5"])
    c = Node("c")
    c.engine.subscribe("md", positions=[position])
    until(lambda: len(c.messages) >= 2, a, c)
    say(*(it.data for it in c.messages))


def journal_reader() -> None:
    with Engine("c.toml") as engine:
        publisher = engine.publish("orders")
        for data, key in (b"one", None), (b"two", 7), (b"three", 7):
            publisher.send(data, key=key)
    for log in bowline.list_journal("journal"):
        say(log.publisher, log.topic, log.oldest, log.newest)
    reader = bowline.JournalReader("journal", "orders")
    entries = list(reader)
    reader.seek(3)
    for it in [*entries, *reader]:
        say(it.number, it.data, it.key)


def replicated_topic() -> None:
    a, b = Node("a"), Node("b")
    orders = a.engine.publish("orders", submit=True)
    until(lambda: a.events(EventKind.SUBMITTER_READY), a, b)
    orders.send_all([b"buy", b"sell"])
    until(lambda: orders.submitter_status().committed == 2, a, b)
    say(f"first {orders.submitter_status().first}, committed {orders.submitter_status().committed}")
    b.engine.subscribe("orders", start="first")
    until(lambda: len(b.messages) == 2, a, b)
    for it in b.messages:
        say(it.number, it.data, it.submitter, it.submission_number)


def order_flow() -> None:
    a, r2 = Node("a"), Node("r2")
    first = r2.engine.load_snapshot("orders")
    say("snapshot", first.position.next, len(first.state))
    orders = a.engine.publish("orders", submit=True, expire_after=1e-9)
    until(lambda: a.events(EventKind.SUBMITTER_READY), a, r2)
    orders.withdraw(orders.send(b"stale"))
    until(lambda: a.events(EventKind.SUBMISSIONS_DROPPED), a, r2)
    for event in a.events(EventKind.SUBMISSIONS_DROPPED):
        say("dropped", event.first, event.last, orders.is_committed(1))
    results = r2.engine.publish("orders", submit=True, service="matcher")
    results.set_cause(7)
    results.send(b"fill")
    r2.engine.subscribe("orders", positions=[first.position])
    until(lambda: results.is_committed(1) and r2.messages, a, r2)
    r2.engine.report_snapshots("orders")
    r2.engine.save_snapshot(first.position._replace(next=2), b"book")
    until(lambda: r2.events(EventKind.SNAPSHOT_STORED), a, r2)
    while (second := r2.engine.load_snapshot("orders")).position.next == 1:
        r2.poll()
    say("snapshot", second.position.next, second.state)
    results.send(b"more")
    until(lambda: results.is_committed(2) and len(r2.messages) == 2, a, r2)
    r2.engine.save_snapshot(first.position._replace(next=3), b"\7" * (5 << 20))
    while (third := r2.engine.load_snapshot("orders")).position.next == 2:
        r2.poll()
    say("snapshot", third.position.next, len(third.state), sum(third.state))
    with bowline.JournalReader("r2", "orders") as reader:
        for it in reader:
            say(it.data, it.submitter, it.submission_number)
    findings = r2.engine.publish("findings", submit=True, service="auditor")
    for topic in "orders.*", "orders":
        try:
            findings.set_input(topic)
            say("input", topic, True)
        except bowline.Error:
            say("input", topic, False)


def error_texts() -> None:
    engine = Engine("a.toml")
    peer, topic = engine.peer("b"), engine.publish("md", keys_max=1, keyed_message_max=8)
    to_peer, to_topic = peer.open_sender(4096), topic.open_sender(4096)
    for step in (lambda: peer.send(bytes(262_145)), lambda: to_peer.send(bytes(2000)),
                 lambda: to_peer.send(b"x", key=1), lambda: topic.send(bytes(9), key=1),
                 lambda: topic.send(b"x", key=1), lambda: topic.send(b"x", key=2), topic.close,
                 lambda: to_topic.send(b"x")):
        try:
            step()
        except (bowline.Error, TypeError) as error:
            say(error)


def requests() -> None:
    def run_b() -> None:
        with Engine("b.toml") as engine:
            for item in engine:
                if isinstance(item, bowline.Event) or item.data == b"ignored":
                    continue
                if item.data == b"last":
                    break
                say(isinstance(item, bowline.Request), item.data)
                if isinstance(item, bowline.Request):
                    item.reply(b"pong")

    threading.Thread(target=run_b).start()
    a = Node("a")
    until(lambda: a.events(EventKind.PEER_UP), a)
    peer = a.engine.peer("b")
    peer.send(b"plain")
    for body, timeout in (b"ping", None), (b"ignored", 0.05), (b"last", None):
        try:
            say("answered", peer.call(body, timeout))
        except bowline.RequestTimedOut:
            say("timed_out")
        except bowline.RequestFailed as error:
            say("peer_down", "uncertain" if error.uncertain else "undelivered")


def topic_lists() -> None:
    a, b, _ = connected()
    b.engine.subscribe("md.x")
    topic = a.engine.publish("md.x")
    a.engine.publish("other")
    until(lambda: a.events(EventKind.SUBSCRIBER_JOINED), a, b)
    topic.send_all([b"one", b"two"])
    until(lambda: len(b.messages) == 2, a, b)
    b.engine.request_topic_list("md.*")
    until(b.engine.is_topic_list_complete, a, b)
    for node in b.engine.topic_list():
        say(node.name, node.state.name.lower(), len(node.topics))
        for it in node.topics:
            say(it.name, it.sent, it.role.name.lower(), it.journal.name.lower(), *(one.name for one in it.subscribers))


def health() -> None:
    a = Node("a")
    alone = a.engine.health()
    say(alone.has_seen_peer, not alone.device_error, alone.is_etcd_connected)
    b = Node("b")
    until(lambda: a.events(EventKind.PEER_UP), a, b)
    say(a.engine.health().has_seen_peer, len(a.engine.health().unseen_peers))


def view() -> None:
    a, b, _ = connected()
    until(lambda: a.engine.view().members, a, b)
    say(a.engine.view().name, a.engine.view().id > 0)
    for it in a.engine.view().members:
        say(it.name, it.up, it.incarnation != 0)
    for known in a.engine.members():
        if known.name == "b":
            say(known.name, known.source, known.listed, known.answers)


def reload() -> None:
    for change in sorted(Engine("a.toml").reload(log_level="error", held_max=7)):
        say(*change)


def waker() -> None:
    with Engine("a.toml") as engine:
        opened, flag = engine.open_waker(), threading.Event()
        threading.Timer(0.01, lambda: (flag.set(), opened.wake())).start()
        while not flag.is_set():
            engine.poll(None)
        say("woken", engine.stop_requested())
        threading.Timer(0.01, opened.request_stop).start()
        for _ in engine:
            pass
        say("stop requested" if engine.stop_requested() else "ended")
    del engine
    opened.wake()
    opened.request_stop()
    say("outlives the engine")


def call() -> None:
    with Engine("a.toml") as engine:
        for question in pathlib.Path("questions").read_bytes().splitlines():
            say(engine.peer("b").call(question).hex())


def serve() -> None:
    with Engine("b.toml") as engine:
        for item in engine:
            if isinstance(item, bowline.Request):
                item.reply(item.data[::-1])
            elif item.kind is EventKind.PEER_DOWN:
                break


def send_and_stop(way: str, milliseconds: str) -> None:
    a, order = Node("a"), b"cancel all"
    with a.engine as engine:
        if way == "claim":
            with engine.peer("b").claim(len(order)) as room:
                room[:] = order
        elif way == "sender":
            (sender := engine.peer("b").open_sender()).send(order)
        else:
            (engine.publish("orders", hold_for=["b"]) if way == "publish" else engine.peer("b")).send(order)
        print("sent", flush=True)
        if way != "close":
            a.items += engine.stop(int(milliseconds) / 1000)
    say("reports", len([*iter(sender.take_report, None)] if way == "sender" else a.events(EventKind.UNDELIVERED)))


def ask() -> None:
    questions = collections.deque(pathlib.Path("questions").read_bytes().splitlines())
    unanswered = len(questions)
    with Engine("a.toml") as engine:
        engine.subscribe("answers", start="first")
        peer = engine.peer("b")
        while unanswered:
            while questions and status_of(lambda: peer.send(questions[0])) == "ok":
                questions.popleft()
            for item in engine.poll(0.01):
                if isinstance(item, bowline.TopicMessage):
                    say(item.number, item.key, item.data.hex())
                    unanswered -= 1


def answer() -> None:
    with Engine("b.toml") as engine:
        answers = engine.publish("answers", hold_for_all=True)
        for item in engine:
            if isinstance(item, bowline.Message):
                answers.send(item.data[::-1], timeout=None, key=item.data)
            elif item.kind is EventKind.PEER_DOWN:
                break


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
