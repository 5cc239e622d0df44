import bowline

with bowline.Engine(name="screen", device="host") as engine:
    engine.subscribe("prices.*", start="first")
    for item in engine:
        if isinstance(item, bowline.TopicMessage):
            if item.data == b"CLOSE":
                break
            print(f"{item.topic} #{item.number}: {item.data.decode()}")
        elif isinstance(item, bowline.TopicEvent) and item.kind is bowline.EventKind.TOPIC_GAP:
            print(f"missed prices {item.first} to {item.last}")
        elif isinstance(item, bowline.TopicEvent) and item.kind is bowline.EventKind.TOPIC_INCOMPLETE:
            print(f"missed any prices from {item.first} on")
