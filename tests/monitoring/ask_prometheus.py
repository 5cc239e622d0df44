"""Questions to a running Prometheus, for tests/e2e/observe/monitoring.sh. A wrong answer gives status 1 and says why.

    ask_prometheus.py ADDRESS dashboard FILE   every query of the Grafana dashboard parses and returns numbers
    ask_prometheus.py ADDRESS rules            every rule is evaluated, and the metrics that it names exist
"""

import json
import math
import re
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

# What Grafana puts in the place of its own variable.
BUILT_IN = {"__rate_interval": "1m"}
# Only a node that uses etcd has it. tests/e2e/etcd/members_test.py reads it.
NOT_ON_THIS_DESK = {"bowline_etcd_connected"}
# Only a node with an ingest has these. The tests in tests/e2e/ingest/ read them.
NOT_ON_THIS_DESK |= {"bowline_ingest_line_silence_seconds", "bowline_ingest_line_packets_total",
                     "bowline_ingest_line_malformed_total", "bowline_ingest_line_for_retransmissions",
                     "bowline_ingest_topic_gaps_total", "bowline_ingest_topic_live",
                     "bowline_ingest_topic_sources_left"}
# Only a node with very many ingests has these. tests/engine/operate/topic_metrics_test.cpp reads them.
NOT_ON_THIS_DESK |= {"bowline_omitted_ingest_gaps_total", "bowline_omitted_ingests_deaf",
                     "bowline_omitted_ingest_dead_lines"}
# Only a node on a bond has them. tests/e2e/devices/bond.sh and bond_paths.sh read them.
NOT_ON_THIS_DESK |= {"bowline_bond_member_up", "bowline_bond_member_path_down"}


def ask(address, path, **parameters):
    url = f"http://{address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=60) as answer:
            return json.load(answer)["data"]
    except urllib.error.HTTPError as error:
        sys.exit(f"Prometheus refuses {parameters}: {error.read().decode()}")


def expanded(query, variables):
    return re.sub(r"\$(\w+)", lambda match: variables[match[1]], query)


def target_faults(address, target, variables):
    query = expanded(target["expr"], variables)
    if target.get("instant"):
        found = [(series["metric"], [series["value"]]) for series in ask(address, "query", query=query)["result"]]
    else:
        now = time.time()
        answer = ask(address, "query_range", query=query, start=now - 60, end=now, step=1)
        found = [(series["metric"], series["values"]) for series in answer["result"]]
    if not any(math.isfinite(float(value)) for _, values in found for _, value in values):
        yield f"no data for {query}"
    for label in re.findall(r"{{(\w+)}}", target["legendFormat"]):
        if not any(label in labels for labels, _ in found):
            yield f"the legend names the label {label}, which {query} does not return"


def dashboard_faults(address, path):
    with open(path, encoding="utf-8") as file:
        dashboard = json.load(file)
    variables = dict(BUILT_IN)
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "query":
            selector, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
            if not ask(address, f"label/{label}/values", **{"match[]": expanded(selector, variables)}):
                yield f"the variable {variable['name']} has no values"
            variables[variable["name"]] = variable["allValue"]
    panels = [panel for row in dashboard["panels"] for panel in [row, *row.get("panels", [])] if panel["type"] != "row"]
    if not any(panel["targets"] for panel in panels):
        yield "the dashboard has no query"
    for panel in panels:
        for target in panel["targets"]:
            yield from (f"{panel['title']}: {fault}" for fault in target_faults(address, target, variables))
    print(f"asked {sum(len(panel['targets']) for panel in panels)} queries of {len(panels)} panels")


def rule_faults(address):
    known = set(ask(address, "label/__name__/values")) | NOT_ON_THIS_DESK
    rules = [rule for group in ask(address, "rules")["groups"] for rule in group["rules"]]
    if not rules:
        yield "no rule is loaded"
    for rule in rules:
        if rule["health"] != "ok":
            yield f"{rule['name']} is {rule['health']}: {rule.get('lastError')}"
        for metric in set(re.findall(r"bowline_\w+", rule["query"])) - known:
            yield f"{rule['name']} names {metric}, which no node has"


def main(address, question, *arguments):
    faults = list({"dashboard": dashboard_faults, "rules": rule_faults}[question](address, *arguments))
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main(*sys.argv[1:])
