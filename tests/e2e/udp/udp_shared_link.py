"""The programs of udp_shared_link.sh. The node a sends until b has measured and stopped.

Rates include the packets' headers.
"""

import contextlib
import json
import socket
import statistics
import struct
import sys
import threading
import time

import bowline

ADDRESSES = {"a": "10.77.0.1", "b": "10.77.0.2"}
TCP_SERVER = ADDRESSES["b"], 5001
MESSAGE = bytes(1300)
MESSAGE_BITS = 1380 * 8
TCP_BITS_FOR_A_BYTE = 8 * 1514 / 1448
REPLAYED = 6000
TIME = struct.Struct("d")


def start(name, **keys):
    other = "b" if name == "a" else "a"
    return bowline.Engine(name=name, device="udp", address=ADDRESSES[name], peers={other: ADDRESSES[other]},
                          suspect_after="1min", **keys)


def messages(engine, timeout):
    return [item for item in engine.poll(timeout=timeout) if isinstance(item, bowline.Message)]


def tell(kind, **figures):
    print(json.dumps({"kind": kind, **{key: round(value, 1) for key, value in figures.items()}},
                     separators=(",", ":")), flush=True)


def serve_replay(journal):
    """Fills a topic's journal, and then sends an order every 10 ms."""
    with start("a", journal=journal) as engine, contextlib.suppress(bowline.Excluded):
        archive = engine.publish("archive")
        for _ in range(REPLAYED):
            archive.send(MESSAGE, timeout=60)
        due = time.monotonic()
        while True:
            engine.poll(timeout=max(0, due - time.monotonic()))
            if time.monotonic() >= due:
                due = time.monotonic() + 0.01
                with contextlib.suppress(bowline.BackPressured):
                    engine.peer("b").send_now(TIME.pack(time.monotonic()))


def read_replay():
    """Both figures are medians, which a few stalls of the machine do not change."""
    with start("b") as engine:
        arrivals = []

        def order_waits_until(is_done):
            waits = []
            while not is_done(waits):
                for message in messages(engine, 1):
                    if message.topic:
                        arrivals.append(time.monotonic())
                    else:
                        waits.append(time.monotonic() - TIME.unpack(message.data)[0])
            return waits

        idle = order_waits_until(lambda waits: len(waits) >= 100)[50:]
        engine.subscribe("archive", start="first")
        beside = order_waits_until(lambda _: len(arrivals) == REPLAYED)
        marks = arrivals[::500]
        seconds = statistics.median(later - earlier for earlier, later in zip(marks, marks[1:]))
        tell("summary", mbit=500 * MESSAGE_BITS / seconds / 1e6,
             order_ms=(statistics.median(beside) - statistics.median(idle)) * 1e3)


def flood():
    with start("a") as engine, contextlib.suppress(bowline.Excluded):
        while True:
            with contextlib.suppress(bowline.BackPressured):
                engine.peer("b").send(MESSAGE, timeout=1)


def tcp_socket(algorithm):
    connection = socket.socket()
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, algorithm.encode())
    return connection


def has_tcp(algorithm):
    try:
        tcp_socket(algorithm).close()
    except OSError:
        sys.exit(1)


def flood_tcp(algorithm):
    with tcp_socket(algorithm) as connection, contextlib.suppress(ConnectionError):
        connection.connect(TCP_SERVER)
        while True:
            connection.sendall(bytes(1 << 16))


def read_both(least_mbit):
    """Gives the two flows three seconds to settle, and then takes their mean rates over eight seconds or more.

    In a deep buffer a stream tries a short queue every so often, and has little of the port for several seconds. So
    the measurement goes on, for up to two minutes, while either mean is below `least_mbit`.
    """
    bits = {"mbit": 0, "tcp_mbit": 0}

    def read_tcp(server):
        connection, _ = server.accept()
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        while data := connection.recv(1 << 16):
            bits["tcp_mbit"] += len(data) * TCP_BITS_FOR_A_BYTE

    def read_for(seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            bits["mbit"] += len(messages(engine, 0.05)) * MESSAGE_BITS

    with start("b") as engine:
        threading.Thread(target=read_tcp, args=[socket.create_server(TCP_SERVER)], daemon=True).start()
        tell("listening")
        while not all(bits.values()):
            read_for(0.1)
        read_for(3)
        before, began = dict(bits), time.monotonic()
        for _ in range(15):
            read_for(8)
            means = {flow: (bits[flow] - before[flow]) / (time.monotonic() - began) / 1e6 for flow in bits}
            if min(means.values()) >= float(least_mbit):
                break
        tell("summary", **means)


if __name__ == "__main__":
    ROLES = serve_replay, read_replay, flood, has_tcp, flood_tcp, read_both
    {role.__name__.replace("_", "-"): role for role in ROLES}[sys.argv[1]](*sys.argv[2:])
