#!/usr/bin/env bash
# `./run demo` and `./run test` succeed in a situation. The arguments go to tools/tasks/situation.sh.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
need_rights network users
set_timer_slack_ns 0
"$source_root/tools/tasks/situation.sh" "$@" sh -c './run demo && ./run test'
