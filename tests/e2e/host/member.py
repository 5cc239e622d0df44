"""A program that sleeps unless it has work. Usage: member.py KEYS_AS_JSON

It answers each line of input with its state as JSON. From the line `stream` to the line `rest` it keeps 40 numbered
messages of many sizes in flight to every peer. It stops at the end of input.
"""

import collections
import json
import select
import sys

import bowline


def content(number):
    return b"%07d " % number * (3000 if number % 100 == 0 else number % 40)


def main(keys):
    peers, streams = set(), False
    received, last, upsets = collections.Counter(), {}, collections.defaultdict(list)
    with bowline.Engine(**keys) as engine:
        while True:
            if sys.stdin in select.select([sys.stdin, engine], [], [], 0.005 if streams else None)[0]:
                if not (line := sys.stdin.readline().strip()):
                    return
                streams = {"stream": True, "rest": False}.get(line, streams)
                print(json.dumps({"up": sorted(peer.name for peer in peers if peer.status().up), "received": received,
                                  "sent": {peer.name: peer.status().sent for peer in peers}, "upsets": upsets,
                                  "last": last, "counters": engine.counters()}), flush=True)
            for item in engine.poll():
                name = item.peer.name
                if isinstance(item, bowline.Message):
                    received[name] += 1
                    if item.data != content(item.number) or item.number != last.get(name, item.number - 1) + 1:
                        upsets[name].append("WRONG")
                    last[name] = item.number
                elif item.kind == bowline.EventKind.PEER_UP:
                    peers.add(item.peer)
                    last.pop(name, None)
                elif item.kind != bowline.EventKind.VIEW_CHANGED:
                    upsets[name].append(item.down.name if item.kind == bowline.EventKind.PEER_DOWN else item.kind.name)
            for peer in peers if streams else ():
                if (status := peer.status()).up and status.in_flight_packets + status.queued_packets == 0:
                    try:
                        peer.send_many(map(content, range(status.sent + 1, status.sent + 41)))
                    except (bowline.Excluded, bowline.BackPressured):
                        pass


if __name__ == "__main__":
    main(json.loads(sys.argv[1]))
