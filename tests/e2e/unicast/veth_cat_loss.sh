#!/usr/bin/env bash
# `bowline cat` over af_packet on veth, through a bridge that drops 0%, 5% and 30% of the packets both ways.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_rights network
net_make

# Under heavy loss, `auto` sends only a few packets in a round trip, so that run has a smaller file.
for run in '0 8192 auto' '5 16384 fixed' '30 8192 fixed' '30 1024 auto'; do
    read -r loss kib congestion <<<"$run"
    random_file "$work/file" $((kib << 10))
    net_loss "$loss"
    transfer on_veth "$work/file" 120 -o "congestion=$congestion"
    (($(grep -c 'computes no UDP checksums.*: done in software' "$work/sender.err") == 1)) ||
        fail "the sender does not say once that it computes checksums in software"
    dropped_a=$(net_count dropped_a)
    dropped_b=$(net_count dropped_b)
    retransmits=$(figure sender retransmits)
    step "$loss% loss, $congestion: dropped $dropped_a from a, $dropped_b from b; $retransmits retransmissions"
    if ((loss == 0)); then
        ((dropped_a + dropped_b == 0)) || fail "the bridge dropped packets that it was not asked to drop"
    else
        ((dropped_a > 0 && dropped_b > 0)) || fail "the bridge did not drop packets both ways: the test shows nothing"
        ((retransmits > 0)) || fail "packets were dropped and none was sent again, yet the file arrived?"
    fi
done
