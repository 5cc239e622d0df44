#!/usr/bin/env bash
# BOWLINE_RUN_DIR keeps apart two nodes of one name, and apart.sh sets it where it may not mount.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline

mkdir "$work/bin"
ln -s /bin/false "$work/bin/unshare"
for copy in one two; do
    # shellcheck disable=SC2016 # expanded by the inner shell
    start "$copy" env PATH="$work/bin:$PATH" "$source_root/tests/apart.sh" setpriv --pdeathsig KILL sh -ec '
        ln -s "$BOWLINE_RUN_DIR" "$1"
        mkdir -p "$1/bowline-host/default"
        exec "$0" node --json --name a --device host' "$BOWLINE" "$work/$copy"
    ln -s "$copy/bowline/a.sock" "$work/$copy.sock"
done
await_node one two
for copy in one two; do
    BOWLINE_RUN_DIR=$work/$copy XDG_RUNTIME_DIR=$work/$copy "$BOWLINE" ctl --name a stop
    finish_ok "$copy" 30
done
