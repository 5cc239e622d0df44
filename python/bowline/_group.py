"""Peers that another thread looks after."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from typing import Protocol

from ._items import Event, Message
from ._node import GroupLane, Node
from ._peer import Peer
from ._receiver import Peers, Receiver


class GroupOwner(Protocol):
    """What a Group needs of the Engine that opens it."""

    _node: Node
    _peers: Peers


class Group(Receiver):
    """Hands out the items of some peers, as an Engine does. It and they belong to the first thread that uses either.

    It is closed by close() or `with`, with its thread, or when that thread next polls or waits after a stop has begun.
    """

    def __init__(self, engine: GroupOwner, names: Iterable[str]) -> None:
        self._engine = engine
        self._group = GroupLane(engine._node, names)
        super().__init__(self._group, engine._peers)
        self._members = [self._peers[handle] for handle in self._group.members]

    def __enter__(self) -> Group:
        self._group.enter()
        return self

    def __exit__(self, *exception: object) -> None:
        self._group.end(is_finished=not any(exception[:1]))

    async def __aenter__(self) -> Group:
        self._group.drive()
        return self

    async def __aexit__(self, *exception: object) -> None:
        self.__exit__(*exception)

    def peers(self) -> list[Peer]:
        return self._members.copy()

    def close(self) -> list[Message | Event]:
        """Returns the peers to the engine, with their unread items. Only those that were read ahead come from here."""
        self._group.close()
        return self._reader[sys.maxsize]
