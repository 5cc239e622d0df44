"""Makes the generated parts of PERFORMANCE.md and of the README from bench/report.json."""

import collections
import re
from collections.abc import Callable

import bench_side_by_side
import bench_tables
import bench_traffic
from bench_figures import NONE, Json, table
from bench_report import SCRIPTS
from bench_side_by_side import NOBODY, RATE, RAW, best_text, case_named, contestants, product_of

# By the names that bench/figures.sh gives the parts: the key in the report, and what makes the table.
PARTS: dict[str, tuple[str, Callable[[Json], list[str]]]] = {
    "tick-to-trade": ("tick_to_trade", bench_side_by_side.tick_to_trade_table),
    "devices": ("devices", lambda part: bench_tables.devices_table(part["results"])),
    "commit": ("durable", bench_tables.commit_table),
    "comparison": ("comparison", bench_side_by_side.comparison_table),
    "goodput": ("goodput", bench_side_by_side.goodput_table),
    "journal": ("journal", bench_tables.journal_table),
    **{name: (name, bench_tables.script_table) for name in SCRIPTS},
}
# The part `traffic` has no place of its own. Each of its tables follows that of the part with the same subject.
TRAFFIC: dict[str, Callable[[Json], list[str]]] = {"tick-to-trade": bench_traffic.orders_table,
                                                   "devices": bench_traffic.dedicated_table,
                                                   "comparison": bench_traffic.rates_table}
GENERATED = re.compile(r"^(<!-- generated: (\S+) -->\n).*?^(<!-- end -->)$", re.MULTILINE | re.DOTALL)


def parts_of(report: Json) -> dict[str, Json]:
    """Those that were measured, by name."""
    cases = bench_tables.device_cases(report)
    whole: Json = {**report, "devices": {**report, "results": cases} if cases else None}
    keys = {**{name: key for name, (key, _) in PARTS.items()}, "traffic": "traffic"}
    return {name: whole[key] for name, key in keys.items() if whole.get(key)}


def machine(part: Json) -> str:
    facts = part["machine"]
    return f"a {'virtual ' if facts['virtual_machine'] else ''}machine with {facts['cpus']} CPUs ({facts['cpu']})"


def setup(part: Json) -> str:
    return f"{machine(part)} and {part['machine']['kernel']}"


def machines(parts: dict[str, Json]) -> dict[str, str]:
    """A letter for each setup."""
    return {words: chr(ord("A") + at) for at, words in enumerate({setup(part): None for part in parts.values()})}


def machine_lines(parts: dict[str, Json]) -> list[str]:
    lines = []
    for words, letter in machines(parts).items():
        builds = {f"{part['build']['compiler']} and `{part['build']['flags']}`": None for part in parts.values()
                  if setup(part) == words and "compiler" in part["build"]}
        lines.append(f"- Machine {letter} is {words}." + (f" The build used {', or '.join(builds)}." if builds else ""))
    return lines


def cores(cases: list[Json]) -> str:
    known = [case for case in cases if case.get("cores")]
    if not known:
        return ""
    usual = collections.Counter(case["cores"] for case in known).most_common(1)[0][0]
    others = collections.defaultdict(list)
    for case in known:
        if case["cores"] != usual:
            others[case["cores"]].append(case["name"])
    return f" Cores: {usual}." + "".join(f" {it.capitalize()}: {'; '.join(names)}." for it, names in others.items())


def with_origin(name: str, part: Json | None, make_table: Callable[[Json], list[str]],
                parts: dict[str, Json]) -> list[str]:
    """A table of that part, and the line that says where it is from. Empty without figures."""
    if not part or not (lines := make_table(part)):
        return []
    disk = f", {part['file_system']}" if "file_system" in part else ""
    return [*lines, "", f"`bench/figures.sh {name}`: {part['when'].split()[0]}, machine {machines(parts)[setup(part)]}"
                        f"{disk}, commit {part['build']['commit']}.{cores(part.get('results', []))}"]


def part_lines(name: str, parts: dict[str, Json]) -> list[str]:
    lines = (with_origin(name, parts.get(name), PARTS[name][1], parts)
             or [f"`bench/figures.sh {name}` measures this table. The report has no figures for it."])
    if name not in TRAFFIC or "traffic" not in parts:
        return lines
    traffic = with_origin("traffic", bench_traffic.with_subject(parts["traffic"], name), TRAFFIC[name], parts)
    return [*lines, "", *traffic] if traffic else lines


def with_tables(page: str, report: Json) -> str:
    """Fills what stands between `<!-- generated: NAME -->` and `<!-- end -->`."""
    parts = parts_of(report)
    missing = {"machines", *PARTS}.symmetric_difference(block.group(2) for block in GENERATED.finditer(page))
    if missing:
        raise SystemExit(f"PERFORMANCE.md: these generated parts are missing or unknown: {', '.join(sorted(missing))}")

    def filled(block: re.Match[str]) -> str:
        lines = machine_lines(parts) if block.group(2) == "machines" else part_lines(block.group(2), parts)
        return "\n".join([block.group(1), *lines, "", block.group(3)])
    return GENERATED.sub(filled, page)


def distance(case: Json | None) -> str:
    return (case or {}).get("cores") or NONE


def latency_table(parts: dict[str, Json]) -> list[str]:
    def row(title: str, case: Json | None, own: str) -> list[str]:
        found = contestants(case)
        return [title, distance(case),
                *(found.get(name, NOBODY).text(key) for name in (own, RAW) for key in ("p50", "p99"))]

    def commit(name: str, device: str) -> list[str]:
        p50, p99 = (bench_tables.paired(parts.get("commit"), f"{name}, {key}") for key in ("p50", "p99"))
        return [f"Commit on three replicas, {device}", NONE, p50[0], p99[0], p50[1], p99[1]]

    commits = [commit("commit in memory on udp", "UDP"), commit("commit in memory", "shared memory")]
    return table(["Case", "Cores", "Median", "p99", "Baseline's median", "Baseline's p99"], [
        row("Tick to trade, memif", case_named(parts.get("tick-to-trade"), "memif tick to trade 64 B"), "plain"),
        row("Round trip, memif", case_named(parts.get("devices"), "memif round trip 64 B"), "unicast"),
        *[found for found in commits if found[2] != NONE][:1]], labels=2)


def aeron_table(parts: dict[str, Json]) -> list[str]:
    """The rates are those with mixed sizes, which users get."""
    def row(title: str, part: str, name: str, key: str, own: str = "unicast") -> list[str]:
        case = case_named(parts.get(part), name)
        found = contestants(case)
        return [title, distance(case), found.get(own, NOBODY).text(key), *(best_text(found, it, key) for it in aerons)]

    media = {"host": "shared memory", "udp": "UDP", "memif": "memif"}
    aerons = sorted({product_of(name) for part in ("comparison", "traffic")
                     for case in parts.get(part, {}).get("results", []) for name in contestants(case)
                     if name.startswith("Aeron")}, key=lambda name: name.split()[-1])
    return table(["Case", "Cores", "Bowline", *aerons], [
        *(row(f"Median round trip, {media[it]}", "comparison", f"{it} round trip 64 B", "p50")
          for it in ("host", "udp")),
        *(row(f"Rate, 32–96 B, {media[it]}", "traffic", f"{it} one way 32 to 96 B", RATE) for it in media),
        row("Rate, memif, dedicated mode", "traffic", "memif one way 64 B, dedicated mode", RATE,
            "dedicated sender, shared core")], labels=2)


def headline(report: Json) -> str:
    """The README's tables. Each of their figures is also in PERFORMANCE.md, from the same measurement."""
    parts = parts_of(report)
    used = {machine(part) for name, part in parts.items()
            if name in ("tick-to-trade", "devices", "commit", "comparison", "traffic")}
    latencies = latency_table(parts)
    if not latencies:
        raise SystemExit("the report has no tick to trade, round trip on memif or commit: run bench/figures.sh")
    where = used.pop() if len(used) == 1 else "several machines"
    lines = [f"Messages have 64 B unless a row says otherwise. The figures are from {where}.", "",
             *latencies, "", *aeron_table(parts)]
    return "\n".join(lines).rstrip() + "\n"
