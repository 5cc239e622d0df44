#!/usr/bin/env bash
# What operators see of topics: `ctl topics`, `stat`, metrics and counters while one subscriber is overrun and another
# blocks the publisher, and a capture of a subscriber that is sent packets.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_command curl tshark

export topic='md.{"a\b"}'
label='topic="md.{\"a\\b\"}"'

ctl() {
    "$BOWLINE" ctl --socket "$work/$1.sock" "${@:2}"
}

# is_true EXPRESSION: in Python, of the JSON in $work/answer. `cursor` has the first topic's subscribers by name.
is_true() {
    python3 -S - "$work/answer" "$1" <<'PY'
import json, os, sys
answer, topic = json.load(open(sys.argv[1])), os.environ["topic"]
published, feed = (answer.get("published") or [{}])[0], (answer.get("feeds") or [{}])[0]
cursor = {it["peer"]: it for it in published.get("subscribers", [])}
sys.exit(not eval(f"({sys.argv[2]})"))
PY
}

# holds NODE COMMAND EXPRESSION
holds() {
    ctl "$1" --json "$2" >"$work/answer" 2>/dev/null && is_true "$3"
}

# has_line TEXT: in $work/shown, whatever the width of its columns.
has_line() {
    tr -s ' ' <"$work/shown" | grep -Fx -- "$1" >/dev/null || fail "no line '$1' in: $(cat "$work/shown")"
}

scrape() {
    curl --silent --fail --noproxy '*' --max-time 60 "http://127.0.0.1:$1/metrics" >"$work/shown" || fail "no metrics"
}

# stat_into FILE OPTIONS…: fails if the node is held up for a second.
stat_into() {
    "$BOWLINE" stat --socket "$work/a.sock" --once --interval 50ms "${@:2}" >"$work/$1"
}

# in_group NAME SUBCOMMAND ARGUMENTS…
in_group() {
    exec "$BOWLINE" "${@:2}" --name "$1" --device "host:$work/group" -o "control_socket=$work/$1.sock"
}

step "two subscribers share the log, and one of them holds"
mkfifo "$work/ticks"
exec 3<>"$work/ticks"
port_a=$(free_port)
input=$work/ticks start a in_group a pub "$topic" --lines --history 64KiB --hold-for b --hold-limit 1h -o "metrics=127.0.0.1:$port_a"
wait_for 20 "the topic" holds a topics 'published.get("name") == topic'
port_c=$(free_port)
start b in_group b sub 'md.*' --lines --from first
start c in_group c sub 'md.>' --lines --from first -o "metrics=127.0.0.1:$port_c"
seq 10 >&3
wait_for 30 "both to have all" holds a topics 'cursor == {
    name: {"peer": name, "up": True, "handled": 10, "lag": 0, "holds": name == "b", "blocks": False, "shares_log": True,
           "replays": False, "way": "unicast", "repairs": 0, "missed": 0}
    for name in "bc"}'

step "the other is overrun, and shows what it has missed"
kill -STOP "${pids[c]}"
wait_for 20 "c to stand still" grep -q '^State:.T' "/proc/${pids[c]}/status"
seq 11 10000 >&3
wait_for 30 "b to have all" holds a topics 'cursor["b"]["handled"] == published["sent"] == 10000'
epoch=$(ctl a topics | awk 'NR == 2 { print $2 }')
kill -CONT "${pids[c]}"
wait_for 30 "c to catch up" holds c topics "answer['subscriptions'] == [{'pattern': 'md.>'}] and feed.pop('missed') > 0 and feed == {
    'name': topic, 'publisher': 'a', 'state': 'open', 'epoch': '$epoch', 'handled': 10000, 'shares_log': True,
    'way': 'unicast', 'group': None, 'filtered': 0, 'conflated': 0, 'has_leader': None}"
missed=$(ctl c topics | awk 'END { print $6 }')
wait_for 20 "c to have written the rest" lines_in "$work/c.out" $((10000 - missed))
(($(wc -l <"$work/c.out") + missed == 10000)) || fail "c has written more than it has not missed"
ctl c topics >"$work/shown"
has_line "subscribed to md.>"
scrape "$port_c"
has_line "bowline_feed_messages_missed_total{$label,peer=\"a\"} $missed"
has_line "bowline_feed_handled_message{$label,peer=\"a\"} 10000"

step "the one that holds stands still, and is named"
kill -STOP "${pids[b]}"
wait_for 20 "b to stand still" grep -q '^State:.T' "/proc/${pids[b]}/status"
seq 10001 16000 >&3
wait_for 30 "b to block" holds a topics 'cursor["b"]["blocks"] and published["back_pressured"] > 0'
holds a topics 'cursor["b"]["lag"] == published["sent"] - 10000 > 0 and 9900 < published["oldest"] <= 10001' ||
    fail "the lag: $(cat "$work/answer")"
lag=$(($(ctl a topics | awk 'NR == 2 { print $4 }') - 10000))
scrape "$port_a"
has_line "bowline_topic_messages_published_total{$label} $((10000 + lag))"
has_line "bowline_subscriber_lag_messages{$label,peer=\"b\"} $lag"
has_line "bowline_subscriber_blocks{$label,peer=\"b\"} 1"
check_metrics "$work/shown"
wait_for 20 "stat" stat_into shown
sed -Ei 's/ b +(yes|no) / b /' "$work/shown" # b may be down by now
has_line "$topic b 10000 $lag yes yes yes 0"
wait_for 20 "stat --json" stat_into answer --json
is_true "published['sent_per_s'] == 0 and cursor['b']['lag'] == $lag and 'feeds' not in answer" ||
    fail "stat --json: $(cat "$work/answer")"
wait_for 30 "stat to scroll to the subscribers" env TERM=xterm python3 "$source_root/tests/e2e/helpers/terminal.py" 'size 7 100' \
    'see PEER' 'press \x1b[6~\x1b[6~\x1b[6~' 'see BLOCKS' 'press q' -- "$BOWLINE" stat --socket "$work/a.sock"

step "a feed shows that its publisher is down"
kill_hard b
kill_hard a
wait_for 30 "c to notice" holds c topics 'feed["state"] == "down"'
kill_hard c
exec 3>&-

step "over a device, the messages are packets that are counted and captured"
seq 3 >"$work/three"
input=$work/three start a on_memif a pub "$topic" --lines --stay
wait_for 20 "the messages" holds a topics 'published.get("sent") == 3'
start capture env --default-signal=INT "$BOWLINE" capture "$work/topics.pcapng" --socket "$work/a.sock" \
    --type topic_data,topic_ack,topic_probe
wait_for 20 "the capture's file" test -e "$work/topics.pcapng"
ctl a view >/dev/null # the node serves one request at a time, so the capture has begun
start b on_memif b sub 'md.*' --lines --from first
wait_for 30 "b to have all" holds a topics 'cursor.get("b", {}).get("handled") == 3 and not cursor["b"]["shares_log"]'
wait_for 20 "the counters" holds a counters '(c := answer["counters"])["topic_rx_packets"] > 0 and
    c["topic_tx_bytes"] > 36 * c["topic_tx_packets"] > 0 and not any(c[name] for name in c if "malformed" in name)'
kill -INT "${pids[capture]}"
finish_ok capture 20
"$source_root/tests/wireshark/dissect.sh" -r "$work/topics.pcapng" -T fields -e bowline.topic.message -e bowline.topic.data \
    -e bowline.malformed.kind -Y 'bowline.malformed || (bowline.topic.record && bowline.topic.name contains "md.{")' \
    2>"$work/tshark.err" | sort -u >"$work/shown"
[[ $(<"$work/shown") == $'1,2,3\t31,32,33\t' ]] || fail "the dissector shows: $(cat "$work/shown")"
