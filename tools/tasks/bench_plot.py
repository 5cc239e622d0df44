"""Plots the round trips of a cold start by percentile. All lines share one scale."""

import html
import math

from bench_figures import Json, scaled
from bench_side_by_side import RAW

DASHES = {"host": "none", "udp": "6 4"}
OWN_COLOURS = {"unicast": "#0969da", RAW: "#57606a"}
OTHER_COLOURS = ("#cf222e", "#bf8700", "#8250df", "#1a7f37")
PERCENTILES = ("0", "90", "99", "99.9", "99.99")  # evenly spaced on the horizontal axis
WIDTH, HEIGHT = 820, 420
LEFT, RIGHT, TOP, BOTTOM = 70, 560, 50, 370

Points = list[tuple[float, float]]


def curves(report: Json) -> dict[tuple[str, str], Points]:
    """By medium and name. A point has the logarithms of 1 / (share of slower round trips) and of the time in ns."""
    found = {}
    for case in (report.get("cold_start") or {}).get("results", []):
        shown = {*OWN_COLOURS, *(peer["name"] for peer in case["peers"] if not peer["is_bowline"])}
        for one in case.get("distributions", []):
            if case["medium"] in DASHES and one["name"] in shown:
                found[case["medium"], one["name"]] = [
                    (-math.log10(1 - percentile / 100), math.log10(max(ns, 1)))
                    for percentile, ns, _ in one["points"] if percentile <= float(PERCENTILES[-1])]
    return found


def text(x: float, y: float, words: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{html.escape(words, quote=False)}</text>'


def line(x1: float, y1: float, x2: float, y2: float, style: str = 'stroke="#d0d7de"') -> str:
    return f'<line x1="{x1:.0f}" y1="{y1:.0f}" x2="{x2:.0f}" y2="{y2:.0f}" {style}/>'


def plot(report: Json) -> str:
    """SVG. It has a background of its own, since it cannot know the page's."""
    found = curves(report)
    times = [time for points in found.values() for _, time in points] or [3.0]
    low, high = math.floor(min(times)), math.floor(max(times)) + 1

    def x_of(nines: float) -> float:
        return LEFT + (RIGHT - LEFT) * nines / (len(PERCENTILES) - 1)

    def y_of(time: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * (time - low) / (high - low)

    shapes = [text(16, 28, "Round trips from a cold start, all samples pooled. Lower is better; "
                           "both axes are logarithmic."),
              text((LEFT + RIGHT) / 2, BOTTOM + 38, "percentile", "middle")]
    for power in range(low, high + 1):
        label = scaled(10.0 ** power, ("ns", "µs", "ms", "s")).replace(".0", "")
        shapes += [line(LEFT, y_of(power), RIGHT, y_of(power)), text(LEFT - 8, y_of(power) + 4, label, "end")]
    for nines, label in [*enumerate(PERCENTILES), (math.log10(2), "50")]:
        shapes += [line(x_of(nines), TOP, x_of(nines), BOTTOM), text(x_of(nines), BOTTOM + 18, label, "middle")]
    others = sorted({name for _, name in found} - set(OWN_COLOURS))
    colours = {**OWN_COLOURS, **{name: OTHER_COLOURS[i % len(OTHER_COLOURS)] for i, name in enumerate(others)}}
    for index, ((medium, name), points) in enumerate(found.items()):
        style = f'stroke="{colours[name]}" stroke-width="2" stroke-dasharray="{DASHES[medium]}"'
        path = " ".join(f"{x_of(nines):.0f},{y_of(time):.0f}" for nines, time in points)
        y = TOP + 10 + 22 * index
        shapes += [f'<polyline points="{path}" fill="none" {style}/>', line(RIGHT + 12, y, RIGHT + 38, y, style),
                   text(RIGHT + 44, y + 4, f"{medium}: {'Bowline unicast' if name == 'unicast' else name}")]
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" viewBox="0 0 {WIDTH} {HEIGHT}" '
        'font-family="sans-serif" font-size="12" fill="#1f2328">',
        f'<rect x="0.5" y="0.5" width="{WIDTH - 1}" height="{HEIGHT - 1}" rx="6" fill="#ffffff" stroke="#d0d7de"/>',
        *shapes, "</svg>", ""])
