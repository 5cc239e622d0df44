#!/usr/bin/env bash
# Security as an operator meets it: the commands of docs/operate/SECURITY.md, then security_test.py, to which arguments go.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_command python3 tshark

BOWLINE=$(realpath "$BOWLINE")
export BOWLINE TMPDIR=$work PATH=${BOWLINE%/*}:$PATH
cd "$work"
python3 "$source_root/tests/e2e/helpers/console_page.py" "$source_root/docs/operate/SECURITY.md"
python3 -B "$source_root/tests/strict_unittest.py" "$source_root/tests/e2e/security/security_test.py" -v --buffer "$@"
