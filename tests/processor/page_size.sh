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
if (($1 < 64)); then
    engine/c-api-test
else # qemu-user then takes DPDK's static data for unmapped, and fails the system calls that are given a part of it
    LD_LIBRARY_PATH="" ../../build-arm64-small/tests/engine/c-api-test
fi
engine/c-topic-test
engine/c-journal-test
"$BOWLINE" sim --seeds 1..20
