#!/usr/bin/env bash
# A node that has no rules of its own can neither read nor forge `orders`: on host, on udp, on udp with encryption keys,
# and on memif. A reload grants and revokes, and a bad one changes nothing. Arguments choose among these media.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
enter_own_network "$@"

with_keys() {
    on_udp "$@" -o "key=$work/$1.key" -o "public_keys_file=$work/all.keys"
}
over_memif() {
    local options=(--address 10.0.0.2/24 --peer a=10.0.0.1)
    [[ $1 == b ]] || options=(--address 10.0.0.1/24 --peer b=10.0.0.2)
    exec "$BOWLINE" "${@:2}" --name "$1" --device "memif:$work/memif" "${options[@]}"
}
# write_rules READERS: those of node a. READERS is the TOML list of who may read `orders`.
write_rules() {
    cat >"$work/a.toml" <<END
control_socket = "$work/a.sock"

[[permission]]
topics = "orders"
publish = ["a"]
subscribe = $1

[[permission]]
topics = "news"
publish = ["*"]
subscribe = ["*"]
END
}
reload() {
    "$BOWLINE" ctl --socket "$work/a.sock" reload >"$work/reload.out" 2>&1
}
# has_counted NODE COUNTER N
has_counted() {
    "$BOWLINE" ctl --socket "$work/$1.sock" counters --json | grep -Eq "\"$2\": ?$3\\b" || fail "$1 has not counted $3 $2"
}

for node in a b; do
    "$BOWLINE" key new "$work/$node.key" --name "$node" >>"$work/all.keys"
done
seq -f '%0100g' 1000 >"$work/orders"

media=("$@")
((${#media[@]} != 0)) || media=(by_name on_udp with_keys over_memif)
for medium in "${media[@]}"; do
    step "$medium: a node without permission is refused the journal, and both ends say so"
    write_rules '["risk"]'
    open_input a
    input=$work/a.in start a "$medium" a pub orders --lines --stay --json --history 64KiB --config "$work/a.toml" \
        -o "journal=$work/$medium.journal"
    pour a cat "$work/orders"
    await_journal "$work/$medium.journal" orders 1000
    start b "$medium" b sub orders --from first --lines --json -o "control_socket=$work/b.sock"
    await_event b subscription_denied topic=orders publisher=a first=0
    await_event a subscriber_denied topic=orders subscriber=b
    says a "permission denied: 'b' may not subscribe to 'orders'" || fail "a has not logged the refusal"
    says b "permission denied: this node may not subscribe to 'orders'" || fail "b has not logged the refusal"
    has_counted a topic_subscribers_denied 1
    has_counted b topic_subscriptions_denied 1

    step "$medium: a bad reload grants nothing, a good one grants, and the next revokes"
    write_rules '["b", "no name"]'
    ! reload || fail "a bad rule is taken"
    grep -q 'a.toml:6:' "$work/reload.out" || fail "the error names no line: $(<"$work/reload.out")"
    is_empty "$work/b.out" || fail "b has read without permission"
    write_rules '["b"]'
    reload || fail "$(<"$work/reload.out")"
    wait_for 120 "the replay" lines_in "$work/b.out" 1000
    write_rules '[]'
    reload || fail "$(<"$work/reload.out")"
    await_event b subscription_denied topic=orders first=1001
    pour a echo secret
    await_journal "$work/$medium.journal" orders 1001
    kill -TERM "${pids[b]}"
    fails b 1 "permission denied for 'orders'"
    same_file "$work/orders" "$work/b.out"
    close_input a
    stop_publisher a

    step "$medium: forged orders are not believed"
    start a "$medium" a sub '>' --from first --lines --json -o 'permission=orders publish=gateway subscribe=a'
    input=$work/orders start b "$medium" b pub orders --lines --stay --json
    await_event a publisher_denied topic=orders publisher=b
    await_event b publication_denied topic=orders subscriber=a
    stop_publisher b
    stop a
    is_empty "$work/a.out" || fail "a has believed b"
done
