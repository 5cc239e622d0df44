#!/usr/bin/env bash
# The programs of docs/learn/JAVA.md, beside readers that pause and nodes that come and go.
# With the argument `quick`, only order flow and the relay.
source "$(dirname "$0")/../../e2e/helpers/lib.sh"
need_bowline
need_command javac
cd "$work"
mkdir sources
for file in "$source_root"/examples/tutorial/*.java; do
    sed 's|"device", "host"|"device", "host:./group").set("control_socket", "none"|' "$file" >"sources/${file##*/}"
done
sed -i 's/service("ledger")/&.historyBytes(1 << 16)/' sources/Ledger.java # so that reports have to wait for room
sed -i 's/open.size() < 1000/open.size() < 5000/' sources/Gateway.java
# shellcheck disable=SC2016 # the marks of a code block
sed -n '/^```toml flow.toml/,/^```$/p' "$source_root/docs/learn/JAVA.md" |
    sed '/^`/d; s|"host"|"host:./group"\ncontrol_socket = "none"|' >flow.toml
"$source_root/tests/bindings/java/build.sh" "$work" sources
java=(./java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx16m)

# visit NAME: a node comes, meets another, and is killed.
visit() {
    start "$1" "$BOWLINE" node --json --name "$1" --device host:./group -o control_socket=none
    await_event "$1" peer_up
    kill_hard "$1"
}

# paused NAME: copies what NAME prints to NAME.read, but reads only one line until resume NAME.
paused() {
    mkfifo "$1.out" "$1.go"
    # shellcheck disable=SC2016 # expanded by the inner shell
    start "$1-reader" bash -c '{ read -r line; echo "$line"; read -r <"$0.go"; exec cat; } <"$0.out" >"$0.read"' "$1"
}
resume() {
    wait_for 60 "the first line of $1" lines_in "$1.read" 1
    sleep 2 # longer than suspect_after
    echo >"$1.go"
}

step "each order gets one report, while a ledger is killed and starts again from its snapshot"
for name in r1 r2 r3; do
    start "$name" "${java[@]}" Ledger "$name"
done
paused g1
start g1 "${java[@]}" Gateway g1 6000
wait_for 60 "the first report" lines_in g1.read 1
kill_hard r1
resume g1
finish_ok g1 120
finish_ok g1-reader 10
seq 6000 | sed 's/.*/order &: total &00/' | cmp - g1.read
start r1 "${java[@]}" Ledger r1
wait_for 60 "the snapshot" says r1 'continuing with order [1-6]000'
visit guest1
start g2 "${java[@]}" Gateway g2 1
finish_ok g2 60
says g2 '^order 1: total 600100$' || fail "the total is wrong: $(cat g2.out)"

step "SIGTERM stops a gateway, which accounts for every order, and the ledgers"
start g3 "${java[@]}" Gateway g3 1000000000
wait_for 60 "a report" lines_in g3.out 1
for name in g3 r1 r2 r3; do
    kill -TERM "${pids[$name]}"
    finish "$name" 60
    if says "$name" 'Exception|open engine|RESULTS_'; then fail "$name has not stopped cleanly"; fi
done
cut -d' ' -f2 g3.out | sort -n | cmp - <(seq -f %.0f: "$(wc -l <g3.out)")

step "the relay waits for its screen, and passes back-pressure on"
seq -f %01000.0f 50000 >prices
start relay "${java[@]}" Relay 50000
input=prices start feed "$BOWLINE" pub prices --lines --wait-for 1 --hold-for relay --name feed --device host:./group
start guest2 "$BOWLINE" sub copies --json --name guest2 --device host:./group
await_event guest2 topic_started
paused screen
start screen "$BOWLINE" sub copies --lines --from first --count 50000 --name screen --device host:./group
kill_hard guest2
resume screen
for name in relay feed screen screen-reader; do
    finish_ok "$name" 60
done
cmp prices screen.read
[[ ${1:-} != quick ]] || exit 0

step "a slow exchange that starts late books each order once, or the desk doubts it"
seq 100000 >orders
input=orders start desk "${java[@]}" Orders desk
visit guest3
paused exchange
start exchange "${java[@]}" Orders exchange
resume exchange
visit guest4
finish_ok desk 120
kill_hard exchange
finish_ok exchange-reader 10
[[ -z $(sort exchange.read | uniq -d) ]] || fail "an order was booked twice"
sed 's/in doubt: //' desk.out exchange.read | sort -nu | cmp - orders

step "a request waits for a server that starts late"
start client "${java[@]}" Quote client
visit guest5
start server "${java[@]}" Quote server
finish_ok client 60
says client '^ACME costs 101$' || fail "no answer: $(cat client.out)"
