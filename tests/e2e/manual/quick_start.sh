#!/usr/bin/env bash
# Follows docs/learn/QUICKSTART.md: saves its files, runs its commands and checks the output.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/page.sh"
need_bowline
need_command etcd g++

# Provide the paths that the page uses.
mkdir -p "$work/build/tools"
ln -s "$(realpath "$BOWLINE")" "$work/build/tools/bowline"
ln -s "$(dirname "$(realpath "$BOWLINE")")/../engine" "$work/build/engine"
ln -s "$source_root/include" "$source_root/examples" "$work"
cd "$work"
also_needs=xdp follow_page "$source_root/docs/learn/QUICKSTART.md"
