#!/usr/bin/env bash
# Runs the examples of a release as ../e2e/examples.sh runs today's. Usage: examples.sh PREFIX, with which their paths begin.
set -euo pipefail
EXAMPLES=$(mktemp -d)
trap 'rm -r "$EXAMPLES"' EXIT
for program in "$1"*; do
    ln -s "$program" "$EXAMPLES/${program#"$1"}"
done
EXAMPLES=$EXAMPLES WITH_ADDRESSES=1 "$(dirname "$0")/../e2e/examples.sh"
