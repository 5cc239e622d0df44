#!/usr/bin/env bash
# The order gateway example books every order exactly once, although each of its processes is killed a hundred times.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
examples=${EXAMPLES:-$build_root/examples}
[[ -x $examples/order_gateway ]] || fail "$examples/order_gateway does not exist; ./run build makes it"

python3 "$source_root/tests/e2e/journal/journal_orders.py" "$examples/order_gateway" "$BOWLINE" "$work"
