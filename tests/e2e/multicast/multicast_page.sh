#!/usr/bin/env bash
# Follows docs/operate/MULTICAST.md: runs its commands and checks their output.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_root "a network and a /run of its own"
need_command unshare setpriv python3 ip
unshare --mount --net true || leave_out "needs namespaces, which this kernel or container refuses"

page=$source_root/docs/operate/MULTICAST.md
PATH=$(dirname "$(realpath "$BOWLINE")"):$PATH
cd "$work"
# The commands that configure a network have no prompt, so console_page.py does not type them.
grep -E '^(ip|bridge) ' "$page" >recipes
lines_in recipes 3 || fail "the page has lost its recipes"
unshare --net sh -ec 'ip link add br0 type bridge; ip link add eth2 up type veth; . ./recipes'
# shellcheck disable=SC2016 # expanded by the inner shell
unshare --mount --net sh -c 'mount -t tmpfs -o mode=755 tmpfs /run && ip link set lo up &&
    exec python3 "$@"' sh "$source_root/tests/e2e/helpers/console_page.py" "$page"
