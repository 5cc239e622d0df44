#!/usr/bin/env python3
"""`./run docs`: writes the parts of the manual that are made of something else. Run in the project's folder."""

import argparse
import json
import pathlib
import re
import shutil
import subprocess
import sys

import api_pages
import bench_page
import bench_report
import costs_page
import metrics_page
from bench_report import REPORT

API = pathlib.Path("docs/reference/api")
CONFIGURATION = pathlib.Path("docs/reference/CONFIGURATION.md")
METRICS = pathlib.Path("docs/reference/METRICS.md")
COSTS = pathlib.Path("tests/bench/costs.json")
TUNING = pathlib.Path("docs/operate/TUNING.md")
TUTORIAL = pathlib.Path("docs/learn/TUTORIAL.md")
JAVA = pathlib.Path("docs/learn/JAVA.md")
TESTING = pathlib.Path("docs/learn/TESTING_YOUR_PROGRAM.md")
LISTING = re.compile(r"^(```(?:cpp|python|java) (\S+)\n).*?^```$", re.MULTILINE | re.DOTALL)

Files = dict[pathlib.Path, str]


def with_part(page: pathlib.Path, part: str, source: str = str(REPORT)) -> str:
    begin, end = f"<!-- Generated from {source} by `./run docs`. -->\n", "<!-- End of the generated part. -->\n"
    before, _, rest = page.read_text().partition(begin)
    if end not in rest:
        sys.exit(f"{page}: the generated part needs these lines around it:\n{begin}{end}")
    return f"{before}{begin}\n{part}\n{end}{rest.partition(end)[2]}"


def with_listings(text: str, directory: pathlib.Path) -> str:
    """Fills each code block that names a file with the text of that file in `directory`."""
    def listing(block: re.Match[str]) -> str:
        source = directory / block.group(2).removeprefix("src/main/java/")
        if not source.is_file():
            sys.exit(f"a code block names {source}, which does not exist")
        return block.group(1) + source.read_text() + "```"
    return LISTING.sub(listing, text)


def figures(source: pathlib.Path) -> Files:
    try:
        report = bench_report.merged(json.loads(source.read_text()), bench_report.kept_report(REPORT))
        readme, page = pathlib.Path("README.md"), pathlib.Path("docs/reference/PERFORMANCE.md")
        return {
            REPORT: bench_report.text_of(report),
            readme: with_listings(with_part(readme, bench_page.headline(report)), readme.parent),
            page: bench_page.with_tables(page.read_text(), report),
        }
    except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
        sys.exit(f"{source}: expected the report.json that `bowline bench` writes: {error!r}")


def reference() -> Files:
    xml = pathlib.Path("build-docs/xml")
    shutil.rmtree(xml.parent, ignore_errors=True)
    if subprocess.run(["doxygen", "tools/tasks/Doxyfile"], check=False).returncode != 0:
        sys.exit("Doxygen's warnings are errors: fix the comments that it names above")
    pages = api_pages.pages(xml, pathlib.Path("include"), CONFIGURATION.read_text())
    return {API / name: text for name, text in pages.items()}


def metrics() -> Files:
    return {METRICS: with_part(METRICS, metrics_page.table(pathlib.Path("engine")), "the sources in engine/")}


def costs() -> Files:
    return {TUNING: with_part(TUNING, costs_page.tables(COSTS), str(COSTS))}


def tutorial() -> Files:
    pages = TUTORIAL, JAVA, TESTING
    return {page: with_listings(page.read_text(), pathlib.Path("examples/tutorial")) for page in pages}


def main() -> int:
    parser = argparse.ArgumentParser(prog="./run docs", description="Writes the generated parts of the manual.")
    parser.add_argument("--report", type=pathlib.Path, default=REPORT, metavar="FILE",
                        help=f"a report.json of `bowline bench`, whose parts replace those of {REPORT}")
    parser.add_argument("--check", action="store_true", help="change no page, and fail if one is out of date")
    options = parser.parse_args()
    wanted = {**figures(options.report), **reference(), **tutorial(), **metrics(), **costs()}
    stale = [path for path, text in wanted.items() if not path.exists() or path.read_text() != text]
    stale += sorted(set(API.glob("*.md")) - set(wanted))
    for path in stale:
        if options.check:
            print(f"{path} is out of date: ./run docs")
        elif path in wanted:
            path.parent.mkdir(exist_ok=True)
            path.write_text(wanted[path])
            print(f"wrote {path}")
        else:
            path.unlink()
            print(f"removed {path}")
    return 1 if stale and options.check else 0


if __name__ == "__main__":
    sys.exit(main())
