#!/usr/bin/env bash
# Follows docs/operate/MULTICAST.md: runs its commands and checks their output.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/page.sh"
need_bowline

page=$source_root/docs/operate/MULTICAST.md
PATH=$(dirname "$(realpath "$BOWLINE")"):$PATH
cd "$work"
# The commands that configure a network have no prompt, so console_page.py does not type them.
grep -E '^(ip|bridge) ' "$page" >recipes
lines_in recipes 3 || fail "the page has lost its recipes"
if may_or_leave_out "the commands that configure a network" network; then
    unshare --net sh -ec 'ip link add br0 type bridge; ip link add eth2 up type veth; . ./recipes'
fi
follow_page "$page"
