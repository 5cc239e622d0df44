#!/usr/bin/env bash
# A program with an engine (embedded.c) can be operated like a node, and sleeps until a packet wakes it. PEER names
# another `bowline` for the other end, such as that of a release from 0.2.0 on.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_command curl
embedded=${EMBEDDED:-$build_root/tests/e2e/embedded}
port=$(free_port)
node=embedded$$
inside=()

# program PROCESS KEY VALUE…
program() {
    rm -f "$work/$1.out"
    start "$1" "${inside[@]}" "$embedded" address "$address_b/24" peer "a=$address_a" hugepages off idle_sleep 1ms "${@:2}"
    wait_for 20 "$1 to serve" says "$1" '^serving'
}
# tell SIGNAL ANSWER
tell() {
    kill "-$1" "${pids[b]}"
    wait_for 10 "b to say '$2'" says b "^$2"
}
# prints REGEX COMMAND…
prints() {
    "${@:2}" >"$work/printed" 2>&1 || true
    grep -Eq -- "$1" "$work/printed" || fail "${*:2}: no '$1' in: $(<"$work/printed")"
}
scrape() {
    curl -sS --noproxy '*' --max-time 10 "http://127.0.0.1:$port/metrics"
}

for mode in inline dedicated; do
    step "$mode: ctl, stat, doctor, capture and Prometheus reach a program that does not poll"
    keys=(name "$node" device null mode "$mode" metrics "127.0.0.1:$port")
    program b "${keys[@]}" log_level info log_format json
    tell USR1 busy
    prints "^a +$address_a" "$BOWLINE" ctl --name "$node" peers
    prints '^a ' "$BOWLINE" stat --name "$node" --once --interval 100ms
    prints "'$node' is running" "$BOWLINE" doctor --name "$node" --device null --address "$address_b/24"
    prints '^bowline_turns_total [1-9]' scrape
    kill -USR1 "${pids[b]}"
    prints '"packets": ?[1-9]' "$BOWLINE" capture "$work/$mode.pcapng" --name "$node" --count 1 --time 20s --json
    says b '^log 2 \{"time":.*"message":".* on null.*\}$' || fail "the callback got no JSON line"
    is_empty "$work/b.err" || fail "the log went past the callback"

    step "$mode: a namesake runs without the sockets; a forked child neither keeps nor removes them"
    program twin "${keys[@]}"
    says twin '^log 1 running without a control socket' || fail "no warning about the socket"
    says twin '^log 1 running without metrics' || fail "no warning about the port"
    kill_hard twin
    tell USR2 child
    pids[child]=$(sed -n 's/^child //p' "$work/b.out")
    prints "^$node" "$BOWLINE" ctl --name "$node" view
    kill_hard b
    program b "${keys[@]}"
    ! says b 'running without' || fail "the child has kept a socket: $(<"$work/b.out")"
    kill -USR1 "${pids[child]}"
    unset 'pids[child]'

    step "$mode: ctl reload needs a file"
    prints 'no file to read again' "$BOWLINE" ctl --name "$node" reload

    step "$mode: ctl stop is refused until the program heeds it"
    prints 'does not check' "$BOWLINE" ctl --name "$node" stop
    tell HUP heeding
    "$BOWLINE" ctl --name "$node" stop >/dev/null
    finish_ok b 10
done

# configure LINE…: b's file, with paths from $work.
configure() {
    printf '%s\n' "name = 'b'" "device = 'host:$work/group'" "address = '$address_b/24'" "key = 'b.key'" \
        "public_keys_file = 'b.keys'" "$@" >"$work/b.toml"
}
reload() {
    "$BOWLINE" ctl --socket "$work/b.sock" reload
}
for name in a b; do
    "$BOWLINE" key new "$work/$name.key" --name "$name" >>"$work/all.keys"
done
for mode in inline dedicated; do
    step "$mode: ctl reload gives a peer and its key to a program that has changed its directory and does not poll"
    configure
    grep '^b ' "$work/all.keys" >"$work/b.keys"
    rm -f "$work/b.out"
    start b env -C "$work" "$embedded" b.toml mode "$mode" idle_sleep 1ms log_level warning control_socket "$work/b.sock"
    wait_for 20 "b to serve" says b '^serving'
    prints '^nothing has changed$' reload
    configure "log_level = 'debug'" "window = 64" "[[peer]]" "name = 'a'" "address = '$address_a'"
    prints "b.toml: .*'a'" reload
    cp "$work/all.keys" "$work/b.keys"
    tell USR1 busy
    diff - <(reload) <<END || fail "ctl reload says something else"
changed: peer 'a' at $address_a is new
changed: 'a' has the public key $(sed -n 's/^a //p' "$work/all.keys")
refused: window: 1024 -> 64: cannot change while running; restart to apply
overruled: log_level: the program or its command line sets this
END
    kill -USR1 "${pids[b]}"
    start a on_host a ping b --count 3 --rate 100 -o "key=$work/a.key" -o "public_keys_file=$work/all.keys"
    finish_ok a 20
    prints '"delivered_message":[1-9]' "$BOWLINE" ctl --socket "$work/b.sock" --json peers

    step "$mode: and takes them from one that sleeps"
    configure
    prints "^\\{\"ok\":true,\"changed\":\\[\"peer 'a' is gone\"\\],\"refused\":\\[\\]" \
        "$BOWLINE" ctl --socket "$work/b.sock" --json reload
    kill_hard b
done

step "with log_format = json, even a crash is reported in JSON"
ulimit -c 0
start crash "$BOWLINE" node --name 'a"b' --address "$address_a/24" --device null -o log_format=json -o views=external \
    --peer "c\\d=$address_b" -o "control_socket=$work/crash.sock"
await_event crash started
"$BOWLINE" ctl --socket "$work/crash.sock" install-view 'c\d' >/dev/null
await_event crash view_changed
kill -ABRT "${pids[crash]}"
finish crash 10
says crash view_installed || fail "no events in the dump"
python3 -S -c 'import json, sys; [json.loads(line) for line in sys.stdin]' <"$work/crash.err"

# Prints how often b's main thread has slept, and its CPU time in ticks.
effort() {
    local stat=/proc/${pids[b]}/task/${pids[b]}/stat
    printf '%s %s\n' "$(times_asleep b)" "$(awk '{ print $14 + $15 }' "$stat" | number "the ticks of b")"
}
# wakes MEDIUM: b answers, although it neither spins nor polls every millisecond. With checks_timing, it answers sooner
# than its timers would wake it.
wakes() {
    local BOWLINE=${PEER:-$BOWLINE} sleeps ticks sleeps_after ticks_after rate=230
    ! checks_timing || rate=23
    start ping "$1" a ping b --rate "$rate" --count 30 --json
    finish_ok ping 30
    start a "$1" a node --json
    await_event a peer_up peer=b
    await_long_sleeps b 5000
    if checks_timing; then
        at_least 15000000 "$(figure ping rtt_ns.p50)" || fail "packets do not wake b"
        read -r sleeps ticks < <(effort)
        sleep 1
        read -r sleeps_after ticks_after < <(effort)
        ((sleeps_after - sleeps < 200 && ticks_after - ticks < 15)) ||
            fail "in an idle second, b woke $((sleeps_after - sleeps)) times and took $((ticks_after - ticks)) ticks"
    fi
    kill_hard a
}

step "packets wake an inline engine on memif, also those of the peer's next process"
program b name b device "memif:$work/memif.sock,role=server" control_socket none
wakes on_memif
says b '^peer_down stopped' || fail "b spells its events otherwise"
kill_hard b

step "and when it is the memif's client"
as_server() {
    a_is "memif:$work/other.sock,role=server"
    exec "$BOWLINE" "$2" "${node_options[@]}" "${@:3}"
}
program b name b device "memif:$work/other.sock,role=client" control_socket none
wakes as_server
kill_hard b

step "and on af_packet, also after the interface has been down"
may_or_leave_out "the steps on af_packet" network || exit 0
net_make
inside=(ip netns exec "$net-b")
program b name b device af_packet:eth0 control_socket none
ip -n "$net-b" link set dev eth0 down
ip -n "$net-b" link set dev eth0 up
wait_for 10 "the bridge to forward" net_forwards
wakes on_veth
