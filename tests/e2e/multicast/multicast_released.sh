#!/usr/bin/env bash
# Nodes of today and of release 0.6.0, which is built from the history, share a multicast group through an outage and
# through losses. The old release is first half of the subscribers, and then also the publisher.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/release.sh"
need_bowline
need_rights network

build_release 3514217d -Ddpdk=disabled -Dmetrics=disabled
"$source_root/tests/e2e/multicast/multicast_recovery.sh" n1 n2 n3
"$source_root/tests/e2e/multicast/multicast_recovery.sh" n1 n2 n3 n9
