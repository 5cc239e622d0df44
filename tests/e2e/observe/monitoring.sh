#!/usr/bin/env bash
# docs/operate/MONITORING.md: a real Prometheus scrapes a desk, a node with 1,000 topics and a replicated topic, with
# the rules as they are shipped. A stopped subscriber, a stopped replica and a full disk raise their alerts, and every
# query of the dashboard returns data.
# With the argument `quick`, it is enough that an alert is pending, because it takes a minute to fire.
source "$(dirname "$0")/../helpers/lib.sh"
enter_own_mounts "$@"
need_bowline
need_command curl prometheus promtool
[[ -n ${in_own_mounts:-} ]] || leave_out "needs the right to make mount namespaces, for a small disk"
let_nodes_sleep_longer

raised=firing
[[ ${1:-} != quick ]] || raised='pending|firing'
disk=$work/disk
mkdir "$disk"
mount -t tmpfs -o size=64m tmpfs "$disk"
on_exit "umount --lazy '$disk'"
declare -A metrics=() # node -> where it serves its metrics

# — the nodes —

# node NAME SUBCOMMAND ARGUMENTS…: starts a node that Prometheus will scrape.
node() {
    metrics[$1]=127.0.0.1:$(free_port)
    start "$1" "$BOWLINE" "${@:2}" --name "$1" -o "metrics=${metrics[$1]}" -o "control_socket=$work/$1.sock"
}

# publisher NAME TOPIC ARGUMENTS…: a node that publishes 20 messages of 1,000 bytes per second.
publisher() {
    mkfifo "$work/$1.in"
    start "$1-input" python3 -S -c 'import sys, time
with open(sys.argv[1], "w") as lines:
    while True:
        print("x" * 1000, file=lines, flush=True)
        time.sleep(0.05)' "$work/$1.in"
    input=$work/$1.in node "$1" pub "$2" --lines "${@:3}"
}

# strategy-2 reads from feed. gateway and recorder keep `orders` on $disk.
start_desk() {
    local name feed gateway one two recorder
    for name in feed gateway one two recorder; do
        printf -v "$name" '127.0.0.1:%s' "$(free_port)"
    done
    publisher feed prices.acme --device udp --address "$feed" --peer "strategy-1=$one" --peer "strategy-2=$two"
    node strategy-1 sub 'prices.>' --device udp --address "$one" --peer "feed=$feed"
    node strategy-2 sub 'prices.>' --device udp --address "$two" --peer "feed=$feed"
    publisher gateway orders --device udp --address "$gateway" --peer "recorder=$recorder" \
        -o "journal=$disk/gateway" -o journal_segment_bytes=64KiB
    node recorder sub orders --device udp --address "$recorder" --peer "gateway=$gateway" \
        --journal "$disk/recorder" -o journal_segment_bytes=64KiB
}

# Of the topics of `market`, only the last has messages and a journal. It is beyond the limits on series.
start_market() {
    local device=host:$work/group
    metrics[market]=127.0.0.1:$(free_port)
    start market env "PYTHONPATH=$source_root/python" "BOWLINE_LIBRARY=$build_root/engine/libbowline.so.1" \
        python3 -S -B "$source_root/tests/monitoring/many_topics.py" name=market "device=$device" \
        "metrics=${metrics[market]}" "control_socket=$work/market.sock" metrics_topics=t.500 \
        "journal=$disk/market" journal_topics=t.999 journal_segment_bytes=64KiB
    node screen sub 't.>' --device "$device"
    node risk sub t.999 --device "$device"
    node archive sub t.999 --device "$device" --journal "$work/archive"
}

# r1 leads `fills`, since its name sorts first.
start_replicas() {
    local name device=host:$work/replicas
    for name in r1 r2; do
        node "$name" node --device "$device" -o "journal=$work/$name" -o replicas=fills=r1,r2 -o failover_after=1min
    done
    publisher venue fills --submit --device "$device"
    node ledger sub fills --device "$device"
}

# — Prometheus —

start_prometheus() {
    local name
    prometheus=127.0.0.1:$(free_port)
    cat >"$work/prometheus.yml" <<YAML
global: {scrape_interval: 2s, evaluation_interval: 1s}
rule_files: ['$source_root/monitoring/alerts.yml']
scrape_configs:
  - job_name: bowline
    static_configs:
YAML
    for name in "${!metrics[@]}"; do
        echo "      - {targets: ['${metrics[$name]}'], labels: {instance: $name}}" >>"$work/prometheus.yml"
    done
    start prometheus prometheus "--config.file=$work/prometheus.yml" "--storage.tsdb.path=$work/samples" \
        "--web.listen-address=$prometheus"
}

get() {
    curl --silent --fail --noproxy '*' --max-time 60 "$@"
}

# has_data QUERY. Each attempt costs processes, and there is news only once a second.
has_data() {
    running prometheus || fail "Prometheus has ended"
    [[ $(get "http://$prometheus/api/v1/query" --data-urlencode "query=$1") == *'"value":'* ]] || { sleep 0.5 && false; }
}

await_data() {
    wait_for 180 "a result of $1" has_data "$1"
}

# await_alert NAME LABELS
await_alert() {
    await_data "ALERTS{alertname='$1', alertstate=~'$raised', $2}"
}

ask_prometheus() {
    python3 -S "$source_root/tests/monitoring/ask_prometheus.py" "$prometheus" "$@"
}

# topic_series NODE: prints the names of its series that have the label `topic`.
topic_series() {
    get "http://${metrics[$1]}/metrics" | grep -o '^bowline_.*{topic=.*}'
}

ctl_topics() {
    "$BOWLINE" ctl --socket "$work/$1.sock" topics "${@:2}" >"$work/shown" 2>&1
}

# names_are TEXT: the first column of the tables in $work/shown.
names_are() {
    [[ $(awk 'NF { print $1 }' "$work/shown" | xargs) == "$1" ]] || fail "expected $1 in: $(cat "$work/shown")"
}

step "a healthy desk has no alert"
start_desk
start_market
start_replicas
start_prometheus
await_data "sum(bowline_answering) == ${#metrics[@]}"
await_data 'bowline_overall_subscriber_handled_messages{instance="feed", peer="strategy-2"} > 0'
await_data 'count(bowline_overall_subscriber_handled_messages{instance="market"} > 0) == 3'
await_data 'bowline_overall_subscriber_topics{instance="market", peer="screen"} == 1000'
await_data 'bowline_overall_feeds_open{instance="screen"} == 1000'
await_data 'sum(bowline_replica_in_sync{instance="r1"}) == 2 and count(bowline_replica_committed_message > 0) == 2'
await_data 'ALERTS{alertname="BowlineTableFilling", instance="market", table="topics"}' # 1,000 of 1,024
# On busy cores, a late acknowledgement counts as a loss.
await_data 'absent(ALERTS{alertname!="BowlinePacketLoss"} unless ALERTS{instance="market", table="topics"})'

step "the desk has all its series, and 1,000 topics have a limited number"
await_data 'sum(bowline_omitted_series{instance!~"market|screen"}) == 0'
topic_series market >"$work/series"
# 100 topics and t.500, each with one subscriber.
(($(wc -l <"$work/series") == 101 * (6 + 8))) || fail "market has $(wc -l <"$work/series") series of topics"
grep -q 'topic="t.500"' "$work/series" || fail "metrics_topics has no effect"
lacks "$work/series" 'topic="t.999"' || fail "t.999 is not beyond the limit"
await_data 'bowline_omitted_series{instance="market"} == 899 * (6 + 8) + 2 * 8 + 15'
await_data 'count(bowline_feed_open{instance="screen"}) == 200 and sum(bowline_omitted_series{instance="screen"}) == 800 * 7'
get "http://${metrics[market]}/metrics" >"$work/metrics"
check_metrics "$work/metrics"

step "ctl topics shows the topics that match a pattern"
ctl_topics market t.999
names_are 'TOPIC t.999 TOPIC t.999 t.999 t.999 JOURNAL t.999'
ctl_topics market '*.7'
names_are 'TOPIC t.7 TOPIC t.7'
ctl_topics screen t.998
names_are 'subscribed TOPIC t.998'
ctl_topics market 'u.>'
grep -qx "this node neither publishes nor receives a topic that matches 'u.>'" "$work/shown" || fail "$(cat "$work/shown")"
for pattern in 't.>.x' '' 't 1'; do
    status=0
    ctl_topics market "$pattern" || status=$?
    { ((status == 2)) && grep -qF "pattern '$pattern' " "$work/shown"; } || fail "status $status: $(cat "$work/shown")"
done

step "stopped nodes and a full disk raise their alerts, also for a topic beyond the limits"
kill -STOP "${pids[strategy-2]}" "${pids[risk]}" "${pids[r2]}"
! cat /dev/zero >"$disk/ballast" 2>/dev/null || fail "the disk has no end"
await_alert BowlineJournalFull 'instance="gateway"'
await_alert BowlineJournalFull 'instance="market"'
await_alert BowlineSubscriberStopped 'instance="feed", peer="strategy-2"'
await_alert BowlineSubscriberStopped 'instance="market", peer="risk"'
await_alert BowlineNodeDown 'instance="strategy-2"'
await_alert BowlineReplicaOutOfSync 'instance="r1", topic="fills", replica="r2"'
# A recorder on a full disk stands still too, which the rule needs one more minute to see.
[[ $raised != firing ]] || await_alert BowlineSubscriberStopped 'instance="gateway", peer="recorder"'
await_data 'absent(ALERTS{alertname="BowlineSubscriberStopped", peer!~"strategy-2|risk|recorder"})'
topic_series market | diff "$work/series" - >&2 || fail "other topics have series now"

step "every rule is evaluated, and every query of the dashboard returns data"
ask_prometheus rules
await_data 'rate(bowline_rtt_seconds_count[1m]) > 0'
ask_prometheus dashboard "$source_root/monitoring/dashboard.json"

step "the alerts end with their causes"
rm "$disk/ballast"
kill -CONT "${pids[strategy-2]}" "${pids[risk]}" "${pids[r2]}"
await_data "sum(bowline_answering) == ${#metrics[@]} and
    absent(ALERTS{alertname=~'BowlineJournalFull|BowlineSubscriberStopped|BowlineNodeDown|BowlineReplica.*'})"
