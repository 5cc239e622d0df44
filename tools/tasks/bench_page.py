"""Makes BENCHMARKING.md's table, and the README's figures and plot, of one report of `bowline bench`."""

import html
from typing import Optional

import bench_side_by_side
from bench_figures import (Figure, Json, Row, each_distance, journal_figures, journal_text, plain, round_trip_p99,
                           rows, topic_row, two_digits)
from bench_side_by_side import NONE, headline_contestants

MEDIA = {
    "host": "shared memory (host)",
    "memif": "shared memory (DPDK's memif)",
    "udp": "kernel sockets (udp)",
    "veth": "veth (Bowline on af_packet)",
    "af_xdp": "veth (Bowline on af_xdp)",
    "device": "the link between two hosts",
}
HEADLINE_MEDIA = ("host", "af_xdp", "udp", "device")
CORES = {  # the classes of tools/bench/core_distance.hpp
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


def origin(report: Json) -> str:
    build = report["build"]
    return (f"on {report['when'].split()[0]} on {machine(report)} and {report['machine']['kernel']}, with "
            f"commit {build['commit']}, {build['compiler']} and `{build['flags']}`.")


def journal_lines(journal: Optional[Json]) -> list[str]:
    if not journal:
        return []
    lines = ["", f"The journal, on {journal['file_system']}, was measured {origin(journal)}", "",
             "| case | pairs | Bowline | against | ratio |", "|---|---|---|---|---|"]
    for case in journal["cases"]:
        *figures, ratio = journal_figures(case)
        own, raw = (journal_text(case, figure) if figure else NONE for figure in figures)
        lines.append(f"| {case['name']} | {len(case['pairs'])} | {own} | {case['against']}: {raw} | "
                     f"{ratio_text(ratio)} |")
    return lines


def side_by_side_lines(report: Json) -> list[str]:
    lines = []
    if cold := report.get("cold_start"):
        case = cold["results"][0]
        lines += ["", f"The [cold start](#cold-start) was measured {origin(cold)} Each sample is the first "
                  f"{cold['sample_ms']:,} ms of {case['size']} B messages at {case['rate']:,.0f} a second.",
                  *bench_side_by_side.cold_start_table(cold)]
    if comparison := report.get("comparison"):
        lines += ["", f"The [comparison](#comparing-with-another-product) was measured {origin(comparison)}",
                  *bench_side_by_side.comparison_table(comparison)]
    return lines + bench_side_by_side.settings([part for part in (cold, comparison) if part])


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
    return "\n".join(lines + side_by_side_lines(report) + journal_lines(report.get("journal"))) + "\n"


def place(medium: str, cores: str) -> str:
    return f"{MEDIA.get(medium, medium)}, {CORES.get(cores, cores)}"


def setup(row: Row) -> str:
    return place(row.case["medium"], row.cores)


def cold_start_headline(report: Json) -> list[str]:
    """The README's second table. Its rates are those of the comparison."""
    cold = report.get("cold_start") or {"results": []}
    floods = {case["name"]: case for case in (report.get("comparison") or {}).get("results", [])}
    lines = []
    for case in (case for case in cold["results"] if case["medium"] in HEADLINE_MEDIA):
        flood = floods.get(f"{case['medium']} one way {case['size']} B")
        note = f" ({CORES[flood['cores']]})" if flood and flood["cores"] != case["cores"] else ""
        rates = {name: f"{two_digits(one.medians['messages'] / 1e6)} million{note}"
                 for name, one in headline_contestants(flood).items()}
        lines += [bench_side_by_side.row(place(case["medium"], case["cores"]), name,
                                         *map(one.text, ("p50", "p99", "p99.9")), rates.get(name, NONE))
                  for name, one in headline_contestants(case).items()]
    if not lines:
        return []
    where = "the same kind of machine" if machine(cold) == machine(report) else machine(cold)
    return ["", f"The next table shows a cold start on {where}. Two new processes exchange "
            f"{cold['results'][0]['rate']:,.0f} messages a second, and every round trip counts, from the first on. "
            "The last column comes from a separate run at full speed.",
            *bench_side_by_side.head("Transport", "Sent with", "Median round trip", "p99", "p99.9",
                                     "Messages per second from one core"), *lines]


def headline(report: Json) -> str:
    """The README's table. Each distance between the cores has its own row, since it changes the times severalfold."""
    found = rows(report)
    trips = plain(found, "round trip")
    if not trips:
        raise SystemExit("the report has no steady round trip of 64 bytes: measure again, on a quiet machine")
    shown = [trip for trip in trips if trip.case["medium"] in HEADLINE_MEDIA] or trips
    rates = {setup(row): f"{two_digits(row.engine.median / 1e6)} million"
             for flood in plain(found, "one way") for row in each_distance(flood.case) if row.engine}
    lines = [f"Measured with 64-byte messages on {machine(report)}:", "",
             "| Transport | Median round trip | p99 round trip | Median of the raw device | "
             "Messages per second from one core |", "|---|---|---|---|---|"]
    for row in (row for trip in shown for row in each_distance(trip.case) if row.engine):
        times = (row.text(figure) if figure else NONE for figure in (row.engine, round_trip_p99(row), row.raw))
        lines.append(f"| {setup(row)} | {' | '.join(times)} | {rates.get(setup(row), NONE)} |")
    return "\n".join(lines + cold_start_headline(report)) + "\n"


def plot(report: Json) -> str:
    """SVG. It has a background of its own, since it cannot know the page's."""
    width, left, longest, line = 640, 190, 370, 20
    shapes: list[str] = []

    def text(x: float, y: int, words: str, more: str = "") -> None:
        shapes.append(f'<text x="{x:.0f}" y="{y}"{more}>{html.escape(words, quote=False)}</text>')

    y = 28
    text(16, y, "Round trip of 64 bytes, median. Shorter is better; each group has its own scale.")
    for row in plain(rows(report), "round trip"):
        named: list[tuple[str, Optional[Figure], str]] = [
            ("Bowline", row.engine, "#0969da"), ("raw device", row.raw, "#57606a"),
            *((name, figure, "#afb8c1") for name, figure in row.others)]
        bars = sorted((figure.median, name, row.text(figure), colour) for name, figure, colour in named if figure)
        y += line + 12
        text(16, y, f"Over {setup(row)}", ' font-weight="bold"')
        for median, name, label, colour in bars:
            y += line
            length = max(1.0, longest * median / bars[-1][0])
            text(left - 8, y, name, ' text-anchor="end"')
            shapes.append(f'<rect x="{left}" y="{y - 12}" width="{length:.0f}" height="14" fill="{colour}"/>')
            text(left + length + 6, y, label)
    height = y + 18
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
        'font-family="sans-serif" font-size="13" fill="#1f2328">',
        f'<rect x="0.5" y="0.5" width="{width - 1}" height="{height - 1}" rx="6" fill="#ffffff" stroke="#d0d7de"/>',
        *shapes, "</svg>", ""])
