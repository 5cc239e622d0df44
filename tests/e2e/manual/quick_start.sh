#!/usr/bin/env bash
# Follows docs/learn/QUICKSTART.md: saves its files, runs its commands and checks the output.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_root "network namespaces and packet sockets"
need_command ip unshare setpriv python3 etcd g++
unshare --mount --net true || leave_out "needs network namespaces, which this kernel or container refuses"

# Provide the paths that the page uses, and a private /run and network so that names and ports cannot collide.
mkdir -p "$work/build/tools"
ln -s "$(realpath "$BOWLINE")" "$work/build/tools/bowline"
ln -s "$(dirname "$(realpath "$BOWLINE")")/../engine" "$work/build/engine"
ln -s "$source_root/include" "$source_root/examples" "$work"
cd "$work"
# shellcheck disable=SC2016 # expanded by the inner shell
unshare --mount --net sh -c 'mount -t tmpfs tmpfs /run && mkdir -p /run/bowline-host/default && ip link set lo up &&
    exec python3 "$@"' sh "$source_root/tests/e2e/helpers/console_page.py" "$source_root/docs/learn/QUICKSTART.md"
