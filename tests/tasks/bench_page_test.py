"""What the manual shows of a report of `bowline bench`, and what it leaves out."""

import pathlib
import sys
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools/tasks"))
import bench_figures  # noqa: E402
import bench_page  # noqa: E402
import bench_report  # noqa: E402


def around(median, spread=0.1):
    return {"median": median, "min": median * (1 - spread), "max": median * (1 + spread)}


def other(name, ns, samples=3):
    return {"name": name, "samples": samples, "rtt_ns": {"p50": around(ns)}}


def trips(engine=around(400), ratio=around(1.3), pairs=5, cores="near", peers=()):
    return {"cores": cores, "class_pairs": pairs, "engine": {"rtt_ns": {"p50": engine}},
            "raw": {"rtt_ns": {"p50": around(300)}}, "ratios": {"p50": ratio}, "peers": list(peers)}


def flood(**more):
    return {"cores": "near", "class_pairs": 5, "engine": {"msgs_per_s": around(52e6)},
            "raw": {"packets_per_s": around(26e6)}, "ratios": {"messages": around(2)}, "peers": [], **more}


def case(*classes, medium="host", kind="round trip", loss=0):
    return {"name": f"{medium} {kind} 64 B", "medium": medium, "kind": kind, "loss_percent": loss,
            "classes": list(classes)}


def report(*cases):
    return {"when": "2026-01-02 03:04:05 UTC", "results": list(cases),
            "machine": {"cpu": "Z80", "cpus": 2, "virtual_machine": True, "kernel": "Linux 6"},
            "build": {"commit": "1234567", "compiler": "g++ 12", "flags": "-O3"}}


def lines(name, whole):
    """A part's table, and the line that says where it is from."""
    return [line for line in bench_page.part_lines(name, bench_page.parts_of(whole)) if line and "|---" not in line]


def rows(*cases, **parts):
    return lines("devices", {**report(*cases), **parts})[1:-1]


def durable(*names):
    pairs = [{"engine": ns, "raw": 1000} for ns in (1100, 1200, 1200, 1300, 9e5)]
    cases = [{"name": name, "unit": "ns", "pairs": pairs} for name in names]
    return {**report(), "file_system": "XFS", "cases": cases}


def script(*figures):
    return {**report(), "stores": bench_report.script_part(list(figures))}


def tail(ns):
    return {"rtt_ns": {key: around(ns * times) for times, key in enumerate(("p50", "p99", "p99.9", "max"), 1)}}


def entrant(name, figures, samples=5, **more):
    return {"name": name, "samples": samples, "against": "unicast", "is_bowline": name.startswith("topic"),
            "setting": "v1 <fast>", "ratios": {"p50": {**around(1.05), "samples": samples}}, **figures, **more}


def side_by_side(figures, *peers, **more):
    one = {**case(), **figures, "size": 64, "rate": 20000.0, "peers": list(peers), **more}
    return {**report(one), "sample_ms": 1000}


def round_trips(*peers):
    return side_by_side({"cores": "near", "class_pairs": 5, "engine": tail(400), "raw": tail(300),
                         "ratios": {"p50": around(1.3)}}, *peers)


def compared(*peers):
    times = round_trips(*peers)
    rates = side_by_side(flood(), *(entrant(peer["name"], {"msgs_per_s": around(60e6 + 1e7 * at)})
                                    for at, peer in enumerate(peers)), name="host one way 64 B", kind="one way")
    return {**rates, "results": times["results"] + rates["results"]}


class SideBySide(unittest.TestCase):
    def test_a_name_stays_text_and_no_row_is_empty(self):
        part = round_trips(entrant("A|B", tail(500)), entrant("topic", tail(500)),
                           entrant("rare", tail(100), samples=2), entrant("failed", {}, samples=0))
        self.assertEqual([line.split(" | ")[1] for line in lines("comparison", {"comparison": part})[1:-1]],
                         ["raw device", "unicast", "topic", r"A\|B"])

    def test_the_comparison_has_one_row_for_a_contestant_and_no_empty_column(self):
        part = compared(entrant("X", tail(200)))
        part["results"][1]["cores"] = "far"
        found = lines("comparison", {"comparison": part})
        self.assertEqual(found[0], "| device | sent with | round trip | ratio | p99 | rate |")
        self.assertEqual(found[3], "| host | X | 200 ns | 1.1 (0.95–1.2) | 400 ns | 60 M/s |")
        self.assertTrue(found[4].endswith("Cores: near. Far: host one way 64 B."))

    def test_a_case_without_a_valid_round_is_left_out(self):
        part = side_by_side({"cores": None, "class_pairs": 0, "engine": None, "raw": None, "ratios": None})
        for name, key in ("comparison", "comparison"), ("goodput", "goodput"):
            self.assertIn("has no figures", lines(name, {key: part})[0])

    def test_tick_to_trade_has_a_plain_row_and_a_desk_row(self):
        part = round_trips(entrant("desk", tail(500), is_bowline=True))
        part["results"][0].update(medium="memif", engine_name="plain")
        self.assertEqual(lines("tick-to-trade", {"tick_to_trade": part})[2:4], [
            "| memif | plain | 400 ns | 800 ns | 1.2 µs | 1.3 (1.2–1.4) |",
            "| memif | desk | 500 ns | 1.0 µs | 1.5 µs | 1.1 (0.95–1.2) |"])

    def test_goodput_has_a_column_for_each_loss(self):
        clean, lossy = (side_by_side(flood(), *peers, medium="bridge", kind="one way", loss_percent=loss)
                        for loss, peers in ((0, []), (0.1, [entrant("J", {"msgs_per_s": around(7000)})])))
        self.assertEqual(lines("goodput", {"goodput": {**clean, "results": clean["results"] + lossy["results"]}})[:3], [
            "| sent with | 0% loss | 0.1% loss |", "| unicast | 52 M/s | 52 M/s |", "| J | – | 7.0 k/s |"])


class Traffic(unittest.TestCase):
    def lines_after(self, name: str, cores: str = "near") -> list[str]:
        """The table that follows a part that has no figures. Its last line is only about its own cases."""
        def one(name: str, figures: dict[str, object], **more: object) -> dict[str, object]:
            return {"name": name, "medium": name.split()[0], "kind": "one way" if "one way" in name else "round trip",
                    "size": 64, "size_min": 64, "subscribers": 1, **figures, **more}

        rate = {"msgs_per_s": around(7e6)}
        part = report(
            one("udp one way 32 to 96 B", flood(peers=[entrant("X", rate), entrant("topic", rate)]), size_min=32),
            one("udp one way 64 B, 4 subscribers", flood(), subscribers=4, engine_name="topic"),
            one("memif tick to trade 64 B, rare orders", trips(cores="far"), engine_name="plain"),
            one("memif one way 64 B, dedicated mode", flood(peers=[entrant("receiver", rate)])))
        found = lines(name, bench_report.merged({"results": [], "traffic": part}, {}))
        self.assertIn("has no figures", found[0])
        self.assertEqual(found[-1],
                         f"`bench/figures.sh traffic`: 2026-01-02, machine A, commit 1234567. Cores: {cores}.")
        return found[2:-1]

    def test_rates_follow_the_comparison(self) -> None:
        self.assertEqual(self.lines_after("comparison"), [
            "| device | sent with | 32 to 96 B | 64 B, 4 subscribers |", "| udp | raw device | 26 M/s | 26 M/s |",
            "| udp | unicast | 52 M/s | – |", "| udp | topic | 7.0 M/s | 52 M/s |", "| udp | X | 7.0 M/s | – |"])

    def test_rare_orders_follow_tick_to_trade(self) -> None:
        self.assertEqual(self.lines_after("tick-to-trade", "far")[1:], [
            "| memif | rare orders | raw device | 300 ns | – |",
            "| memif | rare orders | plain | 400 ns | 1.3 (1.2–1.4) |"])

    def test_dedicated_mode_follows_the_devices(self) -> None:
        self.assertEqual(self.lines_after("devices")[2:], [
            "| memif | unicast | 52 M/s | 2.0 (1.8–2.2) |", "| memif | receiver | 7.0 M/s | – |"])


class Headline(unittest.TestCase):
    def test_it_leads_with_a_dpdk_device_and_prefers_a_commit_on_packets(self):
        whole = report(case({**trips(), "engine": tail(400), "raw": tail(300)}, medium="memif"))
        whole["durable"] = durable("commit in memory, p50")
        self.assertEqual(bench_page.headline(whole).splitlines()[4:], [
            "| Round trip, memif | near | 400 ns | 800 ns | 300 ns | 600 ns |",
            "| Commit on three replicas, shared memory | – | 1.2 µs | – | 1.0 µs | – |"])
        whole["durable"] = durable("commit in memory, p50", "commit in memory on udp, p50",
                                   "commit in memory on udp, p99")
        self.assertEqual(bench_page.headline(whole).splitlines()[5:],
                         ["| Commit on three replicas, UDP | – | 1.2 µs | 1.2 µs | 1.0 µs | 1.0 µs |"])

    def test_it_has_mixed_sizes_dedicated_mode_and_the_best_of_aerons_settings_also_where_that_wins(self):
        def rates(name, peers):
            return {**flood(peers=[entrant(it, {"msgs_per_s": around(rate)}) for it, rate in peers.items()]),
                    "name": name}

        part = compared(entrant("Aeron 1, small", tail(200)), entrant("Aeron 1, large", tail(250)),
                        entrant("Other", tail(900)))
        traffic = report(rates("host one way 32 to 96 B", {"Aeron 1, small": 53e6, "Aeron 1, large": 54e6,
                                                           "unicast, all 64 B": 99e6}),
                         rates("memif one way 64 B, dedicated mode", {"dedicated sender, shared core": 9e6}))
        whole = {**report(case(trips(), medium="memif")), "comparison": part, "traffic": traffic}
        self.assertEqual(bench_page.headline(whole).splitlines()[-5:], [
            "| Case | Cores | Bowline | Aeron 1 |", "|---|---|---|---|",
            "| Median round trip, shared memory | near | 400 ns | 200 ns |",
            "| Rate, 32–96 B, shared memory | near | 52 M/s | 54 M/s |",
            "| Rate, memif, dedicated mode | near | 9.0 M/s | – |"])

    def test_a_report_without_its_cases_is_refused(self):
        with self.assertRaisesRegex(SystemExit, "run bench/figures.sh"):
            bench_page.headline(report(case(trips())))


class Scripts(unittest.TestCase):
    def test_a_time_that_another_table_has_is_a_ratio_within_the_rounds(self):
        whole = script({"name": "p50", "unit": "ns", "against": "C++", "samples": {"C++": [1, 2, 4], "J": [2, 4, 9]}},
                       {"name": "pause", "unit": "ns", "samples": {"J": [3e6]}},
                       {"name": "failed", "unit": "ns", "against": "C++", "samples": {"C++": [1], "J": []}})
        self.assertEqual(lines("stores", whole)[:-1],
                         ["| figure | C++ | J |", "| p50 | 1 | 2.0 (2.0–2.2) |", "| pause | – | 3.0 ms |"])

    def test_a_count_keeps_its_unit(self):
        whole = script({"name": "bytes", "unit": "% of all", "samples": {"measured": [1.93]}})
        self.assertEqual(lines("stores", whole)[1], "| bytes | 1.9% of all |")

    def test_without_git_the_commit_is_unknown(self):
        with mock.patch.dict("os.environ", PATH=""):
            self.assertEqual(bench_report.script_part([])["build"], {"commit": "unknown"})

    def test_a_part_replaces_only_itself(self):
        kept = {**report(case(trips())), "stores": "old", "market": "kept", "durable": "kept"}
        self.assertEqual(bench_report.merged({"results": [], "stores": "new", "durable": None}, kept),
                         {**kept, "stores": "new"})

    def test_only_the_rounds_that_no_page_needs_are_dropped(self):
        part, commits = {"results": [{"name": "x", "pairs": [1]}]}, durable("x")
        self.assertEqual(bench_report.without_rounds({**part, "goodput": part, "durable": commits, "journal": None}),
                         {"results": [{"name": "x"}], "goodput": {"results": [{"name": "x"}]}, "durable": commits,
                          "journal": None})


class BenchPage(unittest.TestCase):
    def test_a_row_has_every_other_that_wins_or_else_the_best(self):
        self.assertEqual(rows(case(trips(peers=[other("slow", 6400), other("b", 290), other("a", 280)]))),
                         ["| host round trip 64 B | 400 ns | 300 ns | 1.3 (1.2–1.4) | a 280 ns, b 290 ns |"])
        self.assertIn("| slow 500 ns |", rows(case(trips(peers=[other("slower", 600), other("slow", 500)])))[0])

    def test_a_topic_has_a_column(self):
        topic = {"samples": 4, "msgs_per_s": around(39e6)}
        self.assertEqual(rows(case(flood(topic=topic), kind="one way")),
                         ["| host one way 64 B | 52 M/s | 26 M/s | 2.0 (1.8–2.2) | 39 M/s |"])

    def test_a_case_of_the_comparison_stands_only_there(self):
        found = rows(case(trips()), case(trips(), medium="memif"), comparison=compared())
        self.assertEqual([row.split()[1] for row in found], ["memif"])

    def test_a_ratio_has_the_range_of_the_middle_half_unless_that_is_wide(self):
        wide = {"median": 8.2, "min": 0.0032, "max": 1300}
        self.assertTrue(rows(case(trips(ratio=wide)))[0].endswith("| unsteady |"))
        self.assertTrue(rows(case(trips(ratio={**wide, "q1": 8, "q3": 9})))[0].endswith("| 8.2 (8.0–9.0) |"))

    def test_a_figure_of_too_few_samples_is_left_out(self):
        few = [other("rare", 1, samples=2), {"name": "failed", "samples": 0}]
        self.assertEqual(rows(case(trips(pairs=2)), case(medium="udp"), case(trips(peers=few), medium="memif")),
                         ["| memif round trip 64 B | 400 ns | 300 ns | 1.3 (1.2–1.4) |"])

    def test_under_loss_there_is_no_raw_device(self):
        self.assertEqual(rows(case(flood(), medium="bridge", kind="one way", loss=5)),
                         ["| bridge one way 64 B | 52 M/s |"])

    def test_a_row_is_of_one_distance_the_one_with_most_figures(self):
        far = trips(engine=around(900), cores="far", peers=[other("x", 1000)])
        _, row, origin = lines("devices", report(case(trips(pairs=9), far)))
        self.assertIn("| 900 ns |", row)
        self.assertIn("Cores: far.", origin)

    def test_a_synced_commit_stands_beside_the_disk(self):
        found = lines("commit", {"durable": durable("synced commit, p50 beside the disk", "synced commit, p99")})
        self.assertEqual(found[1:], ["| synced, host | 1.2 µs | 1.0 µs | 1.2 (1.2–1.3) | 1.2 µs |",
                                     "`bench/figures.sh commit`: 2026-01-02, machine A, XFS, commit 1234567."])

    def test_figures_have_two_digits_in_the_fitting_unit(self):
        self.assertEqual([bench_figures.scaled(ns, ("ns", "µs")) for ns in (9.94, 9.96, 994, 996, 12_345, 2e6)],
                         ["9.9 ns", "10 ns", "990 ns", "1.0 µs", "12 µs", "2000 µs"])

    def test_each_machine_is_described_once(self):
        page = "".join(f"<!-- generated: {name} -->\nold\n<!-- end -->\n" for name in ("machines", *bench_page.PARTS))
        whole = {**report(case(trips())), "tick_to_trade": round_trips()}
        self.assertEqual(bench_page.with_tables(page, whole).count("Z80"), 1)
        whole["tick_to_trade"]["machine"]["kernel"] = "Linux 7"
        filled = bench_page.with_tables(page, whole)
        self.assertEqual(filled.count("Z80"), 2)
        self.assertIn("`bench/figures.sh tick-to-trade`: 2026-01-02, machine A", filled)
        self.assertIn("`bench/figures.sh devices`: 2026-01-02, machine B", filled)
        self.assertNotIn("\nold\n", filled)

    def test_a_page_that_lacks_a_part_is_refused(self):
        with self.assertRaisesRegex(SystemExit, "missing or unknown: commit, comparison"):
            bench_page.with_tables("", report())


if __name__ == "__main__":
    unittest.main()
