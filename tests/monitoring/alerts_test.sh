#!/usr/bin/env bash
# The alert rules are valid and pass their unit tests, and each is tested both ways and has a section in the manual.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
need_command promtool
rules=$source_root/monitoring/alerts.yml
tests=$source_root/tests/monitoring/alerts_test.yml
life=$source_root/tests/monitoring/alerts_life_test.yml

promtool check rules --lint-fatal "$rules"
promtool test rules "$tests" "$life"

sed -n 's/^ *- alert: //p' "$rules" | sort >"$work/alerts"
lines_in "$work/alerts" 1 || fail "no alert was found in $rules"
sed -n 's/^ *alertname: //p' "$tests" | sort -u | diff "$work/alerts" - || fail "every alert needs a test in which it fires"
sed -n 's/.*alertname: \(\w*\), exp_alerts: \[\].*/\1/p' "$tests" | sort -u | diff "$work/alerts" - ||
    fail "every alert needs a test in which it stays quiet"
grep -o 'bowline_[a-z_]*[a-z]\b' "$rules" | sort -u >"$work/metrics"
grep -o 'bowline_\w*' "$life" | sort -u | diff "$work/metrics" - || fail "every metric of a rule needs a healthy life"
sed -n 's/^### \(Bowline\)/\1/p' "$source_root/docs/operate/MONITORING.md" | sort | diff "$work/alerts" - ||
    fail "every alert needs a section in MONITORING.md"
