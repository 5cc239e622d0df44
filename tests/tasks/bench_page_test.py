"""What the manual shows of a report of `bowline bench`, and what it leaves out."""

import pathlib
import sys
import unittest
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools/tasks"))
import bench_figures  # noqa: E402
import bench_page  # noqa: E402
import bench_plot  # noqa: E402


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


def lines(*cases):
    return bench_page.table(report(*cases)).splitlines()[4:]


def tail(ns):
    return {"rtt_ns": {key: around(ns * times, 0.9) for times, key in enumerate(("p50", "p99", "p99.9", "max"), 1)}}


def entrant(name, figures, samples=5, **more):
    return {"name": name, "samples": samples, "against": "unicast", "is_bowline": name.startswith("topic"),
            "setting": "v1 <fast>", "ratios": {"p99": {**around(1.05), "samples": samples}}, **figures, **more}


def side_by_side(figures, *peers, **more):
    one = {**case(), **figures, "size": 64, "rate": 20000.0, "peers": list(peers), **more}
    return {**report(one), "sample_ms": 1000}


def cold_start(*peers):
    return side_by_side({"cores": "near", "class_pairs": 5, "engine": tail(400), "raw": tail(300),
                         "ratios": {"p99": around(1.3)}}, *peers)


class SideBySide(unittest.TestCase):
    def test_a_cold_start_has_a_row_for_each_contestant_however_noisy(self):
        cold = cold_start(entrant("topic", tail(500)), entrant("A|B", tail(100), samples=2))
        text = bench_page.table({**report(), "cold_start": cold})
        self.assertIn("the first 1,000 ms of 64 B messages at 20,000 a second", text)
        self.assertEqual([line for line in text.splitlines() if line.startswith(("| host", "- "))], [
            "| host | raw device | near, 5 | 300 ns | 600 ns | 900 ns | 1.2 µs | – | – |",
            "| host | unicast | near, 5 | 400 ns | 800 ns | 1.2 µs | 1.6 µs | raw device | 1.3 (1.2 to 1.4) |",
            "| host | topic | near, 5 | 500 ns | 1.0 µs | 1.5 µs | 2.0 µs | unicast | 1.1 (0.95 to 1.2) |",
            r"| host | A\|B | near, 2 | – | – | – | – | unicast | – |",
            r"- **A\|B**, on `host`: v1 \<fast\>."])

    def test_the_headline_has_the_best_of_another_products_settings_also_where_it_wins(self):
        small = tail(200)
        small["rtt_ns"]["p99"] = around(9000)
        times = cold_start(entrant("topic", tail(500)), entrant("X 1, small", small), entrant("X 1, large", tail(250)),
                           entrant("X 1, failed", {}, samples=0))
        rates = side_by_side(flood(), entrant("X 1, small", {"msgs_per_s": around(60e6)}),
                             entrant("X 1, large", {"msgs_per_s": around(70e6)}), name="host one way 64 B",
                             kind="one way")
        whole = {**report(case(trips())), "comparison": {**rates, "results": times["results"] + rates["results"]}}
        self.assertEqual(bench_page.headline(whole).splitlines()[4:], [
            "| shared memory | Bowline unicast | 400 ns | 800 ns | 52 million |",
            "| shared memory | X 1 | 200 ns | 500 ns | 70 million |"])
        self.assertIn("| host one way 64 B | X 1, small | near, 5 | 60 M/s | – | unicast |", bench_page.table(whole))
        rates["results"][0]["cores"] = "far"
        self.assertIn("| 70 million (cores that share no cache) |", bench_page.headline(whole))

    def test_the_headline_leaves_out_a_product_that_another_beats_in_every_column(self):
        steady = tail(900)
        steady["rtt_ns"]["p99"] = around(1)
        times = cold_start(entrant("Quick", tail(100)), entrant("Slow", tail(500)), entrant("Steady", steady))
        self.assertEqual([line.split(" | ")[1] for line in bench_page.headline({"comparison": times}).splitlines()[4:]],
                         ["Bowline unicast", "Quick", "Steady"])

    def test_a_program_that_was_warmed_up_is_marked_in_a_cold_start(self):
        cold = cold_start(entrant("J", tail(500), warmed_up=True))
        self.assertIn("| host | J (warmed up) |", bench_page.table({**report(), "cold_start": cold}))

    def test_tick_to_trade_has_a_plain_row_and_a_desk_row(self):
        part = cold_start(entrant("desk", tail(500)))
        part["results"][0].update(medium="memif", engine_name="plain", ratios={"p50": around(1.3)})
        self.assertIn("| memif | plain | near, 5 | 400 ns | 800 ns | 1.2 µs | 1.6 µs | 1.3 (1.2 to 1.4) |\n"
                      "| memif | desk | near, 5 | 500 ns |", bench_page.table({**report(), "tick_to_trade": part}))

    def test_goodput_has_a_column_for_each_loss(self):
        clean, lossy = (side_by_side(flood(), *peers, medium="bridge", kind="one way", loss_percent=loss)
                        for loss, peers in ((0, []), (0.1, [entrant("J", {"msgs_per_s": around(7000)})])))
        text = bench_page.table({**report(), "goodput": {**clean, "results": clean["results"] + lossy["results"]}})
        self.assertIn("| sent with | 0% loss (near) | 0.1% loss (near) |\n|---|---|---|\n"
                      "| unicast | 52 M/s | 52 M/s |\n| J | – | 7.0 k/s |\n", text)


class BenchPage(unittest.TestCase):
    def test_a_row_has_the_engine_the_raw_device_and_any_others_best_first(self):
        self.assertEqual(lines(case(trips(peers=[other("slow", 6400), other("new", 280)]))),
                         ["| host round trip 64 B | near, 5 | 400 ns | 300 ns | 1.3 (1.2 to 1.4) | "
                          "new 280 ns, slow 6.4 µs |"])

    def test_topics_have_a_table_of_their_own(self):
        topic = {"samples": 4, "msgs_per_s": around(39e6), "ratio": around(0.75), "one_stopped_ratio": around(1)}
        self.assertEqual(lines(case(flood(topic=topic), kind="one way"))[4:],
                         ["| host one way 64 B | near, 4 | 39 M/s | 52 M/s | 0.75 (0.68 to 0.83) | "
                          "no clear difference |"])
        for without in (None, {**topic, "samples": 2}):
            self.assertEqual(len(lines(case(flood(topic=without), kind="one way"))), 1)

    def test_a_figure_that_its_spread_swallows_is_left_out(self):
        self.assertEqual(lines(case(trips(engine=around(400, 0.5)))), ["", "Too noisy to show: host round trip 64 B."])

    def test_so_is_one_of_too_few_samples_or_none(self):
        self.assertEqual(lines(case(trips(pairs=2)), case(medium="udp"))[1],
                         "Too noisy to show: host round trip 64 B; udp round trip 64 B.")
        failed = {"name": "failed", "samples": 0}
        self.assertTrue(lines(case(trips(peers=[other("rare", 1, samples=2), failed])))[0].endswith("|  |"))

    def test_a_rare_message_is_judged_by_the_middle_half_of_its_samples(self):
        def rare(*times):
            pairs = [{"cores": cores, "engine": {"rtt_ns": {"p50": ns}}, "raw": {"rtt_ns": {"p50": 1000}}}
                     for cores, ns in [*(("near", ns) for ns in times), ("far", 1), ("far", 1)]]
            return {**case(trips(engine=around(400, 0.9)), kind="offered rate"), "rate": 200, "pairs": pairs}

        self.assertEqual(lines(rare(9000, 1100, 1200, 1400, 100)),
                         ["| host offered rate 64 B | near, 5 | 1.2 µs | 1.0 µs | 1.2 (1.1 to 1.4) |  |"])
        self.assertEqual(lines(rare(9000, 9000, 1200, 1100, 100))[1], "Too noisy to show: host offered rate 64 B.")

    def test_loss_is_not_said_to_make_traffic_faster(self):
        lossy = flood(baseline={"ratio": {"median": 1.24, "min": 0.88, "max": 1.4}})
        self.assertEqual(lines(case(lossy, medium="bridge", kind="one way", loss=5)),
                         ["| bridge one way 64 B | near, 5 | 52 M/s | – | no clear difference |  |"])

    def test_a_row_is_of_one_distance_the_one_with_most_figures(self):
        row = lines(case(trips(pairs=9), trips(engine=around(900), cores="far", peers=[other("x", 1000)])))[0]
        self.assertIn("| far, 5 | 900 ns |", row)

    def test_figures_have_two_digits_in_the_fitting_unit(self):
        self.assertEqual([bench_figures.scaled(ns, ("ns", "µs")) for ns in (9.94, 9.96, 994, 996, 12_345, 2e6)],
                         ["9.9 ns", "10 ns", "990 ns", "1.0 µs", "12 µs", "2000 µs"])

    def test_a_report_without_a_comparison_has_no_headline(self):
        with self.assertRaisesRegex(SystemExit, "measure again"):
            bench_page.headline(report(case(trips())))

    def test_a_machine_is_described_once(self):
        cold = cold_start()
        self.assertEqual(bench_page.table({**report(), "cold_start": cold}).count("Z80"), 1)
        cold["build"]["commit"] = "7654321"
        self.assertEqual(bench_page.table({**report(), "cold_start": cold}).count("Z80"), 2)

    def test_the_plot_has_one_scale_for_all_media_and_products(self):
        def distribution(name, ns):
            return {"name": name, "points": [[0, ns, 1], [99, 10 * ns, 99], [100, 10**9, 100]]}

        cold = cold_start(entrant("topic, journal", {}), entrant("a<b, 1", {}, warmed_up=True),
                          entrant("a<b, 2", {}, warmed_up=True))
        host = {**cold["results"][0],
                "distributions": [distribution("unicast", 1000), distribution("topic, journal", 1)]}
        settings = [distribution("a<b, 1", 20_000), distribution("a<b, 2", 10_000)]
        cold["results"] = [host, {**host, "medium": "udp", "distributions": settings}]
        svg = ElementTree.fromstring(bench_plot.plot({"cold_start": cold}))
        self.assertEqual([shape.get("points") for shape in svg if shape.tag.endswith("polyline")],
                         ["70,390 250,283", "470,283 650,177"])
        self.assertEqual([shape.text for shape in svg if shape.text][-2:], ["Bowline unicast", "a<b (warmed up)"])


if __name__ == "__main__":
    unittest.main()
