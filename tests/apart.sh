#!/usr/bin/env bash
# Runs a command with run-time folders of its own, so that the nodes of tests that run side by side can have the same
# names, and no test reaches a node that somebody runs on this machine.
set -euo pipefail

if ((EUID == 0)) && unshare --mount true 2>/dev/null; then
    exec env -u XDG_RUNTIME_DIR unshare --mount sh -c 'mount -t tmpfs -o mode=755 tmpfs /run && exec "$@"' sh "$@"
fi
XDG_RUNTIME_DIR=$(mktemp -d)
export XDG_RUNTIME_DIR
trap 'rm -rf "$XDG_RUNTIME_DIR"' EXIT
"$@"
