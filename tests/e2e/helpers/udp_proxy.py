"""Forwards a UDP port as docker-proxy does, with a socket for each client. Usage: udp_proxy.py PORT ADDRESS PORT"""

import contextlib
import selectors
import socket
import sys

published = socket.socket(type=socket.SOCK_DGRAM)
published.bind(("", int(sys.argv[1])))
selector = selectors.DefaultSelector()
selector.register(published, selectors.EVENT_READ)
sockets = {}
while True:
    for ready, _ in selector.select():
        # A socket may have been ready only with an error, which a send has taken since.
        with contextlib.suppress(ConnectionRefusedError, BlockingIOError):
            data, client = ready.fileobj.recvfrom(65536, socket.MSG_DONTWAIT)
            if ready.fileobj is not published:
                published.sendto(data, ready.data)
                continue
            if client not in sockets:
                sockets[client] = socket.socket(type=socket.SOCK_DGRAM)
                sockets[client].connect((sys.argv[2], int(sys.argv[3])))
                selector.register(sockets[client], selectors.EVENT_READ, client)
            sockets[client].send(data)
