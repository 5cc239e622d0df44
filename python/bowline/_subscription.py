"""The wish to read all topics that match a pattern."""

from __future__ import annotations

import ctypes
from collections.abc import AsyncIterator, Iterable, Mapping
from ctypes import byref, c_int64, c_size_t, c_uint32, c_uint64
from datetime import datetime
from functools import partial
from typing import Any, cast

from ._conflation import Conflation
from ._errors import Error
from ._items import TopicEvent, TopicMessage
from ._library import as_choice, as_duration, as_number, as_unsigned, c_string, check
from ._loop import SubscriptionLoop
from ._outlet import Shared
from ._peer import Peer
from ._positions import PositionStruct, Reading, TopicPosition, first_unread, position_of
from ._subscription_status import SubscriptionStatus
from ._symbols import Key, as_keys
from ._times import ns_of
from ._topic_names import patterns_overlap

_FROM_TIME = 2


class SubscribeOptions(ctypes.Structure):
    _fields_ = [("size", c_size_t), ("from", c_uint32), ("when_behind", c_uint32),
                ("positions", ctypes.POINTER(PositionStruct)), ("position_count", c_size_t), ("since_ns", c_int64),
                ("keys", ctypes.POINTER(c_uint64)), ("key_count", c_size_t), ("select_by_key", c_uint32),
                ("initial_values", c_uint32), ("conflate_after_ns", c_int64)]


def _beginning(start: str | datetime) -> tuple[int, int]:
    """`from` and `since_ns`."""
    if isinstance(start, datetime):
        return _FROM_TIME, ns_of(start)
    return as_choice("start, unless it is a datetime,", start, "now", "first"), 0


def _struct_of(position: TopicPosition) -> PositionStruct:
    if isinstance(position, str) or len(position) != 4:
        raise TypeError(f"give a list of positions as from Subscription.positions(), not one that has {position!r}")
    publisher, topic, epoch, number = position
    return PositionStruct(c_string(publisher), c_string(topic), as_unsigned("a position's epoch", epoch),
                          as_number("a position's next", number))


class Subscription:
    """From Engine.subscribe(). It lasts until cancel(), the end of its `with` or the stop, even without a reference."""

    def __init__(self, shared: Shared, peers: Mapping[int, Peer], pattern: str, start: str | datetime,
                 when_behind: str, positions: Iterable[TopicPosition], hold_until_stored: bool = False,
                 keys: Iterable[Key] | None = None, initial_values: bool = False,
                 conflate_after: float | None = None, report_initial_values: bool = False,
                 include_closed_topics: bool = False) -> None:
        if include_closed_topics and start == "now":
            raise ValueError('include_closed_topics needs start="first" or a time')
        if report_initial_values and not (initial_values or conflate_after is not None or when_behind == "latest"):
            raise ValueError('report_initial_values needs initial_values, conflate_after or when_behind="latest"')
        selected = as_keys(() if keys is None else keys)
        structs = [*map(_struct_of, positions)]
        beginning, since_ns = _beginning(start)
        options = SubscribeOptions(
            ctypes.sizeof(SubscribeOptions), beginning,
            as_choice("when_behind", when_behind, "replay", "gap", "latest"), (PositionStruct * len(structs))(*structs),
            len(structs), since_ns, selected or None, len(selected), keys is not None, bool(initial_values),
            as_duration("conflate_after", conflate_after))
        self._shared, self._reading = shared, Reading()
        self._reading.given = {known[:2]: known for known in map(position_of, reversed(structs))}
        self._reading.conflation = None if conflate_after is None else Conflation(conflate_after)
        self._reading.pattern = pattern
        self._peers = peers
        self._loop: SubscriptionLoop | None = None
        self.pattern, self._holds_until_stored = pattern, hold_until_stored
        node = shared.node
        self._reading.engine = engine = node.enter()
        try:
            node.readings.add(self._reading)
            check(node.library.bowline_engine_subscribe(
                engine, c_string(pattern), byref(options), byref(self._reading)))
            if hold_until_stored:
                check(node.library.bowline_subscription_hold_until_stored(self._reading))
            if report_initial_values:
                check(node.library.bowline_subscription_report_initial_values(self._reading))
            if include_closed_topics:
                check(node.library.bowline_subscription_include_closed_topics(self._reading))
        finally:
            self._forget_if_ended()

    def __repr__(self) -> str:
        return f"Subscription({self.pattern!r})"

    def __enter__(self) -> Subscription:
        return self

    def __exit__(self, *exception: object) -> None:
        # After an exception, cancelling would let the publishers overwrite messages that are not stored.
        if not (self._holds_until_stored and any(exception[:1])):
            self.cancel()

    def __aiter__(self) -> AsyncIterator[TopicMessage | TopicEvent]:
        """Gives its messages, and the events about reading its topics, until cancel(), a stop or a request to stop.

        From the first such loop on, the engine hands out none of them, except in the list of stop(). What a loop has
        not taken stays for the next. Raises Error if a topic could match another subscription that has such a loop.
        """
        node, reading = self._shared.node, self._reading
        if self._loop is None:
            node.check_may_turn()
            for other in [*node.readings]:
                if reading and node.queue_of(other) and patterns_overlap(other.pattern, self.pattern):
                    raise Error(f"cannot loop over {self!r}, because the subscription to {other.pattern!r} has a loop "
                                "too, and a message that matches both comes only once: cancel that one first, or use "
                                "patterns that do not overlap")
            loop = SubscriptionLoop(node, self._peers, self.pattern)
            if not reading:  # so it ends at once, and takes nothing from the others
                loop.close([">"])
            self._loop, reading.loop_queue = loop, loop.queue
        return cast(AsyncIterator[TopicMessage | TopicEvent], aiter(self._loop))

    def cancel(self) -> None:
        """No more of its messages come, unless they were read ahead or another subscription matches them too.

        A loop over the subscription ends, and gets nothing that was read ahead. Like a call that waits, it confirms the
        program's last list. It does nothing the second time, or after the stop.
        """
        node, reading = self._shared.node, self._reading
        if reading:
            node.pause(0)
            node.native.put_back()
            # In one bytecode. A call that a signal handler has interrupted then passes NULL, which is refused.
            steps = [partial(bool, reading), partial(node.library.bowline_subscription_cancel, reading),
                     partial(setattr, reading, "value", None)]
            results: list[Any] = [*map(partial.__call__, steps)]
            if results[0]:
                check(results[1])
        self._forget_if_ended()
        if self._loop is not None:
            self._loop.close([other.pattern for other in [*node.readings]])

    def positions(self) -> list[TopicPosition]:
        """For each log, the place behind the last message or gap that the program has been given.

        Like a call that waits, it confirms the program's last list. Also after the stop; empty after cancel().
        """
        node, reading = self._shared.node, self._reading
        try:
            if reading:
                node.pause(0)
                return reading.positions(first_unread(node))
        except Error:
            if reading:  # otherwise a signal handler has cancelled, or stopped the engine
                raise
        return [*reading.last]

    def mark_stored(self, positions: Iterable[TopicPosition]) -> None:
        """Declares that the program has stored these positions, and will not ask for earlier messages after a restart.

        It needs `hold_until_stored=True`. The following polls tell the publishers. It does nothing after cancel() or
        after the stop.
        """
        node, reading = self._shared.node, self._reading
        structs = [*map(_struct_of, positions)]
        if reading:
            node.enter()
            status = node.library.bowline_subscription_mark_stored(
                reading, (PositionStruct * len(structs))(*structs), len(structs))
            if reading:  # otherwise a signal handler has cancelled, or stopped the engine
                check(status)

    def add_keys(self, keys: Iterable[Key]) -> int:
        """Adds message keys or symbols to a subscription that has `keys`. Returns the number of this call, from 1.

        For each topic that is being read, a TOPIC_KEYS_ADDED with that number in `last` then says from which message on
        they are delivered.
        """
        added, number = as_keys(keys), c_uint64()
        check(self._shared.node.library.bowline_subscription_add_keys(self._enter(), added, len(added), byref(number)))
        return number.value

    def remove_keys(self, keys: Iterable[Key]) -> None:
        """Messages with these keys that are already waiting for the program are still delivered."""
        removed = as_keys(keys)
        check(self._shared.node.library.bowline_subscription_remove_keys(self._enter(), removed, len(removed)))

    def awaits_closed_topics(self) -> bool:
        """Whether a publisher that is up has yet to say which closed topics this gets, or to serve them."""
        return bool(self._shared.node.library.bowline_subscription_awaits_closed_topics(self._enter()))

    def status(self) -> SubscriptionStatus:
        """What it has left out so far. Also after the stop; all zero after cancel()."""
        try:
            return self._enter().status()
        except Error:
            if self._reading:
                raise
        return self._reading.last_status

    def _enter(self) -> Reading:
        self._shared.node.enter()
        if not self._reading:
            raise Error(f"the subscription to {self.pattern!r} is cancelled: subscribe again")
        return self._reading

    def _forget_if_ended(self) -> None:
        if not self._reading:
            self._reading.engine = None
            self._shared.node.readings.discard(self._reading)
