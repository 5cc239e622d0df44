#!/usr/bin/env python3
"""Adds up the stages of `./run test`: GoogleTest cases one by one, every other program or script as one.

A stage is a directory with meson's test log (meson.json, one JSON object per line) and the reports that GoogleTest
programs left beside it. A program that fails without a failed case in its report (a crash, a sanitizer, a leak) counts
as one failure. So does a test or a case that is skipped without a reason."""

import argparse
import collections
import json
import pathlib
import re
import sys

Summary = collections.namedtuple("Summary", "passed failed left_out")  # a count and two lists of strings


def first_failure(case):
    """Returns the place and the text of a GoogleTest case's first failed assertion, as one line; truncated."""
    return " ".join(case["failures"][0]["failure"].split())[:600]


def gtest_cases(reports, program):
    """(passed, failed with their assertions, names of skipped) of all reports that `program` left, or None."""
    passed, failed, skipped = 0, [], []
    files = [f for f in reports.glob("*.json") if re.fullmatch(re.escape(program) + r"(_\d+)?\.json", f.name)]
    for file in files:
        try:
            report = json.loads(file.read_text(errors="replace"))
        except ValueError:
            continue  # the test died mid-write; its exit status reports that
        for suite in report["testsuites"]:
            for case in suite["testsuite"]:
                name = f"{suite['name']}.{case['name']}"
                if "failures" in case:
                    failed.append(f"{name}: {first_failure(case)}")
                elif case["result"] == "SKIPPED":
                    skipped.append(name)
                elif case["status"] == "RUN":
                    passed += 1
    return (passed, failed, skipped) if files else None


def reason(test):
    found = re.search(r"^left out: (.*)$", test.get("stdout") or "", re.MULTILINE)
    return found and found.group(1)


def reasons_of_cases(tests):
    """By the case's name. GoogleTest 1.12 has the text of GTEST_SKIP() only in its output."""
    reasons = {}
    for test in tests:
        for output in re.split(r"\[ RUN +\] ", test.get("stdout") or "")[1:]:
            if found := re.search(r": Skipped\n([^\[\n].*)", output):
                reasons[output.split()[0]] = found.group(1)
    return reasons


def parts_left_out(test):
    """(part, reason) for each line of leave_out_part in lib.sh and of tests/left_out.py."""
    return re.findall(r"^left out in part: (.*?): (.*)$", test.get("stdout") or "", re.MULTILINE)


def last_words(test):
    """Returns the last failure message from a script, unittest or sanitizer, else the last line; truncated."""
    output = (test.get("stdout") or "") + "\n" + (test.get("stderr") or "")
    found = re.findall(r"^(?:FAILED: (.*)|(\w*(?:Error|Exception|Expired)\b.*))$", output, re.MULTILINE)
    lines = ["".join(groups) for groups in found] or re.findall(r"^SUMMARY: .*", output, re.MULTILINE)
    lines = lines or output.strip().splitlines()
    return f": {lines[-1][:300]}" if lines else ""


def stage_summary(name, reports):
    log = reports / "meson.json"
    tests = [json.loads(line) for line in log.read_text().splitlines()] if log.exists() else []
    if not tests:
        return Summary(0, [f"{name}: no test ran (did it build?)"], [])
    passed, failed, left_out = 0, [], []
    reasons = reasons_of_cases(tests)
    has_cases = {}  # by program; all its cases are counted with its first test
    for test in tests:
        words = [pathlib.PurePath(word).name for word in test["command"] if not word.startswith("-")]
        program = next(word for word in words if word not in ("setarch", "apart.sh", "own_report.sh"))
        cases = None if program in has_cases else gtest_cases(reports, program)
        has_cases.setdefault(program, cases is not None)
        ok = test["result"] in ("OK", "EXPECTEDFAIL")
        left_out += [(f"{test['name']} ({part})", why) for part, why in parts_left_out(test)]
        if test["result"] == "SKIP":
            left_out.append((test["name"], reason(test)))
            continue
        if ok and cases == (0, [], []):
            failed.append(f"{name}: {test['name']} ran no case")
        elif cases:
            passed += cases[0]
            failed += [f"{name}: {case}" for case in cases[1]]
            left_out += [(case, reasons.get(case)) for case in cases[2]]
        elif ok and not has_cases[program]:
            passed += 1
        if not ok and not (cases and cases[1]):
            failed.append(f"{name}: {test['name']} ({test['result'].lower()}, status {test['returncode']}){last_words(test)}")
    failed += [f"{name}: {what} was skipped without a reason" for what, why in left_out if not why]
    return Summary(passed, failed, [f"{name}: {what}: {why}" for what, why in left_out if why])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--require-all", action="store_true")
    parser.add_argument("--left-out", action="append", default=[])
    parser.add_argument("--failed", action="append", default=[])
    parser.add_argument("stages", nargs="*", metavar="NAME=FOLDER")
    options = parser.parse_intermixed_args()

    passed, failed, left_out = 0, list(options.failed), list(options.left_out)
    for stage in options.stages:
        name, folder = stage.split("=", 1)
        summary = stage_summary(name, pathlib.Path(folder))
        print(f"{name}: {summary.passed} passed, {len(summary.failed)} failed, {len(summary.left_out)} left out")
        passed += summary.passed
        failed += summary.failed
        left_out += summary.left_out
    for text in left_out:
        print(f"left out: {text}")
    if options.require_all:
        failed += [f"left out, and nothing may be: {text}" for text in left_out]
    for text in failed:
        print(f"FAILED: {text}")
    print(f"{passed} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
