"""A running node."""

from __future__ import annotations

import itertools
import os
import sys
from collections.abc import Iterable, Mapping
from contextlib import suppress
from ctypes import byref
from datetime import datetime
from typing import TYPE_CHECKING, Literal

from ._config import Change, Config, apply_config
from ._deadline import TICK, Deadline
from ._errors import Closed
from ._group import Group
from ._health import Health, read_health
from ._items import Down, Event, EventKind, Message
from ._keys import Value
from ._library import Data, c_string, c_strings, check, new_handle
from ._log import default_logger
from ._members import Member, View, read_members, read_view
from ._node import LINGER
from ._outlet import Shared
from ._peer import Peer
from ._positions import TopicPosition
from ._publisher import Publisher, publish_options
from ._receiver import Peers, Receiver
from ._simulated import new_node
from ._snapshots import Loading, Snapshot, report, save
from ._status import PeerStatus
from ._subscription import Subscription
from ._symbols import Key
from ._topic_list import ListedNode, read_topic_list
from ._waiting import reading_ahead

if TYPE_CHECKING:
    import logging

__all__ = ["Down", "Engine", "EventKind", "PeerStatus"]  # pickles of version 0.2.0 look for them here


class Engine(Receiver):
    """A running node. Only the thread that made it may use it and its peers.

    It ends with stop() or `with`, with its thread, or with the last reference to it or to one of its peers. From
    `async with`, or from the first call that is awaited, the event loop keeps it going.
    """

    def __init__(self, file: Config | str | os.PathLike[str] | None = None, /, *,
                 peers: Mapping[str, str] | None = None, public_keys: Mapping[str, str | None] | None = None,
                 logger: logging.Logger | None = None, **keys: Value) -> None:
        """`keys` are configuration keys, and win over the TOML `file`. None leaves a key as it is.

        `peers` maps names to addresses, and `public_keys` maps names to what `bowline key show` prints. The log goes to
        `logger`, else to the logger "bowline" if that has a handler by now, else to standard error.
        """
        self._config = Config()._with(file, peers, public_keys, keys)
        config = self._config._make()
        self._shared = Shared(new_node())
        self._node = node = self._shared.node
        super().__init__(node, Peers(self._shared))
        self._publishers: list[Publisher] = []  # that a stop may have to wait for
        self._publishers_kept = 0
        try:
            node.start(config, self._shared, logger or default_logger())
        except BaseException:
            node.end()  # the traceback refers to this object, and the program may start again while it has that
            raise

    def __enter__(self) -> Engine:
        return self

    def __exit__(self, *exception: object) -> None:
        self._node.end(is_finished=not any(exception[:1]))

    async def __aenter__(self) -> Engine:
        self._node.drive()
        return self

    async def __aexit__(self, *exception: object) -> None:
        left = 0.0  # if it is cancelled
        try:
            left = await self._linger(LINGER, "acknowledged")
        finally:
            self._node.end(not any(exception[:1]), left)

    def peer(self, name: str) -> Peer:
        return self._peers[self._node.find_peer(name)]

    def peers(self) -> list[Peer]:
        """All but this node itself."""
        at = map(self._node.library.bowline_engine_peer_at, itertools.repeat(self._node.enter()), itertools.count())
        return [self._peers[handle] for handle in itertools.takewhile(bool, at)]

    def publish(self, topic: str, *, history_bytes: int | None = None, hold_for: Iterable[str] = (),
                hold_for_all: bool = False, hold_limit: float | None = None, keys_max: int | None = None,
                keyed_message_max: int | None = None, subscribers_max: int | None = None,
                deliver: Literal["at_once", "synced"] = "at_once", timestamps: bool = False,
                restore_latest: bool = False, submit: bool = False, expire_after: float | None = None,
                service: str | None = None) -> Publisher:
        """Opens a topic: a numbered log that any peer, and this node, may subscribe to. It lasts until it is closed.

        The nodes in `hold_for` hold the publisher back rather than miss a message, each time for up to `hold_limit`
        seconds. None stands for the default, as in PublishOptions of bowline/topic.hpp. With the key `journal` the
        topic goes on where it ended, and with deliver="synced" subscribers get only what no crash can take back.

        With `timestamps`, each message has a `send_time_ns`. With `restore_latest`, the topic reads its whole journal
        to find the newest message of each key.

        With `submit`, the messages go to the replicated topic of that name instead, where each appears exactly once and
        in order, or is reported. Sends are back-pressured until a leader is found: see Publisher.wait_for_leader().
        A message that no leader has put in order within `expire_after` seconds is reported by SUBMISSIONS_DROPPED.
        With `service`, the messages are that service's results, and the topic takes each from whichever instance
        sends it first: see Publisher.set_cause().
        """
        options = publish_options(history_bytes, hold_for, hold_for_all, hold_limit, keys_max, keyed_message_max,
                                  subscribers_max, deliver, timestamps, restore_latest, submit, expire_after, service)
        self._publishers.append(publisher := Publisher(self._shared, self._peers, topic, options))
        if len(self._publishers) > 2 * self._publishers_kept + 16:
            self._publishers = [it for it in self._publishers if not (it._is_closed and it._is_drained())]
            self._publishers_kept = len(self._publishers)
            self._node.forget_unused_publishers()
        return publisher

    def subscribe(self, pattern: str, *, start: Literal["now", "first"] | datetime = "now",
                  when_behind: Literal["replay", "gap", "latest"] = "replay",
                  positions: Iterable[TopicPosition] = (), hold_until_stored: bool = False,
                  keys: Iterable[Key] | None = None, initial_values: bool = False,
                  conflate_after: float | None = None, report_initial_values: bool = False,
                  include_closed_topics: bool = False) -> Subscription:
        """Has the messages of every topic that matches handed out, whoever publishes it, now or later.

        They come from the engine, until you begin an `async for` over the subscription.

        In `pattern` a part `*` stands for one part, and a last part `>` for one or more. A log that is older than the
        subscription is read from its place in `positions`, else from `start`. A reader that is too slow is served from
        the publisher's journal. Without one, or with "gap", it gets a TOPIC_GAP; with "latest" it gets the newest
        message of each key too, also when it joins.

        With `hold_until_stored`, a message is reported as handled only after Subscription.mark_stored() has covered it.

        With `keys`, which are numbers or symbols, messages that have another key are left out, and are not a gap. With
        `initial_values`, each of those keys begins with its newest earlier message. Once a message has waited for
        `conflate_after` seconds, waiting messages are dropped if a newer one has the same key.

        With `report_initial_values`, an INITIAL_VALUES_COMPLETE follows each topic's initial values. It needs
        `initial_values`, `conflate_after` or "latest".

        With `include_closed_topics`, it also gets the topics in journals that were closed before it was made. That
        needs another `start` than "now".
        """
        return Subscription(self._shared, self._peers, pattern, start, when_behind, positions, hold_until_stored, keys,
                            initial_values, conflate_after, report_initial_values, include_closed_topics)

    def save_snapshot(self, position: TopicPosition, state: Data) -> None:
        """Hands this node's replica the program's state after all messages before `position`. It does not wait.

        The replica stores it once the results that this node has sent so far are committed. Give a large state as
        `bytes`, from a thread that is no daemon: any other is copied, and nothing is committed meanwhile.
        """
        save(self._shared.node, position, state)

    def report_snapshots(self, topic: str) -> None:
        """From now on, each snapshot of the topic that is saved gets SNAPSHOT_STORED or SNAPSHOT_DISCARDED."""
        report(self._shared.node, topic)

    def load_snapshot(self, topic: str, timeout: float | None = None) -> Snapshot:
        """Waits for the newest undamaged snapshot, from another replica if need be, or raises TimeoutError."""
        return Loading(self._shared.node, topic).wait(timeout)

    async def load_snapshot_async(self, topic: str, timeout: float | None = None) -> Snapshot:
        """The same, while other tasks run."""
        return await Loading(self._shared.node, topic).wait_async(timeout)

    def request_topic_list(self, pattern: str = ">") -> None:
        """Asks every peer, and this node, for its topics that match, without subscribing to them.

        It does not wait: later polls collect the answers, and also ask the peers that come up later. It discards the
        answers to the previous request.
        """
        check(self._node.library.bowline_engine_request_topic_list(self._node.enter(), c_string(pattern)))

    def is_topic_list_complete(self) -> bool:
        """Whether a list has been requested, and no node that is up still has to answer."""
        return bool(self._node.library.bowline_engine_is_topic_list_complete(self._node.enter()))

    def topic_list(self) -> list[ListedNode]:
        """The answers to request_topic_list() so far: one for each peer and one for this node, sorted by name."""
        return read_topic_list(self._node.enter())

    def open_group(self, names: Iterable[str]) -> Group:
        """With mode="dedicated": gives these peers to another thread."""
        return Group(self, names)

    def stop_requested(self) -> bool:
        """Whether an operator has said `bowline ctl stop`, which is refused until this, or a loop, has asked once."""
        return self._node.stop_requested()

    def reload(self, file: Config | str | os.PathLike[str] | None = None, /, *,
               peers: Mapping[str, str] | None = None, public_keys: Mapping[str, str | None] | None = None,
               **keys: Value) -> list[Change]:
        """Reads the file again, and applies what needs no restart. Returns every difference.

        Each argument replaces the one that the engine was started or last reloaded with, and a Config all of them.
        """
        wanted = self._config._with(file, peers, public_keys, keys)
        config = wanted._make()
        if self._node.log is not None:
            self._node.log.attach(config)
        changes = apply_config(self._node.enter(), config)
        self._config = wanted
        return changes

    def install_view(self, names: Iterable[str]) -> None:
        """With views="external": sets the members. VIEW_CHANGED follows."""
        encoded = c_strings([*names])
        check(self._node.library.bowline_engine_install_view(self._node.enter(), encoded, len(encoded)))

    def view(self) -> View:
        return read_view(self._node.enter())

    def members(self) -> list[Member]:
        """Every node that is configured or has been found, whether it is in the view or not."""
        return read_members(self._node.enter())

    def health(self) -> Health:
        """Problems with the device and with etcd, and the peers that have never been up."""
        return read_health(self._node.enter())

    def describe(self) -> str:
        """The device in one line."""
        engine = self._node.enter()
        return str(self._node.library.bowline_engine_describe(engine).decode(errors="replace"))

    def counters(self) -> dict[str, int]:
        lib, counters = self._node.library, new_handle("counters_free")
        check(lib.bowline_engine_counters(self._node.enter(), byref(counters)))
        return {lib.bowline_counters_name(counters, i).decode(): lib.bowline_counters_value(counters, i)
                for i in range(lib.bowline_counters_count(counters))}

    def stop(self, linger: float = LINGER) -> list[Message | Event]:
        """Waits up to `linger` seconds for acks, and ends. Returns what is unread, and what is UNDELIVERED.

        If a signal handler raises, the next stop() returns them.
        """
        self._node.stop(True, linger)
        return self._reader[sys.maxsize]

    async def stop_async(self, linger: float = LINGER) -> list[Message | Event]:
        """Like stop(), while other tasks run. If it is cancelled, the engine goes on."""
        with reading_ahead(self._node):
            left = await self._linger(linger, "handled")
        return self.stop(left)

    async def _linger(self, linger: float, watermark: str) -> float:
        """Waits until that has reached all that was sent. Returns the time that is left for the library's own wait."""
        node, deadline = self._node, Deadline(linger)
        with suppress(Closed):  # a signal handler has stopped the engine
            while node.handle is not None and (left := deadline.left()):
                statuses = [peer._library_status() for peer in [*self._peers.values()] if peer._lane() is node]
                if all(getattr(status, watermark) >= status.sent for status in statuses) and all(
                        publisher._is_drained() for publisher in self._publishers):
                    # What remains is the last word about topics, and the event loop stands still for that.
                    return min(left, LINGER) if self._publishers or node.readings else left
                await node.drive().sleeper().sleep(min(left, TICK))
        return deadline.left()
