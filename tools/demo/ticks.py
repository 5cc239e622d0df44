"""The messages of the scenes with topics."""

TOTAL = 100_000
HALF = TOTAL // 2


def ticks(first: int = 1, last: int = TOTAL) -> bytes:
    """One price a line, for 100 symbols. No two lines are the same."""
    return b"".join(b"S%d %d\n" % (number * 37 % 100, number) for number in range(first, last + 1))
