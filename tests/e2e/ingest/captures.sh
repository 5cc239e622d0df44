#!/usr/bin/env bash
# Ingests that play captures. The arguments go to captures_test.py, such as `-k Pipes`.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
BOWLINE=$BOWLINE TMPDIR=$work python3 "$(dirname "$0")/captures_test.py" "$@"
