#!/usr/bin/env bash
# No store-exclusive in the library discards its status. Clang can generate that (see meson.build), and a test of
# threads shows it only now and then.
source "$(dirname "$0")/../e2e/helpers/lib.sh"

aarch64-linux-gnu-objdump --disassemble --no-show-raw-insn "$BOWLINE_LIBRARY" | grep -E '\sstl?x[rp][bh]?\s' >"$work/stores"
lines_in "$work/stores" 1 || fail "the library has no store-exclusive"
lacks "$work/stores" 'x[rp][bh]*.wzr' || fail "a store-exclusive discards its status"
