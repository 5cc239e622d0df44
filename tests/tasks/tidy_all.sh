#!/usr/bin/env bash
# The stage `tidy`: clang-tidy without the bounds that it has in CI.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
source "$source_root/tools/tasks/deps.sh"
ensure_deps lint
command -v clang-tidy-14 >/dev/null || leave_out "needs clang-tidy 14, which Debian 12 has"
"$source_root/run" lint --all tidy
