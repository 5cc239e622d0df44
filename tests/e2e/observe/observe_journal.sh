#!/usr/bin/env bash
# docs/operate/JOURNAL.md: what `ctl topics`, `stat`, the metrics and `doctor` show of a journal that is written,
# replayed, retained, full and failed, and that copies of it start a publisher.
source "$(dirname "$0")/../helpers/lib.sh"
enter_own_mounts "$@"
need_bowline
need_command curl
[[ -n ${in_own_mounts:-} ]] || leave_out "needs the right to make mount namespaces, for a small disk"

disk=$work/disk
mkdir "$disk"
mount -t tmpfs -o size=2m tmpfs "$disk"
on_exit "umount --lazy '$disk'"
folder=$disk/journal
port=$(free_port)

# as NAME SUBCOMMAND ARGUMENTS…
as() {
    exec "$BOWLINE" "${@:2}" --name "$1" --device "host:$work/group" -o "control_socket=$work/$1.sock"
}

# publish OPTIONS…: the node a, which reads descriptor 3.
publish() {
    [[ ! -v 'pids[a]' ]] || kill_hard a
    exec 3>&-
    rm -f "$work/lines"
    mkfifo "$work/lines"
    exec 3<>"$work/lines"
    input=$work/lines start a as a pub t --lines --history "${history:-64KiB}" -o "journal=$folder" -o journal_segment_bytes=64KiB "$@"
    await "the journal" 'j["state"] == "writing"'
}

# feed FIRST LAST: messages of 100 bytes.
feed() {
    timeout 120 seq -f '%0100.0f' "$1" "$2" >&3
}

# field EXPRESSION: in Python. Of $work/answer, `t` is the topic and `j` its journal.
field() {
    python3 -S - "$work/answer" "$1" <<'PY'
import json, sys
answer = json.load(open(sys.argv[1]))
t, j = (answer.get("published") or [None])[0], (answer.get("journals") or [None])[0]
print(t and j and eval(f"({sys.argv[2]})"))
PY
}

holds() {
    "$BOWLINE" ctl --socket "$work/a.sock" --json topics >"$work/answer" 2>/dev/null && [[ $(field "bool($1)") == True ]]
}

await() {
    wait_for 60 "$1" holds "$2"
}

# shows REGEX: a line of $work/shown, with one space between its columns.
shows() {
    tr -s ' ' <"$work/shown" | grep -Ex -- "$1" >/dev/null || fail "no line '$1' in: $(cat "$work/shown")"
}

scrape() {
    curl --silent --fail --noproxy '*' --max-time 60 "http://127.0.0.1:$port/metrics" >"$work/shown" || fail "no metrics"
}

# doctor NAME STATUS OPTIONS…: whether it ends with that status.
doctor() {
    local status=0
    (as "$1" doctor -o "journal=$folder" -o journal_segment_bytes=64KiB "${@:3}") >"$work/shown" 2>&1 || status=$?
    ((status == $2))
}

# doctor_says REGEX: of the running node, which may be too busy to answer at first.
doctor_says() {
    doctor a 0 && tr -s ' ' <"$work/shown" | grep -Ex -- "$1" >/dev/null
}

stat_once() {
    "$BOWLINE" stat --socket "$work/a.sock" --once --interval 50ms >"$work/shown"
}

files() {
    find "$disk" -printf '%p %s %T@\n' | sort
}

step "doctor tries the disk, and leaves nothing"
doctor a 0 -o journal_retain_bytes=1GiB || fail "$(cat "$work/shown")"
shows "slows journal $folder is in memory \(tmpfs\).*"
shows 'slows journal room 2.00 MiB free, but retention lets the journal grow by 1.00 GiB'
shows '(good|slows) journal sync a write of 4 KiB and its sync took .*s.*'
[[ -z $(ls -A "$disk") ]] || fail "doctor has left $(ls -A "$disk")"
doctor a 1 -o "journal=$BOWLINE/below" || fail "$(cat "$work/shown")"
shows "stops journal cannot write to .*: Not a directory"

step "what a message takes"
publish
printf 'abcde\n' >&3
await "the first" 'j["synced"] == 1'
holds 'j["written_bytes"] == 68 + 4 + 8' || fail "$(cat "$work/answer")"
feed 2 3001
await "the sync" 'j["synced"] == 3001 and j["last_sync_ns"] > 0'

step "doctor leaves a running writer alone"
before=$(files)
wait_for 30 "doctor" doctor_says "(good|slows) journal sync the running node's last sync took .*"
doctor other 1 || fail "$(cat "$work/shown")"
shows "stops journal another process writes $folder"
lacks "$work/shown" 'journal sync' || fail "doctor has tried a folder that is in use"
[[ $(files) == "$before" ]] || fail "the files have changed"

step "a replay that would take minutes, in ctl, stat and the metrics"
folder=$work/long history=1MiB publish -o journal_replay_rate=64KiB -o journal_segment_bytes=4MiB -o "metrics=127.0.0.1:$port"
seq -f '%010000.0f' 1000 >&3
await "the sync" 'j["synced"] == 1000'
start b as b sub t --lines --from first
await "b to replay" 't["subscribers"] and t["subscribers"][0]["replays"] and j["replayed_bytes"] > 0'
bytes=$(cat "$work"/long/t@a.*/*.seg | wc -c)
"$BOWLINE" ctl --socket "$work/a.sock" topics >"$work/shown"
shows "t writing $bytes 1 1000 1000 0 - [0-9.]+[num]?s b"
wait_for 20 "stat" stat_once
shows "t writing $bytes 1 1000 0 - 0 0 b"
scrape
shows "bowline_journal_bytes\{topic=\"t\"\} $bytes"
shows 'bowline_journal_synced_message\{topic="t"\} 1000'
shows 'bowline_subscriber_replays\{topic="t",peer="b"\} 1'
check_metrics "$work/shown"
kill_hard b

step "a recorder's folder, and a snapshot, each start a publisher"
publish
start recorder as recorder sub t --journal "$work/recorded" --from first
await "the recorder" 't["subscribers"] and t["subscribers"][0]["handled"] == 3001'
kill -TERM "${pids[recorder]}"
finish recorder 30
epoch=$(field 't["epoch"]')
cp -a "$folder" "$work/snapshot"
for copy in recorded snapshot; do
    "$BOWLINE" journal verify "$work/$copy" >&2
    folder=$work/$copy publish
    holds "(j['oldest'], j['synced']) == (1, 3001) and t['epoch'] != '$epoch'" || fail "$copy: $(cat "$work/answer")"
done

step "retention takes the oldest files"
publish -o journal_retain_bytes=128KiB
await "retention" 'j["oldest"] > 1 and j["bytes"] <= (128 + 2 * 64) << 10 and j["synced"] == 3001'

step "on a full disk the topic holds, and then goes on"
publish -o "metrics=127.0.0.1:$port"
! cat /dev/zero >"$disk/ballast" 2>/dev/null || fail "the disk has no end"
start feeder feed 3002 6000
await "the topic to hold" 'j["state"] == "full" and t["back_pressured"] > 0 and j["unsynced"] > 0 and j["sync_lag_ns"] > 0'
"$BOWLINE" ctl --socket "$work/a.sock" topics >"$work/shown"
shows "t: .*$folder.*"
scrape
shows 'bowline_journal_full\{topic="t"\} 1'
wait_for 30 "doctor" doctor_says "slows journal t full: .*"
shows "slows journal room 0.* free, but the next file of each topic takes 64.0 KiB"
rm "$disk/ballast"
await "the rest" 'j["state"] == "writing" and j["synced"] == 6000 and j["skipped"] == 0 and j["error"] is None'
finish_ok feeder 30

step "or it leaves a gap"
publish -o journal_when_full=gap
! cat /dev/zero >"$disk/ballast" 2>/dev/null || fail "the disk has no end"
feed 6001 9000
await "the topic to go on" 'j["state"] == "full" and t["sent"] == 9000 and j["skipped"] > 0'
rm "$disk/ballast"
await "the rest" 'j["state"] == "writing" and j["synced"] == 9000'

step "another error ends the journal, until a restart"
log=$(echo "$folder"/t@a.*)
mv "$log" "$disk/aside"
feed 9001 12000
await "the failure" 'j["state"] == "failed" and j["error"] and t["sent"] == 12000'
mv "$disk/aside" "$log"
written=$(field 'j["written"]')
epoch=$(field 't["epoch"]')
publish
holds "j['synced'] == $written < 12000 and t['epoch'] != '$epoch'" || fail "$(cat "$work/answer")"
