#!/usr/bin/env bash
# Runs examples/desk, in namespaces of its own, because the example's ports and names are fixed.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_own_network "$@"
let_nodes_sleep_longer
mount -t tmpfs -o mode=755 tmpfs /run
export BOWLINE BOWLINE_LIBRARY=$build_root/engine/libbowline.so.1
export PYTHONPATH=$source_root/python PYTHONDONTWRITEBYTECODE=1
example=$source_root/examples/desk
cd "$work"

# as NAME SUBCOMMAND…: becomes the command, as that node of the desk.
as() {
    exec "$BOWLINE" "${@:2}" --config "${config:-desk.toml}" --name "$1"
}

ctl() {
    "$BOWLINE" ctl --name "$1" "${@:2}"
}

recorded() {
    "$BOWLINE" journal cat journals/recorder "$1" --lines 2>/dev/null | grep "$2" >/dev/null
}

start_desk() {
    local name
    for name in feed gateway strategy-1 strategy-2; do
        start "$name" python3 -S "$example/programs.py" desk.toml "$name"
    done
    start recorder as recorder sub '>' --journal journals/recorder
}

# stop NAME…
stop() {
    local name
    for name in "$@"; do
        kill -TERM "${pids[$name]}"
    done
    for name in "$@"; do
        finish_ok "$name" 60
    done
}

stop_desk() {
    stop recorder
    stop strategy-1 strategy-2 gateway feed
    rm -rf journals/recorder journals/gateway/*
}

desk_trades() {
    local name
    for name in strategy-1 strategy-2; do
        wait_for 60 "a fill for $name" says "$name" "^filled: $name buy (acme|globex) at [0-9]+$"
        wait_for 60 "the recorder to have an order of $name" recorded orders "^$name buy"
    done
    [[ $("$BOWLINE" journal list journals/gateway --json | grep -o '"topic": *"[a-z.]*"' | tr -d ' ') == '"topic":"orders"' ]] ||
        fail "the gateway's journal must have orders, and nothing else"
    start intern as intern sub 'prices.>' --lines --count 3
    finish_ok intern 60
}

# has_listed NAME: runs `bowline topics`, and succeeds if the feed and the gateway have both answered. It writes the
# topics' names to NAME.topics. The command itself fails, because either ops or intern is not running.
has_listed() {
    { (as "$1" topics --json --timeout 1s --interval 10ms) 2>"$1-topics.err" || true; } | python3 -S -c '
import json, sys
listed = json.load(sys.stdin)
states = {node["name"]: node["state"] for node in listed["nodes"]}
print(*sorted(topic["name"] for topic in listed["topics"]))
sys.exit(not states.get("feed") == states.get("gateway") == "answered")' >"$1.topics"
}

intern_is_connected_to() {
    "$BOWLINE" ctl --socket "$work/intern.sock" members --json 2>/dev/null | python3 -S -c '
import json, sys
sys.exit(not any(member["name"] == sys.argv[1] and member["answers"] for member in json.load(sys.stdin)["members"]))' "$1"
}

count_orders() {
    { "$BOWLINE" journal cat journals/recorder orders --publisher gateway --lines 2>/dev/null || true; } | wc -l
}

has_orders() {
    (($(count_orders) >= $1))
}

# Waits until the intern has been connected to a node for as long as the desk takes to record four more orders.
trade_while_connected_to() {
    await_node intern
    wait_for 60 "the intern to connect to $1" intern_is_connected_to "$1"
    wait_for 60 "more orders" has_orders $(($(count_orders) + 4))
}

intern_cannot_see_orders() {
    wait_for 60 "the list of ops" has_listed ops
    [[ $(<ops.topics) == "fills orders prices.acme prices.globex" ]] || fail "ops sees: $(<ops.topics)"
    config=intern.toml wait_for 60 "the list of the intern" has_listed intern
    [[ $(<intern.topics) == "prices.acme prices.globex" ]] || fail "the intern sees: $(<intern.topics)"
}

intern_cannot_read_orders() {
    config=intern.toml start intern as intern sub '>' orders --from first --lines --label \
        -o "control_socket=$work/intern.sock"
    trade_while_connected_to gateway
    wait_for 60 "the intern to get prices" lines_in intern.out 1
    kill -TERM "${pids[intern]}"
    finish intern 60
    lacks intern.out -v '^feed prices\.' || fail "the intern has read more than prices"
}

intern_cannot_forge_orders() {
    echo "strategy-1 sell everything" >forged
    config=intern.toml input=forged start intern as intern pub orders --lines --stay -o "control_socket=$work/intern.sock"
    trade_while_connected_to recorder
    kill -TERM "${pids[intern]}"
    finish intern 60
    "$BOWLINE" journal list journals/recorder --json >recorded.json
    lacks recorded.json '"publisher": *"intern"' || fail "the recorder has accepted orders from the intern"
}

# The intern has deleted the rules from its own copy of the file.
intern_is_kept_from_orders() {
    sed '/^\[\[permission\]\]/,/^$/d' desk.toml >intern.toml
    lacks intern.toml '^subscribe' || fail "the intern's copy still has rules"
    intern_cannot_see_orders
    intern_cannot_read_orders
    intern_cannot_forge_orders
}

every_node_is_scraped() {
    start ops as ops node
    start intern as intern node
    python3 -S - "$example" <<'EOT' || fail "prometheus.yml does not fit the nodes"
import pathlib, re, sys, time, tomllib, urllib.request
example = pathlib.Path(sys.argv[1])
targets = dict(re.findall(r"- (\S+)  # (\S+)", (example / "prometheus.yml").read_text()))
assert targets == {node["metrics"]: node["name"] for node in tomllib.loads((example / "desk.toml").read_text())["node"]}
names = set(targets.values())
opener, give_up_at = urllib.request.build_opener(urllib.request.ProxyHandler({})), time.monotonic() + 120
while targets:
    target, name = next(iter(targets.items()))
    try:
        peers = set(re.findall(r'peer="(.*?)"', opener.open(f"http://{target}/metrics").read().decode()))
        assert peers == names - {name}, (name, peers)
        del targets[target]
    except OSError:
        assert time.monotonic() < give_up_at, f"{name} serves no metrics"
        time.sleep(0.05)
EOT
    stop ops intern
}

a_node_joins_by_reload() {
    printf '\n[[node]]\nname = '"'screen'"'\naddress = "127.0.0.1:7708"\nkey = "keys/screen.key"\n' >>desk.toml
    "$example/make_keys.sh"
    ctl feed reload | grep "peer 'screen' at 127.0.0.1:7708 is new" >/dev/null || fail "the feed has not added the node"
    "$BOWLINE" ctl --socket ./recorder.sock reload >/dev/null || fail "the recorder cannot be reloaded"
    start screen as screen sub 'prices.>' --lines --count 3
    finish_ok screen 60
    sed -i 's/^subscribe = \["recorder", "ops"\]/subscribe = ["recorder", "opps"]/' desk.toml
    ctl feed reload >/dev/null
    wait_for 60 "a warning about the name" says feed "names 'opps', which is no .* did you mean 'ops'"
    echo 'window = 3' >>desk.toml
    ! ctl feed reload >reload.err 2>&1 || fail "a wrong file was reloaded"
    grep -q "desk.toml:$(wc -l <desk.toml):10: key 'window'" reload.err || fail "the error does not name the line"
}

has_result() {
    running prometheus || fail "Prometheus has ended"
    [[ $(curl --silent --noproxy '*' http://127.0.0.1:9090/api/v1/query \
        --data-urlencode "query=$1") == *'"value":'* ]] || { sleep 0.5 && false; }
}

# The example's own Prometheus configuration, with the rules as they are shipped.
alerts_fire() {
    need_command curl prometheus
    start prometheus prometheus "--config.file=$example/prometheus.yml" "--storage.tsdb.path=$work/samples" \
        --web.listen-address=127.0.0.1:9090
    wait_for 60 "Prometheus to see both strategies" has_result \
        'count(bowline_overall_subscriber_handled_messages{instance="127.0.0.1:9701", peer=~"strategy-.*"} > 0) == 2'
    # On busy cores, a late acknowledgement counts as a loss.
    wait_for 60 "a desk without alerts" has_result 'absent(ALERTS{alertname!="BowlinePacketLoss"})'
    has_result 'absent({peer="intern"})' || fail "a node that comes and goes can raise alerts"
    kill -STOP "${pids[strategy-2]}"
    ! cat /dev/zero >journals/gateway/ballast 2>/dev/null || fail "the disk has no end"
    wait_for 240 "the alert for the full disk" has_result \
        'ALERTS{alertname="BowlineJournalFull", alertstate="firing", instance="127.0.0.1:9704"}'
    wait_for 240 "the alert for the stopped subscriber" has_result \
        'ALERTS{alertname="BowlineSubscriberStopped", alertstate="firing", instance="127.0.0.1:9701", peer="strategy-2"}'
    rm journals/gateway/ballast
    kill -CONT "${pids[strategy-2]}"
    stop prometheus
}

step "on udp"
cp "$example/desk.toml" .
"$example/make_keys.sh"
start_desk
desk_trades
intern_is_kept_from_orders
every_node_is_scraped
a_node_joins_by_reload
stop_desk

end_of_quick_part "$@"

step "on host"
sed -e 's/^device = .*/device = "host"/' -e '/^address/d' "$example/desk.toml" >desk.toml
start_desk
desk_trades
intern_is_kept_from_orders
stop_desk

step "a stopped subscriber and a full disk fire their alerts"
mount -t tmpfs -o size=16m tmpfs journals/gateway
on_exit "umount --lazy '$work/journals/gateway'"
sed 's/^journal = .*/&\njournal_segment_bytes = "64KiB"/' "$example/desk.toml" >desk.toml
start_desk
desk_trades
alerts_fire
stop_desk

step "on af_packet"
ip link add bridge0 up type bridge
for i in {1..7}; do
    ip link add "port$i" up master bridge0 type veth peer name "eth$i"
    ip link set "eth$i" up
done
sed -e 's/^device = .*/hugepages = "off"\nwindow = 64\nsend_queue = 64/' \
    -e 's|^address = "127.0.0.1:770\(.\)"|address = "10.0.0.\1/24"\ndevice = "af_packet:eth\1"|' \
    "$example/desk.toml" >desk.toml
start_desk
desk_trades
intern_is_kept_from_orders
stop_desk
