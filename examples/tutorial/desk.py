import collections
import os
import select
import sys

import bowline

waiting: collections.deque[bytes] = collections.deque()
accepted: dict[int, bytes] = {}
line, more = b"", True

with bowline.Engine("desk.toml") as engine:
    exchange = engine.peer("exchange")
    while more or waiting or accepted:
        inputs = [0] if more and not waiting else []
        if 0 in select.select([engine.fileno(), *inputs], [], [])[0]:
            data = os.read(0, 4096)
            *lines, line = (line + data).split(b"\n")
            waiting.extend(lines)
            more = bool(data)
        for item in engine.poll():
            if isinstance(item, bowline.Event) and item.kind is bowline.EventKind.UNDELIVERED:
                for number in range(item.last, item.first - 1, -1):
                    if item.uncertain:
                        print(accepted.pop(number).decode())
                    else:
                        waiting.appendleft(accepted.pop(number))
        handled = exchange.status().handled
        accepted = {number: order for number, order in accepted.items() if number > handled}
        try:
            while waiting:
                accepted[exchange.send(waiting[0])] = waiting[0]
                waiting.popleft()
        except (bowline.BackPressured, bowline.Excluded):
            pass  # try again after the next poll
        except bowline.TooLarge as error:
            print(error, file=sys.stderr)
            waiting.popleft()
