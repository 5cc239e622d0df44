#!/usr/bin/env bash
# Commands that start with standard descriptors closed, as some supervisors leave them. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline

without_input() { "$@" <&-; }
without_output() { "$@" >&-; }
without_errors() { "$@" 2>&-; }

step "cat refuses to work without the descriptor that carries the data"
start receiver without_output on_memif b cat --from a
start sender without_input on_memif a cat --to b
for name in receiver sender; do
    finish "$name" 20
    ((status == 1)) || fail "$name ended with status $status, expected 1"
done
says receiver 'standard output is closed' || fail "the receiver did not say why"
says sender 'standard input is closed' || fail "the sender did not say why"

step "the other descriptors are /dev/null, and the transfer is whole"
seq 2000 >"$work/lines"
start receiver without_input without_errors on_memif b cat --from a
wait_for 20 "the receiver to listen" test -S "$work/memif.sock"
for fd in 0 2; do
    [[ $(readlink "/proc/${pids[receiver]}/fd/$fd") == /dev/null ]] || fail "descriptor $fd is not /dev/null"
done
input=$work/lines start sender without_output without_errors on_memif a cat --to b
finish_ok sender 30
finish_ok receiver 10
same_file "$work/lines" "$work/receiver.out"
