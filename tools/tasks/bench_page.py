"""Makes the tables of PERFORMANCE.md and of the README from one report of `bowline bench`."""

import statistics
from typing import Optional

import bench_side_by_side
from bench_figures import Figure, Json, Row, journal_figures, journal_text, rows, scaled, topic_row, two_digits
from bench_side_by_side import NONE, best_others, headline_contestants

HEADLINE_MEDIA = {"host": "shared memory", "udp": "UDP sockets"}
DURABLE_ROWS = (
    ("A topic's round trip", "round trip with journals", "raw"),
    ("The same with a journal at both ends", "round trip with journals", "engine"),
    ("A commit on three replicas, in memory", "commit in memory", "engine"),
    ("The same, synced to disk", "synced commit", "engine"),
)
CORES = {  # the classes of bench/command/core_distance.hpp
    "adjacent": "adjacent cores",
    "near": "cores that share a cache",
    "far": "cores that share no cache",
    "remote": "one core on each host",
}


def machine(report: Json) -> str:
    facts = report["machine"]
    return f"a {'virtual ' if facts['virtual_machine'] else ''}machine with {facts['cpus']} CPUs ({facts['cpu']})"


def ratio_text(ratio: Optional[Figure]) -> str:
    if not ratio:
        return NONE
    if ratio.least <= 1 <= ratio.most:
        return "no clear difference"
    return f"{two_digits(ratio.median)} ({two_digits(ratio.least)} to {two_digits(ratio.most)})"


def topic_lines(found: list[Row]) -> list[str]:
    lines = []
    for row in filter(None, (topic_row(each.case) for each in found)):
        unicast = row.unicast
        lines.append(f"| {unicast.case['name']} | {unicast.cores}, {row.samples} | {unicast.text(row.topic)} | "
                     f"{unicast.text(unicast.engine) if unicast.engine else NONE} | {ratio_text(row.ratio)} | "
                     f"{ratio_text(row.one_stopped)} |")
    return lines and ["", "| as a topic | cores, pairs | topic | unicast | ratio | beside a stopped subscriber |",
                      "|---|---|---|---|---|---|", *lines]


def setup(report: Json) -> str:
    build = report["build"]
    return (f"{machine(report)} and {report['machine']['kernel']}, with commit {build['commit']}, "
            f"{build['compiler']} and `{build['flags']}`")


def origin(part: Json, described: Optional[Json] = None) -> str:
    """When and where `part` was measured. It does not repeat a setup that the page has `described` already."""
    is_same = described and setup(described) == setup(part)
    where = "the same machine and build as the first table" if is_same else setup(part)
    return f"on {part['when'].split()[0]} on {where}."


def journal_lines(report: Json, key: str, title: str) -> list[str]:
    journal = report.get(key)
    if not journal:
        return []
    lines = ["", f"### {title}", "",
             f"{title}, on {journal['file_system']}, {'was' if key == 'journal' else 'were'} measured "
             + origin(journal, report), "",
             "| case | pairs | Bowline | against | ratio |", "|---|---|---|---|---|"]
    for case in journal["cases"]:
        *figures, ratio = journal_figures(case)
        own, raw = (journal_text(case, figure) if figure else NONE for figure in figures)
        lines.append(f"| {case['name']} | {len(case['pairs'])} | {own} | {case['against']}: {raw} | "
                     f"{ratio_text(ratio)} |")
    return lines


def side_by_side_lines(report: Json) -> list[str]:
    lines = []
    if trading := report.get("tick_to_trade"):
        lines += ["", "### Tick to trade", "",
                  f"[Tick to trade](BENCHMARKING.md#tick-to-trade) was measured {origin(trading, report)}",
                  *bench_side_by_side.tick_to_trade_table(trading)]
    if cold := report.get("cold_start"):
        case = cold["results"][0]
        lines += ["", "### Cold start", "",
                  f"The [cold start](BENCHMARKING.md#cold-start) was measured {origin(cold, report)} "
                  f"Each sample is the first {cold['sample_ms']:,} ms of {case['size']} B messages at "
                  f"{case['rate']:,.0f} a second.",
                  *bench_side_by_side.cold_start_table(cold)]
    if comparison := report.get("comparison"):
        lines += ["", "### Beside other products", "",
                  "The [comparison](BENCHMARKING.md#comparing-with-another-product) was measured "
                  + origin(comparison, report),
                  *bench_side_by_side.comparison_table(comparison)]
    if goodput := report.get("goodput"):
        lines += ["", "### Goodput under loss", "",
                  f"[Goodput](BENCHMARKING.md#goodput-under-loss) was measured {origin(goodput, report)} "
                  f"The figures are messages of {goodput['results'][0]['size']:,} B.",
                  *bench_side_by_side.goodput_table(goodput)]
    return lines + bench_side_by_side.settings([part for part in (cold, comparison, goodput) if part])


def table(report: Json) -> str:
    found = rows(report)
    lines = [f"Measured {origin(report)}", "",
             "| case | cores, pairs | Bowline | raw device | ratio | others |", "|---|---|---|---|---|---|"]
    for row in found:
        own, raw = (row.text(figure) if figure else NONE for figure in (row.engine, row.raw))
        others = ", ".join(f"{name} {row.text(figure)}" for name, figure in row.others)
        name = row.case["name"] + (", p99" if row.metric == "p99" else "")
        lines.append(f"| {name} | {row.cores}, {row.pairs} | {own} | {raw} | {ratio_text(row.ratio)} | {others} |")
    lines += topic_lines(found)
    shown = {row.case["name"] for row in found}
    if left_out := [case["name"] for case in report["results"] if case["name"] not in shown]:
        lines += ["", f"Too noisy to show: {'; '.join(left_out)}."]
    lines += side_by_side_lines(report) + journal_lines(report, "journal", "The journal")
    return "\n".join(lines + journal_lines(report, "durable", "Durable messages")) + "\n"


def durable_headline(report: Json) -> list[str]:
    """The README's second table. Like a cold start, it shows medians however far apart the samples are."""
    durable = report.get("durable")
    if not durable:
        return []
    pairs = {case["name"]: case["pairs"] for case in durable["cases"]}
    lines = [bench_side_by_side.row(title, *(
        scaled(statistics.median(pair[side] for pair in pairs[f"{name}, {figure}"]), ("ns", "µs", "ms", "s"))
        for figure in ("p50", "p99"))) for title, name, side in DURABLE_ROWS if f"{name}, p50" in pairs]
    return ["", "With a journal or replicas, on shared memory and at a fixed rate:",
            *bench_side_by_side.head("Case", "Median", "p99"), *lines]


def headline(report: Json) -> str:
    """The README's table. It has only figures of the comparison, because other runs are not comparable with those.
    Of the other products, it shows those that are the best of them in some column."""
    comparison = report.get("comparison") or {"results": []}
    cases = {case["name"]: case for case in comparison["results"]}
    lines = []
    for medium, transport in HEADLINE_MEDIA.items():
        trip, flood = (cases.get(f"{medium} {kind} 64 B") for kind in ("round trip", "one way"))
        if not trip:
            continue
        note = f" ({CORES[flood['cores']]})" if flood and flood["cores"] != trip["cores"] else ""
        trips, floods = headline_contestants(trip), headline_contestants(flood)
        rates = {name: f"{two_digits(one.medians['messages'] / 1e6)} million{note}" for name, one in floods.items()}
        best = best_others(trips, "p50") | best_others(trips, "p99") | best_others(floods, "messages")
        lines += [bench_side_by_side.row(transport, name, one.text("p50"), one.text("p99"), rates.get(name, NONE))
                  for name, one in trips.items() if name in best or not one.is_outside]
    if not lines:
        raise SystemExit("the report has no comparison of 64-byte round trips: measure again, with --compare")
    head = bench_side_by_side.head("Transport", "Sent with", "Median round trip", "p99", "Messages per second")
    return "\n".join([f"64-byte messages between warm processes, on {machine(comparison)}:", *head, *lines,
                      *durable_headline(report)]) + "\n"
