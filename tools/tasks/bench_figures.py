"""How the manual writes figures, ratios and tables, and which of them it leaves out as noise."""

import dataclasses
import statistics
from typing import Any, Optional

Json = dict[str, Any]
NONE = "–"
UNSTEADY = "unsteady"
SAMPLES_MIN = 3
SPREAD_MAX = 2.5  # the largest of a range, divided by the least
UNITS = {"ns": ("ns", "µs", "ms", "s"), "/s": ("/s", "k/s", "M/s", "G/s"), "bytes": ("B", "kB", "MB", "GB"),
         "bit/s": ("bit/s", "kbit/s", "Mbit/s", "Gbit/s", "Tbit/s")}


@dataclasses.dataclass(frozen=True)
class Figure:
    """With the range of the middle half of the samples. Older reports have only the whole range."""
    median: float
    least: float
    most: float

    def is_steady(self) -> bool:
        return self.most <= SPREAD_MAX * self.least


def two_digits(value: float) -> str:
    """No run repeats a third."""
    return f"{float(f'{value:.2g}'):.0f}" if value >= 9.95 else f"{value:#.2g}"


def scaled(value: float, units: tuple[str, ...]) -> str:
    step = 0
    while value >= 995 and step + 1 < len(units):
        value, step = value / 1000, step + 1
    return f"{two_digits(value)} {units[step]}"


def text(figure: Optional[Figure], unit: str) -> str:
    return scaled(figure.median, UNITS.get(unit, (unit,))).replace(" %", "%") if figure else NONE


def ratio_text(ratio: Optional[Figure]) -> str:
    if not ratio:
        return NONE
    if not ratio.is_steady():
        return UNSTEADY
    return f"{two_digits(ratio.median)} ({two_digits(ratio.least)}–{two_digits(ratio.most)})"


def figure_at(figures: Any, path: tuple[str, ...], samples: int) -> Optional[Figure]:
    """A summary in a report of `bowline bench`. None if it is missing, or rests on too few samples."""
    for key in path:
        figures = (figures or {}).get(key)
    if not figures or figures.get("samples", samples) < SAMPLES_MIN:
        return None
    return Figure(figures["median"], figures.get("q1", figures["min"]), figures.get("q3", figures["max"]))


def figure_of(values: list[float], samples_min: int = SAMPLES_MIN) -> Optional[Figure]:
    ordered, cut = sorted(values), len(values) // 4
    return Figure(statistics.median(values), ordered[cut], ordered[-1 - cut]) if len(values) >= samples_min else None


def ratio_of(values: list[float], divisors: list[float]) -> Optional[Figure]:
    """Of the samples of the same round."""
    return figure_of([value / divisor for value, divisor in zip(values, divisors) if divisor > 0])


def markdown(words: str) -> str:
    """A program's name is its author's text."""
    return "".join("\\" + c if c in "\\`*_[]<>|&" else c if c.isprintable() else " " for c in words)


def table(columns: list[str], rows: list[list[str]], labels: int = 1) -> list[str]:
    """The first `labels` columns name a row. Rows and columns that have no figure are left out."""
    rows = [row for row in rows if set(row[labels:]) - {NONE}]
    kept = [at for at in range(len(columns)) if any(row[at] != NONE for row in rows)]
    head, *body = (f"| {' | '.join(row[at] for at in kept)} |" for row in (columns, *rows))
    return [head, "|---" * len(kept) + "|", *body] if rows else []
