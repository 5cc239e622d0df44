#!/usr/bin/env bash
# Follows docs/learn/TOPICS.md, or the page there that is named: runs its commands and checks their output.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/page.sh"
need_bowline

PATH=$(dirname "$(realpath "$BOWLINE")"):$PATH
cd "$work"
follow_page "$source_root/docs/learn/${1:-TOPICS.md}" "${@:2}"
