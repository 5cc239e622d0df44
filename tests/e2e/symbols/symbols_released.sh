#!/usr/bin/env bash
# Keys, conflation and timestamps between a node of today and one of release 0.3.0, which is built from the history.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
source "$(dirname "$0")/../helpers/release.sh"
need_bowline
need_own_network "$@"

build_release 60450b6
old() { BOWLINE=$OLD_BOWLINE "$@"; }
make_ticks "$work/ticks" 20000
grep -E '^S(0|37) ' "$work/ticks" >"$work/wanted"
hold=(--history 256KiB --wait-for 1 --hold-for b --hold-limit 5min)

for medium in by_name on_udp; do
    step "$medium: the old subscriber gets a topic that has timestamps, live and from the journal"
    start b old "$medium" b sub md --lines --count 20000
    input=$work/ticks start a "$medium" a pub md --lines --keyed --timestamps "${hold[@]}" --stay --json \
        -o "journal=$work/$medium"
    finish_ok b 120
    same_file "$work/ticks" "$work/b.out"
    start b old "$medium" b sub md --lines --from first --when-behind replay --count 20000
    finish_ok b 120
    same_file "$work/ticks" "$work/b.out"

    step "$medium: the old subscriber gets the latest values of that topic"
    start b old "$medium" b sub md --lines --when-behind latest --count 100
    finish_ok b 120
    tail -n 100 "$work/ticks" | sort | cmp - <(sort "$work/b.out") || fail "it has: $(head "$work/b.out")"
    stop_publisher a

    step "$medium: the old subscriber gets the last messages of keys, in a topic without timestamps"
    awk '{ print } NR % 1000 == 0 { print $1, "expired" }' "$work/ticks" >"$work/expiring"
    start b old "$medium" b sub md --lines --count 20020
    input=$work/expiring start a "$medium" a pub md --lines --keyed --retire-on expired "${hold[@]}"
    finish_ok a 120
    finish_ok b 120
    same_file "$work/expiring" "$work/b.out"

    step "$medium: the old release refuses that journal"
    ! "$OLD_BOWLINE" journal cat "$work/$medium" md >"$work/cat.out" 2>"$work/cat.err" || fail "it reads the journal"
    is_empty "$work/cat.out" || fail "it prints: $(head -c 100 "$work/cat.out")"

    step "$medium: the new subscriber filters an old publisher's messages for itself"
    start b "$medium" b sub md --lines --key S0 --key S37 --initial-values --until-end --json
    input=$work/ticks start a old "$medium" a pub md --lines --keyed "${hold[@]}"
    finish_ok a 120
    finish_ok b 120
    same_file "$work/wanted" "$work/b.out"
    (($(figure b filtered) == 19600)) || fail "it reports: $(<"$work/b.err")"

    step "$medium: it conflates them too"
    start b "$medium" b sub md --lines --label --conflate-after 1us --until-end --json
    input=$work/ticks start a old "$medium" a pub md --lines --keyed "${hold[@]}"
    finish_ok a 120
    finish_ok b 120
    has_last_prices "$work/ticks" b || fail "it does not have the last prices"
done
