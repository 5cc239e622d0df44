"""Makes the tables of "What each feature costs" in TUNING.md from the table of tests/bench/costs_test.py."""

import json
import pathlib


def tables(source: pathlib.Path) -> str:
    parts = []
    for group in json.loads(source.read_text()):
        measured = {row["name"]: row["measured"] for row in group["rows"]}
        lines = [group["counted"], "", "| Case | Instructions | Ratio |", "|---|--:|--:|"]
        for row in group["rows"]:
            ratio = f"{row['measured'] / measured[row['baseline']]:.2f}" if "baseline" in row else ""
            lines.append(f"| {row['description']} | {row['measured']:,} | {ratio} |")
        parts.append("\n".join(lines) + "\n")
    return "\n".join(parts)
