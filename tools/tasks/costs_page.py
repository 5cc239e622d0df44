"""Makes the tables of "What each feature costs" in TUNING.md from costs.json and counts.json in tests/bench/."""

import json
import pathlib


def tables(source: pathlib.Path) -> str:
    measured = json.loads(source.with_name("counts.json").read_text())["costs"]
    parts = []
    for group in json.loads(source.read_text()):
        lines = [group["counted"], "", "| Case | Instructions | Ratio |", "|---|--:|--:|"]
        for row in group["rows"]:
            ratio = f"{measured[row['name']] / measured[row['baseline']]:.2f}" if "baseline" in row else ""
            lines.append(f"| {row['description']} | {measured[row['name']]:,} | {ratio} |")
        parts.append("\n".join(lines) + "\n")
    return "\n".join(parts)
