#!/usr/bin/env bash
# page_size.sh KiB: the tests that map memory, with qemu-user's emulation of that page size.
set -euo pipefail
if [[ -z ${QEMU_BINFMT:-} ]]; then # the installed version, since the backported one cannot change the page size
    QEMU_BINFMT=/usr/libexec/qemu-binfmt exec "$(dirname "$0")/../../tools/tasks/arm64.sh" emulate "$(realpath "$0")" "$1"
fi
export QEMU_PAGESIZE=$(($1 * 1024))
[[ $("$QEMU_LD_PREFIX/usr/bin/python3" -Sc 'import mmap; print(mmap.PAGESIZE)') == "$QEMU_PAGESIZE" ]] || {
    echo "left out: this version of qemu-user cannot change the page size"
    exit 77
}
cd "$(dirname "$BOWLINE")/../tests"
engine/c-api-test
engine/c-topic-test
engine/c-journal-test
"$BOWLINE" sim --seeds 1..20
