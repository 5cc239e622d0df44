"""How sending to a peer stands."""

from __future__ import annotations

from typing import Any, NamedTuple


class _StatusFields(NamedTuple):
    up: bool
    sent: int
    acknowledged: int
    delivered: int
    queued_packets: int
    in_flight_packets: int
    packets_sent: int
    retransmits: int
    acks_received: int
    srtt_ns: int


class PeerStatus(_StatusFields):
    """As of the last poll. `sent`, `acknowledged`, `handled` and `delivered` are message numbers; 0 means none yet.

    `handled` is no element of the tuple, whose length programs rely on.
    """

    _handled = 0

    @property
    def handled(self) -> int:
        """Every message up to this one was handed to the peer's application, or has been reported to this one."""
        return self._handled

    def __repr__(self) -> str:
        return f"{super().__repr__()[:-1]}, handled={self._handled})"

    def _replace(self, **fields: Any) -> PeerStatus:
        changed = super()._replace(**fields)
        changed._handled = self._handled
        return changed
