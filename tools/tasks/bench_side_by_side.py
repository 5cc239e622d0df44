"""The manual's tables of the side-by-side parts, such as the comparison, in which one harness measures everybody."""

import dataclasses
from typing import Optional

from bench_figures import NONE, Figure, Json, figure_at, markdown, ratio_text, table, text

RAW = "raw device"
RATE = "messages"


@dataclasses.dataclass(frozen=True)
class Contestant:
    """Its keys are the percentiles of the round trip, and RATE."""
    figures: Optional[Json] = None
    samples: int = 0
    ratios: Optional[Json] = None
    is_outside: bool = False

    def figure(self, key: str) -> Optional[Figure]:
        if key != RATE:
            return figure_at(self.figures, ("rtt_ns", key), self.samples)
        return (figure_at(self.figures, ("msgs_per_s",), self.samples)
                or figure_at(self.figures, ("packets_per_s",), self.samples))

    def text(self, key: str) -> str:
        return text(self.figure(key), "/s" if key == RATE else "ns")

    def ratio(self, key: str) -> str:
        return ratio_text(figure_at(self.ratios, (key,), self.samples))


NOBODY = Contestant()


def product_of(name: str) -> str:
    """Programs whose names differ only after a comma are settings of one product."""
    return name.partition(",")[0]


def contestants(case: Optional[Json]) -> dict[str, Contestant]:
    if not case:
        return {}
    pairs = case.get("class_pairs", 0)
    return {RAW: Contestant(case.get("raw"), pairs),
            case.get("engine_name", "unicast"): Contestant(case.get("engine"), pairs, case.get("ratios")),
            **{markdown(peer["name"]): Contestant(peer, peer["samples"], peer.get("ratios"),
                                                  not peer.get("is_bowline"))
               for peer in case.get("peers") or []}}


def case_named(part: Optional[Json], name: str) -> Optional[Json]:
    return next((case for case in (part or {}).get("results", []) if case["name"] == name), None)


def names_in(columns: list[dict[str, Contestant]]) -> list[str]:
    """Bowline's come first."""
    is_outside = {name: one.is_outside for column in columns for name, one in column.items()}
    return sorted(is_outside, key=is_outside.__getitem__)


def tick_to_trade_table(part: Json) -> list[str]:
    keys = ("p50", "p99", "p99.9")
    return table(["device", "set-up", *keys, "p50 ratio"],
                 [[case["medium"], name, *map(one.text, keys), one.ratio("p50")]
                  for case in part["results"] for name, one in contestants(case).items()], labels=2)


def comparison_table(part: Json) -> list[str]:
    rows = []
    for medium in {case["medium"]: None for case in part["results"]}:
        columns = [contestants(case_named(part, f"{medium} {kind} {size}"))
                   for kind in ("round trip", "one way") for size in ("64 B", "1KiB")]
        for name in names_in(columns):
            trip, long_trip, flood, long_flood = (column.get(name, NOBODY) for column in columns)
            rows.append([medium, name, trip.text("p50"), trip.ratio("p50"), trip.text("p99"),
                         long_trip.text("p50"), flood.text(RATE), long_flood.text(RATE)])
    return table(["device", "sent with", "round trip", "ratio", "p99", "round trip, 1 KiB", "rate", "rate, 1 KiB"],
                 rows, labels=2)


def goodput_table(part: Json) -> list[str]:
    """The raw device is left out, because it repairs nothing."""
    columns = [contestants(case) for case in part["results"]]
    return table(["sent with", *(f"{case['loss_percent']:g}% loss" for case in part["results"])],
                 [[name, *(column.get(name, NOBODY).text(RATE) for column in columns)]
                  for name in names_in(columns) if name != RAW])


def best_text(found: dict[str, Contestant], product: str, key: str) -> str:
    """The figure of a product's best setting."""
    settings = [(figure.median, one.text(key)) for name, one in found.items()
                if product_of(name) == product and (figure := one.figure(key))]
    return (max if key == RATE else min)(settings, default=(0, NONE))[1]
