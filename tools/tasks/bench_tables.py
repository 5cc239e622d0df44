"""The manual's tables of the devices, the journal and the commits, and of what the scripts in bench/ measure."""

from typing import Optional

from bench_figures import NONE, SAMPLES_MIN, Json, figure_at, figure_of, markdown, ratio_of, ratio_text, table, text

DEVICES = ["memif", "virtio", "af_xdp", "veth", "udp", "host"]
COMMITS = {"commit in memory on udp": "in memory, udp", "commit in memory": "in memory, host",
           "synced commit": "synced, host"}


def distance_of(case: Json) -> Json:
    """The case with the figures of the distance between the cores that has most of them."""
    def figures(found: Json) -> tuple[bool, int, int]:
        others = [found.get("topic") or {}, *(found.get("peers") or [])]
        return (found["class_pairs"] >= SAMPLES_MIN, sum(it.get("samples", 0) >= SAMPLES_MIN for it in others),
                found["class_pairs"])
    return {**case, **max(case.get("classes") or [], key=figures, default={})}


def device_cases(report: Json) -> list[Json]:
    """Without those that the comparison has, so that no case has two figures."""
    compared = {case["name"] for case in (report.get("comparison") or {}).get("results", [])}
    cases = [distance_of(case) for case in report.get("results", []) if case["name"] not in compared]
    return sorted(cases, key=lambda case: [*DEVICES, case["medium"]].index(case["medium"]))


def device_row(case: Json) -> list[str]:
    is_lossy, pairs, name = case["loss_percent"] > 0, case.get("class_pairs", 0), case["name"]
    own: tuple[str, ...]
    raw: tuple[str, ...]
    if case["kind"] != "one way":
        key, name = ("p99", f"{name}, p99") if is_lossy else ("p50", name)  # a loss hits few round trips
        own, raw, unit = ("rtt_ns", key), ("rtt_ns", key), "ns"
    elif "messages" in (case.get("ratios") or {}):
        own, raw, key, unit = ("msgs_per_s",), ("packets_per_s",), "messages", "/s"
    else:
        own, raw, key, unit = ("payload_bits_per_s",), ("bits_per_s",), "bits", "bit/s"
    engine = figure_at(case, ("engine", *own), pairs)
    if not engine or is_lossy:  # the raw device repairs nothing
        return [name, text(engine, unit), NONE, NONE, NONE, NONE]
    sign = 1 if unit == "ns" else -1
    others = sorted((sign * figure.median, f"{markdown(peer['name'])} {text(figure, unit)}")
                    for peer in case.get("peers") or [] if (figure := figure_at(peer, own, peer["samples"])))
    shown = [words for median, words in others if median < sign * engine.median] or [it[1] for it in others[:1]]
    topic = case.get("topic") or {"samples": 0}
    return [name, text(engine, unit), text(figure_at(case, ("raw", *raw), pairs), unit),
            ratio_text(figure_at(case, ("ratios", key), pairs)), text(figure_at(topic, own, topic["samples"]), unit),
            ", ".join(shown) or NONE]


def devices_table(cases: list[Json]) -> list[str]:
    return table(["case", "unicast", "raw device", "ratio", "topic", "others"], [device_row(case) for case in cases])


def paired(part: Optional[Json], name: str) -> tuple[str, str, str]:
    """Bowline's figure in a case of the journal or of durable messages, what that is held against, and the ratio."""
    for case in (part or {}).get("cases", []):
        if case["name"] == name:
            own, raw = ([pair[side] for pair in case["pairs"]] for side in ("engine", "raw"))
            return (text(figure_of(own), case["unit"]), text(figure_of(raw), case["unit"]),
                    ratio_text(ratio_of(own, raw)))
    return NONE, NONE, NONE


def commit_table(part: Json) -> list[str]:
    rows = []
    for name, title in COMMITS.items():
        is_synced = name.startswith("synced")  # only its median has a baseline with syncs
        own, *baseline = paired(part, f"{name}, p50 beside the disk" if is_synced else f"{name}, p50")
        p99, baseline_p99, _ = paired(part, f"{name}, p99")
        rows.append([title, own, *baseline, p99, NONE if is_synced else baseline_p99,
                     *(paired(part, f"{name}, {key}")[0] for key in ("rate", "background CPU time"))])
    return table(["commit", "p50", "baseline", "ratio", "p99", "baseline's p99", "rate", "background CPU"], rows)


def journal_table(part: Json) -> list[str]:
    return table(["case", "Bowline", "baseline", "ratio"],
                 [[case["name"].removeprefix("journal ").removeprefix("of "), *paired(part, case["name"])]
                  for case in part["cases"]])


def script_table(part: Json) -> list[str]:
    """A figure that names a contestant in `against` is shown as a ratio, because another table has such a time."""
    def cell(figure: Json, name: str) -> str:
        samples, against = figure["samples"], figure.get("against")
        own = figure_of(samples.get(name, []), 1)
        if not own or against not in samples or len(samples) == 1:
            return text(own, figure["unit"])
        return "1" if name == against else ratio_text(ratio_of(samples[name], samples[against]))

    names = list({name: None for figure in part["figures"] for name in figure["samples"]})
    rows = [[markdown(figure["name"]), *(cell(figure, name) for name in names)] for figure in part["figures"]]
    return table(["figure", *map(markdown, names)], [row for row in rows if set(row[1:]) - {"1", NONE}])
