#!/usr/bin/env bash
# Follows docs/learn/TOPICS.md, or the page there that is named: runs its commands and checks their output.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_root "a /run of its own"
need_command unshare setpriv python3
unshare --mount --net true || leave_out "needs namespaces, which this kernel or container refuses"

PATH=$(dirname "$(realpath "$BOWLINE")"):$PATH
cd "$work"
# A private /run, with the default group in it, so that no other node is met.
# shellcheck disable=SC2016 # expanded by the inner shell
unshare --mount --net sh -c 'mount -t tmpfs -o mode=755 tmpfs /run && mkdir -p /run/bowline-host/default &&
    exec python3 "$@"' sh "$source_root/tests/e2e/helpers/console_page.py" "$source_root/docs/learn/${1:-TOPICS.md}" "${@:2}"
