#!/usr/bin/env bash
# The scenarios of a release still hold. Usage: scenarios.sh BOWLINE RELEASE-FOLDER [SEEDS]
# With SEEDS, they run with each seed from 1 to that in place of their own. An expectation that fails only then, and
# does so on the release's own build too, belongs in by_chance.txt.
set -euo pipefail
(($# > 2)) || exec "$1" sim "$2"/scenarios/*.scn
copies=$(mktemp -d)
trap 'rm -r "$copies"' EXIT
status=0
for seed in $(seq "$3"); do
    echo "seed $seed"
    cp "$2"/scenarios/*.scn "$copies"
    sed -i -e '/^seed /d' -e "/^nodes /a seed $seed" "$copies"/*.scn
    "$1" sim "$copies"/*.scn || status=1
done
exit "$status"
