#!/usr/bin/env bash
# Runs the examples as a user would: two processes over shared memory. Needs no root. install.sh builds them against an
# installed library; market_data.sh runs the one for many processes. With WITH_ADDRESSES set, as for the released
# examples, which have them, it also uses memif and udp.
source "$(dirname "$0")/../helpers/lib.sh"
examples=${EXAMPLES:-$build_root/examples}
[[ -x $examples/hello ]] || fail "$examples/hello does not exist; ./run build makes it"
link=${WITH_ADDRESSES:+memif}
link=${link:-host}

# greet PROGRAM: runs it as both nodes; each must hear the other once and exit cleanly.
greet() {
    local node other
    for node in a b; do
        start "$node" "$1" "$node" "host:$work/hello"
    done
    for node in a b; do
        finish_ok "$node" 20
        other=$([[ $node == a ]] && echo b || echo a)
        [[ $(grep -c '^message' "$work/$node.out") == 1 ]] || fail "$node did not hear one message"
        grep -qx "message 1: hello from $other" "$work/$node.out" || fail "$node heard something else"
    done
}

step "hello, in C++ and in C"
greet "$examples/hello"
greet "$examples/hello-c"

step "requests and replies"
start server "$examples/request_reply" server "host:$work/request"
start client "$examples/request_reply" client "host:$work/request"
finish_ok client 30
# Quantities range from 0 to 1900 at a price of 1000; those up to 1000 are allowed, 11 of 20.
says client '^10000 requests answered, 5500 allowed' || fail "the client got other answers"
kill -TERM "${pids[server]}"
finish_ok server 10

step "orders, while the exchange is killed twice: each is in its book exactly once"
orders=300000
journal=$work/journal
touch "$journal"
start exchange "$examples/order_gateway" exchange "$journal" "$link:$work/orders"
start gateway env --chdir "$work" "$examples/order_gateway" gateway "$orders" "$link:$work/orders"
for life in 1 2; do
    wait_for 20 "orders of life $life" lines_in "$journal" "$((life * 10000))"
    kill_hard exchange
    start exchange "$examples/order_gateway" exchange "$journal" "$link:$work/orders"
done
finish_ok gateway 60
says gateway "^$orders orders confirmed" || fail "the gateway has not had every order confirmed"
# Without a journal, the released gateway has to repeat what is in doubt.
[[ -z ${WITH_ADDRESSES:-} ]] || says gateway ', [1-9][0-9]* sent again' || fail "no order was in doubt: the kills came too late"
# The last one may have had nothing left to book. Until it starts, its process has the handlers of this shell.
wait_for 20 "the exchange to start" test "/proc/${pids[exchange]}/exe" -ef "$examples/order_gateway"
wait_for 20 "the exchange to catch SIGTERM" grep -q '^SigCgt:.*[4-7c-f]...$' "/proc/${pids[exchange]}/status"
kill -TERM "${pids[exchange]}"
finish_ok exchange 10
[[ $(wc -l <"$journal") == "$orders" ]] || fail "the journal has $(wc -l <"$journal") orders, not $orders"
[[ -z $(cut -d' ' -f1 "$journal" | sort | uniq -d | head -n 1) ]] || fail "an order was booked twice"

step "an epoll loop: lines of a socket's client here come out at the clients there"
for node in a b; do
    start "loop_$node" "$examples/poll_loop" "$node" "$work/$node.sock" "$link:$work/loop"
done
for node in a b; do
    wait_for 20 "the engines to meet" says "loop_$node" 'peer_?up' # the released example says PeerUp
done
python3 - "$work/a.sock" "$work/b.sock" <<'EOF'
import fcntl, socket, sys, termios, time
ends = [socket.socket(socket.AF_UNIX) for _ in range(3)]
for end, path in zip(ends, (sys.argv[1], sys.argv[2], sys.argv[2])):
    end.settimeout(20)
    end.connect(path)
files = [end.makefile("rw", newline="\n") for end in ends]
a, b, c = files
# A loop writes only to the clients that it has accepted. It has accepted a once it has read the start of a line from it.
ends[0].sendall(b"hel")
deadline = time.monotonic() + 20
while any(fcntl.ioctl(ends[0], termios.TIOCOUTQ, bytes(4))):
    assert time.monotonic() < deadline, "the loop does not read"
    time.sleep(0.001)
# The other loop has accepted b and c once it has read a line from each.
for number, file in enumerate((b, c)):
    file.write(f"here {number}\n")
    file.flush()
    assert a.readline() == f"here {number}\n"
ends[0].sendall(b"lo\n")
assert b.readline() == c.readline() == "hello\n"
# Small batches: a client that does not read loses lines.
for first in range(0, 2000, 100):
    lines = [f"line {number}\n" for number in range(first, first + 100)]
    a.writelines(lines)
    a.flush()
    for file in (b, c):
        assert [file.readline() for _ in lines] == lines, first
EOF
for node in a b; do
    kill -TERM "${pids[loop_$node]}"
    finish_ok "loop_$node" 10
done

[[ -n ${WITH_ADDRESSES:-} ]] || exit 0
step "hello over udp, between C++ and C"
apart=(unshare --net --pid --kill-child)
may network || apart+=(--map-root-user)
if ! "${apart[@]}" ip link set lo up; then
    leave_out_part "hello over udp" "$needs_own_network"
    exit 0
fi
# shellcheck disable=SC2016 # expanded by the inner shell
start both "${apart[@]}" sh -ec 'ip link set lo up; ip address add 10.0.0.1 dev lo; ip address add 10.0.0.2 dev lo
    "$0/hello" a udp & "$0/hello-c" b udp; wait $!' "$examples"
finish_ok both 20
says both '^message 1: hello from a$' || fail "the program in C heard nothing"
says both '^message 1: hello from b$' || fail "the program in C++ heard nothing"
