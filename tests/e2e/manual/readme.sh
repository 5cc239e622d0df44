#!/usr/bin/env bash
# Types the README's recipes for a virtual device and for measuring.
# run_example.sh and demo_test.py run its other commands.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_rights network
need_command nft

cd "$work"
ln -s "$build_root" build
printf '#!/usr/bin/env bash\nset -o pipefail\n%q "$@" | tee micro.out\n' "$source_root/run" >run
chmod +x run
python3 "$source_root/tests/e2e/helpers/console_page.py" "$source_root/README.md" "Testing on a virtual device"
python3 "$source_root/tests/e2e/helpers/console_page.py" "$source_root/README.md" Speed
says micro '^receive_window.* ns ' || fail "the filter has chosen no microbenchmark"
grep -q '"medium": *"veth"' bench-report/report.json || fail "nothing was measured on af_packet"
