# shellcheck shell=bash
# What a case finds in the guest, which has bash, busybox and bowline. It starts in a folder of its own with a.toml and
# b.toml, for nodes at 10.0.0.1 and 10.0.0.2 on the cards $card_a and $card_b, of the model $card. The first command
# that fails ends it, and the files *.log are shown. Background jobs are killed at its end.
set -eEuo pipefail
: "${card:?}" "${card_a:?}" "${card_b:?}" "${driver:?}"
readonly patience=120 # seconds; only a failure takes that long
trap 'echo "$card: failed: $BASH_COMMAND" >&2' ERR
trap 'kill -9 $(jobs -p) 2>/dev/null || true' EXIT

step() {
    local uptime
    read -r uptime _ </proc/uptime
    echo "[$uptime] $card: $*"
}

# await COMMAND…: repeats it until it succeeds.
await() {
    local end=$((SECONDS + patience))
    until "$@"; do
        if ((SECONDS > end)); then
            echo "$card: waited in vain for: $*" >&2
            return 1
        fi
        sleep 0.2
    done
}

# has_events FILE KIND [COUNT]: whether a command that runs with --json has printed that many events of this kind.
has_events() {
    (($(grep -c "\"kind\":\"$2\"" "$1" || true) >= ${3:-1}))
}

# host pull|connect|remove|insert ADDRESS: the first two for a card's cable, the others for the card.
host() {
    local answer
    echo "@host $1 $2;"
    read -r -t "$patience" answer
    [[ $answer == "done" ]] || { echo "$answer" && false; }
}

bind_card() {
    echo "$driver" >"/sys/bus/pci/devices/$1/driver_override"
    echo "$1" >/sys/bus/pci/drivers_probe
    [[ -e /sys/bus/pci/devices/$1/driver ]]
}

# write_config NAME CARD ADDRESS PEER PEER_ADDRESS. The pool is small because the emulator clears memory slowly.
write_config() {
    cat >"$1.toml" <<EOF
name = "$1"
device = "pci:$2"
address = "$3/24"
packet_pool = 2048
window = 64
send_queue = 64
memory = "32MiB"
retain_time = "600s"
give_up = "600s"
[[peer]]
name = "$4"
address = "$5"
EOF
}

# start_echo OPTION…: on b, as process $echo_pid.
start_echo() {
    : >b.log
    bowline echo --config b.toml -o log_level=info "$@" >>b.log 2>&1 &
    echo_pid=$!
    await echo_has_started_or_died
    kill -0 "$echo_pid"
}

echo_has_started_or_died() {
    grep -q 'b on pci:' b.log || ! kill -0 "$echo_pid"
}

stop_echo() {
    kill "$echo_pid"
    wait "$echo_pid"
}

# ping_b OPTION…: ping checks every byte of the answers.
ping_b() {
    bowline ping b --config a.toml --count 10 --wait "${patience}s" "$@" >a.log 2>&1
}

# Sends a stream from a to b that goes on until finish_stream, which checks that it has arrived exactly once.
start_stream() {
    : >received
    bowline cat --from a --config b.toml --wait "${patience}s" >>received 2>b.log &
    receiver_pid=$!
    while [[ ! -e enough ]]; do
        head -c 100000 /dev/urandom
        sleep 0.2
    done | tee sent | bowline cat --to b --config a.toml --wait "${patience}s" 2>a.log &
    sender_pid=$!
    await_progress
}

has_received_more_than() {
    (($(stat -c %s received) > $1))
}

await_progress() {
    await has_received_more_than $(($(stat -c %s received) + 200000))
}

finish_stream() {
    touch enough
    wait "$sender_pid"
    wait "$receiver_pid"
    cmp sent received
}

# start_bond_stream DEVICE: from a bond of $card_a and $card_spare. The spare gets its cable last, so it is the backup.
start_bond_stream() {
    bind_card "${card_spare:?}"
    sed -i -e "s|^device = .*|device = \"$1\"|" -e 's/32MiB/64MiB/' -e '1i control_socket = "./a.sock"' a.toml
    host pull "$card_spare"
    step "a stream starts"
    start_stream
    host connect "$card_spare"
}

has_switched_over() {
    (($(grep -c 'switched over' a.log || true) >= $1))
}

# switch_over FROM TO: pulls the cable of the first.
switch_over() {
    host pull "$1"
    await grep -q "switched over from 'pci:$1' to 'pci:$2'" a.log
    await_progress
    bowline ctl --socket a.sock peers >members.log
    grep -qE "^pci:$1 +no +no" members.log
    grep -qE "^pci:$2 +yes +yes" members.log
}

write_config a "$card_a" 10.0.0.1 b 10.0.0.2
write_config b "$card_b" 10.0.0.2 a 10.0.0.1
if [[ $driver == kernel ]]; then
    # shellcheck source=tests/cards/lib_kernel.sh
    source /lib_kernel.sh
else
    bind_card "$card_a"
    bind_card "$card_b"
fi
