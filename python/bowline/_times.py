"""Between a datetime and the library's nanoseconds since 1970."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone

_ORIGIN = datetime(1970, 1, 1, tzinfo=timezone.utc)
_MICROSECOND = timedelta(microseconds=1)


def _resolve(time: datetime) -> datetime:
    """The moment that `time` means. If the clocks skip that time, it is the moment at which they do so."""
    reading = time.replace(microsecond=0)
    high, low = (int(reading.replace(fold=fold).timestamp()) for fold in (0, 1))
    if high <= low:  # PEP 495: the time exists
        return _ORIGIN + timedelta(seconds=low if time.fold else high, microseconds=time.microsecond)
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (middle, high) if datetime.fromtimestamp(middle, time.tzinfo) < reading else (low, middle)
    return _ORIGIN + timedelta(seconds=high)


def ns_of(time: datetime) -> int:
    """One without a time zone is local time. What 64 bits cannot hold is before or after every message."""
    nanoseconds: int = getattr(time, "nanosecond", 0)  # of a pandas.Timestamp, whose arithmetic differs
    time = datetime.combine(time.date(), time.timetz())
    if time.utcoffset() is None:
        time = time.replace(tzinfo=None)
    time = _resolve(time) if 1 < time.year < 9999 else time.replace(tzinfo=timezone.utc)
    return min(max((time - _ORIGIN) // _MICROSECOND * 1000 + nanoseconds, 0), 2**63 - 1)


def datetime_of(ns: int) -> datetime:
    """Rounded down, so that reading from a message's time includes that message."""
    return _ORIGIN + ns // 1000 * _MICROSECOND
