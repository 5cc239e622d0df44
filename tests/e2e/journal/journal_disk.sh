#!/usr/bin/env bash
# A journal on a disk that fills, is read-only, has two writers, or loses files: a clear error, or a gap by number.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
need_own_network "$@"

total=60000
make_ticks "$work/ticks" "$total"
disk=$work/disk
mkdir "$disk"
on_exit umount --lazy "$disk"

# A disk with room for a part of the ticks.
small_disk() {
    ! mountpoint -q "$disk" || umount "$disk"
    mount -t tmpfs -o size=400k tmpfs "$disk" || leave_out "needs a tmpfs, which this kernel or container refuses"
}
# publish OPTIONS…: the ticks, with a journal on that disk.
publish() {
    input=$work/ticks start a by_name a pub md.xnas --lines -o "journal=$disk/journal" "$@"
}
# The first line of a process that matches must have a group, which this prints.
number_in() {
    sed -En "s/.*$2.*/\1/p" "$work/$1.err" | sed -n 1p | number "/$2/ in what $1 says"
}

step "a full disk holds the publisher, until there is room"
small_disk
publish --history 64KiB
wait_for 60 "the disk to fill" says a '^the journal is full at message [0-9]+: .*space'
mount -o remount,size=16m "$disk"
finish_ok a 60
journal_is "$disk/journal" md.xnas "$work/ticks"

step "one that is stopped meanwhile says what is not synced, and subscribers of a synced topic have not had that"
small_disk
subscribe b by_name b sub md.xnas --from first
publish --deliver synced --json
await_event a journal_full
synced=$(($(events a journal_full | sed -n 1p | json_field first) - 1))
await_number b "$synced"
kill -TERM "${pids[a]}"
fails a 1 "messages $((synced + 1))\.\.[0-9]+ of 'md.xnas' are not synced: .*space"
says a "closed while its disk is full, so messages $((synced + 1)) to [0-9]+ may be missing" ||
    fail "the diagnostic log does not name the messages"
end_subscriber b
head -n "$synced" "$work/ticks" >"$work/synced"
accounts_for "$work/synced" b

step "it starts again without room, and serves what it has"
cat /dev/zero >"$disk/filler" 2>/dev/null || true
start a by_name a pub md.xnas -o "journal=$disk/journal" --stay --json
start b by_name b sub md.xnas --lines --from first --count "$synced"
finish_ok b 60
same_file "$work/synced" "$work/b.out"
stop_publisher a

step "with journal_when_full = gap the topic goes on, and the journal has a gap by number"
small_disk
start b by_name b sub md.xnas --lines --count "$total"
publish --history 64KiB -o journal_when_full=gap --wait-for 1 --hold-for b --hold-limit 5min
fails a 1 "^bowline pub: [0-9]+ of the messages .* are left out of the journal, and messages .*$total of .* not synced"
finish_ok b 60
same_file "$work/ticks" "$work/b.out"
journal_accounts_for "$disk/journal" md.xnas "$work/ticks"
told=$(($(number_in a 'pub: ([0-9]+) of the') + total + 1 - $(number_in a ', and messages ([0-9]+)')))
((lacking == told)) || fail "the journal lacks $lacking messages, and pub names $told"

step "so it has if all of the gap is still in memory at the end"
small_disk
publish -o journal_when_full=gap
fails a 1 "^bowline pub: messages [0-9]+\.\.$total of 'md.xnas' are not synced: .*space"
journal_accounts_for "$disk/journal" md.xnas "$work/ticks"
((lacking == total + 1 - $(number_in a 'pub: messages ([0-9]+)'))) || fail "the journal lacks $lacking messages"

step "a recorder on a full disk waits, and loses nothing"
input=$work/ticks start a by_name a pub md.xnas --lines -o "journal=$work/whole" -o journal_segment_bytes=64KiB \
    --history 64KiB --stay --json
recorder=(recorder by_name recorder sub md.xnas --journal "$disk/copy")
small_disk
start "${recorder[@]}"
wait_for 60 "the disk to fill" says recorder '^the journal is full'
kill -TERM "${pids[recorder]}"
fails recorder 1 'space.*interrupted while it was full'
start "${recorder[@]}" --json
await_event recorder journal_full
mount -o remount,size=16m "$disk"
await_journal "$disk/copy" md.xnas "$total"
stop recorder
journal_is "$disk/copy" md.xnas "$work/ticks"

step "or records a gap"
small_disk
start "${recorder[@]}" -o journal_when_full=gap --count "$total"
fails recorder 1 '^bowline sub: [0-9]+ messages are left out of the journal: .*space'
journal_accounts_for "$disk/copy" md.xnas "$work/ticks"
((lacking == $(number_in recorder 'sub: ([0-9]+) messages'))) || fail "the copy lacks $lacking messages"

step "a folder has one writer"
start b by_name b pub other -o "journal=$work/whole"
fails b 1 "$work/whole.*writer"
start b by_name b sub md.xnas --journal "$work/whole"
fails b 1 "$work/whole.*writer"
stop_publisher a

step "a read-only folder is refused, and can be replayed"
mount -o remount,ro "$disk"
start a by_name a pub md.xnas -o "journal=$disk/copy"
fails a 1 "$disk/copy.*read-only"
start "${recorder[@]}"
fails recorder 1 "$disk/copy.*read-only"
start a by_name a pub --replay "$disk/copy" --speed max
fails a 1 "the journal lacks $lacking messages"

step "a journal that fails ends the publisher"
open_input a
input=$work/a.in start a by_name a pub md.xnas --lines -o "journal=$work/taken"
pour a echo first
await_journal "$work/taken" md.xnas 1
mv "$work/taken" "$work/taken-away"
head -n 20000 "$work/ticks" >"$work/a.in" || true # it may end before it has read all that
close_input a
fails a 1 "messages [0-9]+\.\.[0-9]+ of 'md.xnas' are not synced: .*$work/taken"

step "segments that are damaged, cut short, gone or another log's are gaps by number, and nothing is deleted"
segments=("$work"/whole/*/*.seg)
others=("$work"/taken-away/*/*.seg)
((${#segments[@]} > 8)) || fail "there are only ${#segments[@]} segments"
printf 'harm' | dd "of=${segments[1]}" bs=1 seek=9000 conv=notrunc status=none
truncate --size 9000 "${segments[3]}"
rm "${segments[5]}"
cp "${others[0]}" "${segments[7]}"
sha256sum "$work"/whole/*/*.seg | head -n -1 >"$work/sums"
start a by_name a pub md.xnas -o "journal=$work/whole" --history 64KiB --stay --json
subscribe harmed by_name harmed sub md.xnas --from first
await_number harmed "$total"
end_subscriber harmed
accounts_for "$work/ticks" harmed
stop_publisher a
journal_accounts_for "$work/whole" md.xnas "$work/ticks"
((lacking > 0 && lacking < total && lacking == $(figure harmed missed))) || fail "the journal lacks $lacking messages"
sha256sum --check --quiet "$work/sums" || fail "a segment has been changed"
