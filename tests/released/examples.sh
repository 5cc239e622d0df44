#!/usr/bin/env bash
# Runs the examples of a release with the scripts that run today's. Usage: examples.sh PREFIX SCRIPT…
# The paths of the programs begin with PREFIX, and the scripts are in ../e2e/examples. EXAMPLES_OF_A_RELEASE has the
# version.
set -euo pipefail
EXAMPLES=$(mktemp -d)
trap 'rm -r "$EXAMPLES"' EXIT
for program in "$1"*; do
    ln -s "$program" "$EXAMPLES/${program#"$1"}"
done
for script in "${@:2}"; do
    EXAMPLES=$EXAMPLES "$(dirname "$0")/../e2e/examples/$script"
done
