#!/usr/bin/env bash
# Follows the recipe for lowest latency in docs/operate/TUNING.md: runs its commands and checks their output.
if ! taskset -c 0 true || ! taskset -c 1 true; then
    echo "left out: needs the CPUs 0 and 1"
    exit 77
fi
exec "$(dirname "$0")/../topics/topics_page.sh" ../operate/TUNING.md "Lowest latency"
