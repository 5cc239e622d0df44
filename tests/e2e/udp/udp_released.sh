#!/usr/bin/env bash
# A node on `udp` talks with one of release 0.2.0 on af_packet, which is built from the history. Both send in turn,
# and then the new one uses topics.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/release.sh"
need_bowline
need_rights network

build_release abc68a3
for node in a b; do
    "$source_root/tests/e2e/udp/udp_network.sh" against af_packet "$node"
done
"$source_root/tests/e2e/udp/udp_network.sh" topics_pass_by
