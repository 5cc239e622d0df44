"""The manual's tables of the side-by-side parts, such as the cold start, in which one harness measures everybody."""

import dataclasses
from typing import Optional

from bench_figures import SAMPLES_MIN, Json, scaled, two_digits

NONE = "–"
RAW = "raw device"
PERCENTILES = ("p50", "p99", "p99.9", "max")


@dataclasses.dataclass(frozen=True)
class Contestant:
    name: str
    samples: int
    medians: dict[str, float]  # by percentile, or of "messages" a second; empty with too few samples
    ratios: Json
    against: str
    is_outside: bool = False
    is_warmed_up: bool = False

    def text(self, key: str) -> str:
        units = ("/s", "k/s", "M/s", "G/s") if key == "messages" else ("ns", "µs", "ms", "s")
        return scaled(self.medians[key], units) if key in self.medians else NONE

    def ratio(self, key: str) -> str:
        ratio = self.ratios.get(key)
        if not ratio or ratio.get("samples", self.samples) < SAMPLES_MIN:
            return NONE
        return f"{two_digits(ratio['median'])} ({two_digits(ratio['min'])} to {two_digits(ratio['max'])})"


def markdown(text: str) -> str:
    """A program's name and settings are its author's text."""
    return "".join("\\" + c if c in "\\`*_[]<>|&" else c if c.isprintable() else " " for c in text)


def product_of(name: str) -> str:
    """Programs whose names differ only after a comma are settings of one product."""
    return name.partition(",")[0]


def medians(figures: Json, samples: int) -> dict[str, float]:
    """However far apart the samples are, because those of a tail always are."""
    if samples < SAMPLES_MIN:
        return {}
    if "rtt_ns" in figures:
        return {key: figures["rtt_ns"][key]["median"] for key in PERCENTILES}
    return {"messages": (figures.get("msgs_per_s") or figures["packets_per_s"])["median"]}


def contestants(case: Json) -> list[Contestant]:
    pairs = case["class_pairs"]
    return [Contestant(RAW, pairs, medians(case["raw"], pairs), {}, ""),
            Contestant(case.get("engine_name", "unicast"), pairs, medians(case["engine"], pairs), case["ratios"], RAW),
            *(Contestant(markdown(peer["name"]), peer["samples"], medians(peer, peer["samples"]),
                         peer.get("ratios", {}), peer["against"], not peer["is_bowline"], peer.get("warmed_up", False))
              for peer in case["peers"])]


def row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def head(*columns: str) -> list[str]:
    return ["", row(*columns), "|---" * len(columns) + "|"]


def cold_start_table(part: Json) -> list[str]:
    lines = head("medium", "sent with", "cores, samples", *PERCENTILES, "against", "ratio of p99")
    for case in part["results"]:
        lines += [row(case["medium"], one.name + (" (warmed up)" if one.is_warmed_up else ""),
                      f"{case['cores']}, {one.samples}", *map(one.text, PERCENTILES), one.against or NONE,
                      one.ratio("p99")) for one in contestants(case)]
    return lines


def tick_to_trade_table(part: Json) -> list[str]:
    lines = head("medium", "set-up", "cores, samples", *PERCENTILES, "ratio of p50 to the raw device's")
    for case in part["results"]:
        lines += [row(case["medium"], one.name, f"{case['cores']}, {one.samples}", *map(one.text, PERCENTILES),
                      one.ratio("p50")) for one in contestants(case)]
    return lines


def comparison_table(part: Json) -> list[str]:
    lines = head("case", "sent with", "cores, samples", "p50 or rate", "p99", "against", "ratio of p50 or rate")
    for case in part["results"]:
        key = "messages" if case["kind"] == "one way" else "p50"
        lines += [row(case["name"], one.name, f"{case['cores']}, {one.samples}", one.text(key), one.text("p99"),
                      one.against or NONE, one.ratio(key)) for one in contestants(case)]
    return lines


def goodput_table(part: Json) -> list[str]:
    """A column for each loss. The raw device is left out, because it repairs nothing."""
    cases = part["results"]
    columns = [{one.name: one for one in contestants(case)[1:]} for case in cases]
    lines = head("sent with", *(f"{case['loss_percent']:g}% loss ({case['cores']})" for case in cases))
    for name in {name: None for column in columns for name in column}:
        lines.append(row(name, *(column[name].text("messages") if name in column else NONE for column in columns)))
    return lines


def settings(parts: list[Json]) -> list[str]:
    found = {f"- **{markdown(peer['name'])}**, on `{case['medium'].replace('bridge', 'udp')}`: "
             f"{markdown(peer['setting'])}.": None
             for part in parts for case in part["results"] for peer in case["peers"]
             if not peer["is_bowline"] and "setting" in peer}
    return ["", "The other products were set up as follows:", "", *found] if found else []


def headline_contestants(case: Optional[Json]) -> dict[str, Contestant]:
    """Each figure of a product is that of its best setting."""
    if not case:
        return {}
    _, unicast, *others = contestants(case)
    found = {"Bowline unicast": unicast}
    for one in others:
        if one.is_outside:
            product = product_of(one.name)
            so_far = found.get(product, one).medians
            best = {key: (max if key == "messages" else min)(value, so_far.get(key, value))
                    for key, value in one.medians.items()}
            found[product] = dataclasses.replace(one, medians={**so_far, **best})
    return {name: one for name, one in found.items() if one.medians}


def best_others(found: dict[str, Contestant], key: str) -> set[str]:
    """The other product that has the best figure, if any has one."""
    figures = {name: one.medians[key] for name, one in found.items() if one.is_outside}
    return set(sorted(figures, key=figures.__getitem__, reverse=key == "messages")[:1])
