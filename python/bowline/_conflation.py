"""When to conflate the messages of a subscription that were read ahead for another loop."""

from ._lane import Lane

_PAUSE = 10  # between two passes, as a multiple of the time that one takes


class Conflation:
    def __init__(self, lag: float) -> None:
        self._lag = lag
        self._due_at = 0.0
        self._overdue = 0  # by then, the items below this serial have waited for the lag
        self.count = 0  # of the dropped messages

    def run_if_due(self, lane: Lane, queue: int, pattern: str) -> None:
        if (began := lane.now()) >= self._due_at:
            self.count += lane.native.conflate(queue, pattern, self._overdue)
            self._overdue, now = lane.native.newest + lane.native.newest_count, lane.now()
            self._due_at = now + max(self._lag, _PAUSE * (now - began))
