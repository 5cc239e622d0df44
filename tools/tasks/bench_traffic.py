"""The manual's tables of realistic traffic. Each comes with a sentence that introduces it."""

from bench_figures import Json, table
from bench_side_by_side import NOBODY, RATE, contestants, names_in


def subject_of(case: Json) -> str:
    """The part whose table is followed by the one with this case."""
    if case["name"].endswith(("rare orders", "after silence")):
        return "tick-to-trade"
    return "devices" if case["name"].endswith("dedicated mode") else "comparison"


def with_subject(part: Json, subject: str) -> Json:
    return {**part, "results": [case for case in part["results"] if subject_of(case) == subject]}


def introduced(sentence: str, lines: list[str]) -> list[str]:
    return [sentence, "", *lines] if lines else []


def orders_table(part: Json) -> list[str]:
    """A sample has too few orders for a higher percentile."""
    keys = ("p50", "p90")
    rows = [[case["medium"], case["name"].partition(", ")[2], name, *map(one.text, keys), one.ratio("p50")]
            for case in part["results"] for name, one in contestants(case).items()]
    return introduced("Here, [orders are rare, or follow a silence](BENCHMARKING.md#rare-orders).",
                      table(["device", "traffic", "set-up", *keys, "p50 ratio"], rows, labels=3))


def rates_table(part: Json) -> list[str]:
    """A column for each kind of traffic, and a row for each device and contestant."""
    found = {(case["medium"], case["name"].partition(" one way ")[2]): contestants(case) for case in part["results"]}
    titles = list({title: None for _, title in found})
    rows = []
    for medium in {medium: None for medium, _ in found}:
        columns = [found.get((medium, title), {}) for title in titles]
        rows += [[medium, name, *(column.get(name, NOBODY).text(RATE) for column in columns)]
                 for name in names_in(columns)]
    return introduced("These are one-way rates with [mixed sizes](BENCHMARKING.md#mixed-sizes), and to\n"
                      "[several subscribers](BENCHMARKING.md#several-subscribers) that share one core.",
                      table(["device", "sent with", *titles], rows, labels=2))


def dedicated_table(part: Json) -> list[str]:
    rows = [[case["medium"], name, one.text(RATE), one.ratio(RATE)]
            for case in part["results"] for name, one in contestants(case).items()]
    return introduced("In [dedicated mode](BENCHMARKING.md#dedicated-mode), the worker takes one of the two cores. "
                      "Both applications share the other, so those\none-way rates are lower bounds. Unicast's ratio is "
                      "to the raw device, and all others are to unicast.",
                      table(["device", "sent with", "rate", "ratio"], rows, labels=2))
