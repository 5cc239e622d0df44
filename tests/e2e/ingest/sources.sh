#!/usr/bin/env bash
# One feed through two ingests that are killed in turn, in a network of their own. The arguments go to sources_test.py.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
need_rights network
enter_own_network "$@"
BOWLINE=$BOWLINE TMPDIR=$work python3 "$(dirname "$0")/sources_test.py" "$@"
