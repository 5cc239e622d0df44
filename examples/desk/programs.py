"""The programs of the desk. Usage: programs.py CONFIG NAME, where NAME is feed, gateway or strategy-N."""

import itertools
import random
import signal
import sys
import time

import bowline


def feed(engine: bowline.Engine) -> None:
    """Publishes ten prices a second for each symbol, in cents."""
    topics = [engine.publish(f"prices.{symbol}") for symbol in ("acme", "globex")]
    while not engine.stop_requested():
        for topic in topics:
            topic.send(b"%d" % random.randint(9_900, 10_100), timeout=None)
        next_prices = time.monotonic() + 0.1
        while (left := next_prices - time.monotonic()) > 0 and not engine.stop_requested():
            engine.poll(timeout=left)


def strategy(engine: bowline.Engine) -> None:
    """Sends the gateway an order for every fifth price, and prints the fills."""
    engine.subscribe("prices.>")
    engine.subscribe("fills")
    prices = itertools.count()
    reads_fills = False  # an order can overtake the subscription, and its fill would then be missed
    for item in engine:
        if isinstance(item, bowline.TopicEvent) and item.kind is bowline.EventKind.TOPIC_STARTED:
            reads_fills = reads_fills or item.topic == "fills"
        if not isinstance(item, bowline.TopicMessage):
            continue
        text = item.data.decode(errors="replace")
        if item.topic == "fills":
            print(text, flush=True)
        elif reads_fills and next(prices) % 5 == 0:
            try:
                engine.peer("gateway").send(f"buy {item.topic.removeprefix('prices.')} at {text}".encode())
            except (bowline.Excluded, bowline.BackPressured):
                print("the gateway takes no orders at the moment", file=sys.stderr)


def gateway(engine: bowline.Engine) -> None:
    """Writes each order of a strategy to the journal, and then fills it in place of an exchange."""
    orders = engine.publish("orders", deliver="synced")
    fills = engine.publish("fills")
    for item in engine:
        # Any node can send a message to any other, so the gateway checks the name, which the sender's key has proved.
        if isinstance(item, bowline.Message) and item.peer.name.startswith("strategy-"):
            order = item.peer.name.encode() + b" " + item.data
            orders.wait_for_sync(orders.send(order, timeout=None))
            fills.send(b"filled: " + order, timeout=None)


def main() -> None:
    programs = {"feed": feed, "strategy": strategy, "gateway": gateway}
    if len(sys.argv) != 3 or (role := sys.argv[2].partition("-")[0]) not in programs:
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # this is how a container is stopped
    try:
        with bowline.Engine(sys.argv[1], name=sys.argv[2]) as engine:
            programs[role](engine)
    except bowline.ConfigurationError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
