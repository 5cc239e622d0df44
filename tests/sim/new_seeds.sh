#!/usr/bin/env bash
# Explores seeds that are new in each run, and prints them. Usage: new_seeds.sh BOWLINE LOWEST HIGHEST COUNT
set -euo pipefail
first=$(shuf --input-range "$2-$(($3 - $4 + 1))" --head-count 1)
seeds=$first..$((first + $4 - 1))
printf 'seeds %s\n' "$seeds"
exec "$1" sim --seeds "$seeds" --jobs "$(nproc)"
