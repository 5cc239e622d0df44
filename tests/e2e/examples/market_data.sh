#!/usr/bin/env bash
# examples/market_data: what its strategy and its screen report is what a second decoder finds in the file.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
try_own_network "$@"
program=${EXAMPLES:-$build_root/examples}/market_data
[[ -x $program ]] || fail "$program does not exist; ./run build makes it"
group=host:$work/group

step "the generated day is always the same"
"$program" generate "$work/day" 40000
"$program" generate "$work/again" 40000
same_file "$work/day" "$work/again"

# Appends the kinds of trades that the generator does not make, and prints the lines that the subscribers must print.
python3 -S - "$work/day" >"$work/expected" <<'END'
import collections, struct, sys
def message(kind, layout, *fields):
    body = struct.pack(">cHH6s" + layout, kind.encode(), 2, 0, bytes(6), *fields)
    return struct.pack(">H", len(body)) + body
data, at = open(sys.argv[1], "rb").read(), 0
names, prices, counts, volume, turnover = {}, {}, *(collections.Counter() for _ in range(3))
while at < len(data):
    size, kind, locate = struct.unpack_from(">HcH", data, at)
    body, at = data[at + 13:at + 2 + size], at + 2 + size
    if kind == b"R":
        names[locate] = body[:8].decode().strip()
    counts[names.get(locate)] += 1
    if kind == b"A":
        order, _, _, stock, price = struct.unpack(">QcI8sI", body)
        assert stock.decode().strip() == names[locate]
        prices[order] = price
    if kind == b"E":
        order, shares, _ = struct.unpack(">QIQ", body)
        volume[names[locate]] += shares
        turnover[names[locate]] += shares * prices[order]
order = 1 << 40
more = [message("F", "QcI8sI4s", order, b"B", 900, b"MSFT    ", 50000, b"NSDQ"),
        message("U", "QQII", order, order + 1, 800, 60000), message("X", "QI", order + 1, 100),
        message("E", "QIQ", order + 1, 1, 0), message("C", "QIQcI", order + 1, 20, 0, b"Y", 70000),
        message("C", "QIQcI", order + 1, 50, 0, b"N", 70000),
        message("P", "QcI8sIQ", 0, b"B", 300, b"MSFT    ", 80000, 0), message("Q", "Q8sIQc", 4000, b"MSFT    ", 90000, 0, b"C")]
open(sys.argv[1], "ab").write(b"".join(more) + bytes(2))
counts["MSFT"] += len(more)
volume["MSFT"] += 4321
turnover["MSFT"] += 60000 + 20 * 70000 + 300 * 80000 + 4000 * 90000
for name in "AAPL", "MSFT":
    print(f"strategy ^{name}: {counts[name]} messages, volume {volume[name]}, VWAP {turnover[name] // volume[name] / 1e4:.4f},")
total = sum(counts.values())
print(f"strategy ^4 messages about the whole market, {total - 4 - counts['AAPL'] - counts['MSFT']} filtered out$")
print(f"screen ^{len(names)} symbols, volume {sum(volume.values())}, [1-9][0-9]* messages conflated")
print(f"feed ^published {total} messages$")
print(f"tap ^received .* in {counts['NVDA'] + 4} messages, {total - 4 - counts['NVDA']} filtered out")
print(f"tap ^'md.xnas' of 'feed' has ended after message {total}$")
END

step "a strategy, a screen and the command read one topic"
input=$work/day start feed "$program" feed - 3 0 "$group"
start strategy "$program" strategy AAPL MSFT "$group"
start screen "$program" screen "$group"
start tap by_name tap sub md.xnas --key NVDA --until-end
# On a busy machine the feed can be slower than the screen, which then has nothing to conflate. So the screen is paused
# for the rest of the day, unless it has already ended. The released feeds do not wait for a paused screen.
wait_for 60 "the first screen" says screen symbols
[[ -n ${EXAMPLES_OF_A_RELEASE:-} ]] || kill -STOP "${pids[screen]}" 2>/dev/null || true
finish_ok strategy 60
kill -CONT "${pids[screen]}" 2>/dev/null || true
for name in feed screen tap; do
    finish_ok "$name" 60
done
while read -r name line; do
    grep -Eaq -- "$line" "$work/$name".{out,err} || fail "$name does not say $line, but: $(tail -n 4 "$work/$name.out")"
done <"$work/expected"

if [[ -z ${in_own_network:-} ]]; then
    leave_out_part "the live feed, whose groups and ports are fixed" "$needs_own_network"
elif [[ ${EXAMPLES_OF_A_RELEASE:-} != 0.4.0 ]]; then # that one has no `live`
    step "the same day, live on two lines that lose datagrams"
    sed 's/^wait = .*/wait = "1s"/' "$source_root/examples/market_data/live.toml" >"$work/live.toml"
    start feed "$program" live "$work/live.toml" 1 "$group"
    start strategy "$program" strategy AAPL MSFT "$group"
    wait_for 60 "the ingest" says feed listening
    # The control thread joins the groups, and may do so later.
    has_joined() { (($(ip -4 maddress show dev lo | grep -cF 239.255.0.) == 2)); }
    wait_for 60 "the ingest's groups" has_joined
    "$program" exchange "$work/day" 30000
    finish_ok feed 60
    finish_ok strategy 60
    while read -r name line; do
        [[ $name != @(feed|strategy) ]] || grep -Eaq -- "$line" "$work/$name.out" || fail "$name does not say $line when live"
    done <"$work/expected"
fi

if [[ ${EXAMPLES_OF_A_RELEASE:-} != 0.4.0 ]]; then # that one needs the lengths
    step "lengths of 0, as RITCH writes them"
    python3 -S - "$work/again" >"$work/zeros" <<'END'
import sys
data, at = bytearray(open(sys.argv[1], "rb").read()), 0
while at < len(data):
    size, data[at:at + 2] = int.from_bytes(data[at:at + 2], "big"), bytes(2)
    at += 2 + size
sys.stdout.buffer.write(data)
END
    for name in again zeros; do
        start "$name" "$program" feed "$work/$name" 0 0 "$group"
        finish_ok "$name" 60
    done
    same_file "$work/again.out" "$work/zeros.out"
fi

step "files that are not a day of ITCH 5.0"
# refuses REGEX COMMAND…
refuses() {
    "${@:2}" >"$work/bad"
    start feed "$program" feed "$work/bad" 0 0 "$group"
    fails feed 1 "bad: at byte $1"
}
refuses "14: the file ends within a message" head -c 30 "$work/day"
refuses "0: this is not an ITCH 5.0 message" seq 100
refuses "0: this is not an ITCH 5.0 message" head -c 100 /dev/zero
refuses "0: the file is compressed" gzip -c "$0"
refuses "0: the file is empty" true
refuses "14: no stock directory message" tail -c +$((14 + 2000 * 41 + 1)) "$work/day"
