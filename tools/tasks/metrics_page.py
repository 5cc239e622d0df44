"""Makes the table of METRICS.md from the names, help texts and types in the engine's sources."""

import pathlib
import re

NAME = r'"(bowline_\w+)"'
METRIC = re.compile(NAME + r',\s*(?:\.help = )?((?:"[^"]*"\s*)+),\s*(?:\.type = )?MetricType::(\w+)')


def table(directory: pathlib.Path) -> str:
    """Ends the program if a metric is defined in a form that it cannot read."""
    rows = []
    for source in sorted(directory.rglob("*metric*.cpp")):
        text = source.read_text()
        found = METRIC.findall(text)
        if unread := set(re.findall(NAME, text)) - {name for name, _, _ in found}:
            raise SystemExit(f"{source}: expected a help text and a MetricType after {', '.join(sorted(unread))}")
        for name, literals, kind in found:
            meaning = "".join(literals.split('"')[1::2]).replace("|", "\\|")
            rows.append(f"| `{name}` | {kind.lower()} | {meaning} |")
    return "\n".join(["| Metric | Type | Meaning |", "|---|---|---|", *sorted(rows)]) + "\n"
