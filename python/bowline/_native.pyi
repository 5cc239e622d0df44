"""The extension module, whose source is in python/native/. _extension.py loads it.

Peers, publishers and senders are given by the address of the library's handle. A failure raises as check() does.
"""

from collections.abc import Callable, Iterable
from ctypes import c_void_p
from types import ModuleType
from typing import Any

_Data = bytes | bytearray | memoryview
# The serial, the peer, the kind, `first`, `last`, the topic, the epoch, and whether it is an initial value.
_Description = tuple[int, int, int, int, int, str | None, int, bool]

INTERFACE: int

class Lane:
    """Sends and polls, and has the inbox: the items that the library has handed over and the program has not got.

    A serial counts the collected items from 1. The inbox has a main queue, whose id is 0, and one for each Reader that
    has opened one.
    """

    handle: c_void_p | None  # of the engine or group, until its end
    owner: int  # the thread's ident, or 0
    holds_back: bool  # messages have been put back, and the program has not asked for more since
    holds_topics: bool  # the same, for the items of topics alone
    is_listing: bool  # the program takes its items as lists, so nobody knows how far it has got
    is_asked_to_close: bool  # a group, by the engine's stop
    is_driven: bool  # an event loop has turned it, so tasks may wait for what a poll collects
    takes_replies: bool  # until the first request, the program gets even what looks like a reply
    has_lent_memory: bool  # a thread of the library needs the GIL to give it back, so no poll keeps the GIL
    has_stopped: bool

    is_empty: bool
    is_split: bool  # there are several queues
    has_unread_messages: bool
    weight: int  # of the unread items, in bytes
    list_length: int  # of the last list, until the program comes back
    newest: int  # the first serial of the last batch that had items. The library has confirmed all earlier ones
    newest_count: int
    newest_has_events: bool
    newest_has_topic_items: bool

    def __init__(self, links: object, /) -> None: ...

    def send_to_peer(self, peer: int, data: _Data, /) -> int: ...
    def send_to_topic(self, publisher: int, data: _Data, key: object, retires_key: bool, /) -> int: ...
    def send_to_sender(self, sender: int, data: _Data, key: object, retires_key: bool, timeout_ns: int, /) -> int:
        """On any thread, also after the stop."""
    def send_drawn(self, outlet: int, is_topic: bool, drawn: list[_Data], /) -> int:
        """Sends the first of `drawn`, and removes it in the same step if it is accepted."""
    def send_many(self, outlet: int, is_topic: bool, messages: Iterable[_Data], /) -> tuple[int, int]:
        """Returns the ends of a range. Raises only if the first is refused."""
    def transmit(self, outlet: int, is_topic: bool, /) -> None: ...
    def warm(self, peer: int, data: _Data, /) -> None: ...
    def answer(self, peer: int, request: int, data: _Data, /) -> None: ...

    def come_back(self) -> None:
        """The program asks for more, so it has finished its lists."""
    def fill_list(self, limit: int, /) -> bool:
        """Comes back for a list, and collects if the main queue is empty. Returns whether that has items."""
    def collect(self, limit: int, with_topics: bool, /) -> int:
        """This also confirms what was collected before. Returns the number of items."""
    def confirm(self) -> None: ...
    def put_back(self) -> int:
        """Gives the unread end of the newest batch back, if the library takes it. Returns the number of items."""
    def wait(self, timeout_ns: int, /) -> bool: ...
    def stop(self, hands_out: bool, linger_ns: int, /) -> None:
        """Afterwards the main queue has all unread items, or none unless it `hands_out`. May be called again."""
    def settle(self) -> None:
        """Finishes a collection that an exception has cut short."""
    def conflate(self, queue: int, pattern: str, overdue: int, /) -> int:
        """See python/native/conflation.hpp."""
    def forget(self) -> None:
        """Drops all items."""

    def leave_list(self) -> None:
        """The last list is about to be confirmed, although the program has not come back."""
    def take_unfinished(self) -> list[_Description]:
        """The items of such a list."""
    def describe_unread(self) -> list[_Description]: ...
    def first_unread(self, peer: int, /) -> tuple[int, int]:
        """The lowest number among the peer's unread unicast messages, and among its UNDELIVERED. 0 stands for none."""
    def has_queue(self, queue: int, /) -> bool: ...
    def has_unread(self, queue: int, /) -> bool: ...
    def is_unread(self, serial: int, /) -> bool: ...
    def is_in_list(self, serial: int, /) -> bool:
        """Whether the program may still be going through a list that has this item."""

class Reader:
    """Hands out the items of one queue. Python runs no signal handler after its subscript, or its step in a `for`."""

    queue: int

    def __init__(self, lane: Lane, peers: dict[int, Any], now: Callable[[], float], classes: ModuleType,
                 watches_lists: bool, /) -> None: ...
    def __getitem__(self, limit: int, /) -> list[Any]:
        """Takes up to `limit` items of the main queue."""
    def begin_slice(self, seconds: float, /) -> Reader:
        """Iterating now takes the items that are there already, for about that long. It recognises requests."""
    def __iter__(self) -> Reader: ...
    def __next__(self) -> Any: ...
    def open_queue(self, pattern: str, /) -> None:
        """Until close_queue() or its last reference, it alone gets what a subscription to `pattern` causes."""
    def close_queue(self, patterns: list[str], /) -> None:
        """The unread items that match one of `patterns` go to the main queue, and the others are dropped."""
