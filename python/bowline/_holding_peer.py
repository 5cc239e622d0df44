"""A peer with on_undelivered="hold".

The library ends a hold when the batch with the report is confirmed, which the calls that wait, and asyncio, do ahead of
the program. So the package goes on refusing until a loop has drawn that report, or the program is back from its list.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import NoReturn, TypeVar

from ._claim import Claim
from ._errors import BackPressured, Held
from ._library import BACK_PRESSURED, EXCLUDED, Data, check
from ._peer import Peer

T = TypeVar("T")


class HoldingPeer(Peer):
    def send(self, data: Data, timeout: float | None = 0) -> int:
        self._check_hold()
        return super().send(data, timeout)

    def send_many(self, messages: Iterable[Data]) -> range:
        self._check_hold()
        return super().send_many(messages)

    def claim(self, size: int) -> Claim:
        lib = self._node.library

        def try_claim(*arguments: object) -> int:
            self._check_hold()
            return int(lib.bowline_peer_try_claim(*arguments))

        return Claim(self, size, try_claim, lib.bowline_peer_commit, lib.bowline_peer_abandon)

    def _drawn_sender(self) -> Callable[[list[Data]], int]:
        send = super()._drawn_sender()

        def send_unless_held(drawn: list[Data]) -> int:
            self._check_hold()  # the program's iterator may make a call that waits
            return send(drawn)

        return send_unless_held

    def _for_waiting(self, send: Callable[[], T]) -> Callable[[], T]:
        self._check_hold()
        known_report = self._node.inbox.holds.get(self._handle)
        return lambda: self._try_again(send, known_report)

    def _try_again(self, send: Callable[[], T], known_report: object) -> T:
        """A later report ends the wait even if another task has read it: what that sends again must go first."""
        lane = self._lane()
        if lane.inbox.holds.get(self._handle) is not known_report:
            self._refuse()
        try:
            return send()
        except BackPressured:
            if not lane.native.holds_back or lane.probe_hold(self._handle) != BACK_PRESSURED:
                raise
        self._refuse()  # the report lies behind unread messages, so no turn collects it

    def _has_unread_report(self) -> bool:
        if (report := self._node.inbox.holds.get(self._handle)) is None:
            return False
        lane, serial = report
        return lane.is_unread(serial) or (lane is self._lane().native and lane.is_in_list(serial))

    def _check_hold(self) -> None:
        if self._has_unread_report():
            self._refuse()

    def _refuse(self) -> NoReturn:
        self._node.enter_peer(self._handle)
        if self._lane().probe_hold(self._handle) == EXCLUDED:
            check(EXCLUDED)
        raise Held(f"earlier messages for {self.name!r} were given up: read the UNDELIVERED events, and poll again")
