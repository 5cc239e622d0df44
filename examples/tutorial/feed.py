import sys

import bowline

lines = sys.stdin.buffer.read().splitlines()

with bowline.Engine(name="feed", device="host") as engine:
    prices = engine.publish("prices.acme", hold_for_all=True)
    prices.wait_for_subscribers(1)
    for line in lines:
        prices.send(line, timeout=None)  # waits if a subscriber applies back-pressure
    prices.close()
    for item in engine:  # until the subscribers have every message
        if isinstance(item, bowline.TopicEvent) and item.kind is bowline.EventKind.TOPIC_CLOSED:
            break
