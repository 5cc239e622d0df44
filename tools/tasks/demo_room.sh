# shellcheck shell=bash
# Checks that the demo has a place for its files. This runs before any package is installed, so it cannot use Python.

# check_room FOLDER MIB ADVICE: exits unless that much can be written there.
check_room() {
    local blocks size free
    if [[ ! -d $1 || ! -w $1 ]]; then
        printf 'The demo cannot write to %q.\n%s\n' "$1" "$3" >&2
        exit 1
    fi
    read -r blocks size <<<"$(stat --file-system --format '%a %S' -- "$1")"
    free=$((blocks * size >> 20))
    ((free < $2)) || return 0
    printf 'The demo needs %d MiB in %q, which has %d MiB free.\n%s\n' "$2" "$1" "$free" "$3" >&2
    exit 1
}

check_room_for_scenes() {
    local advice='Choose another directory for its files, as in: TMPDIR=/var/tmp ./run demo' LC_ALL=C
    TMPDIR=$(realpath -m -- "${TMPDIR:-/tmp}")
    export TMPDIR
    check_room "$TMPDIR" 200 "$advice"
    # The path becomes part of the names of Unix sockets, and of DPDK's arguments.
    [[ ${#TMPDIR} -gt 64 || $TMPDIR == *[,=]* ]] || return 0
    printf 'The demo needs a TMPDIR of at most 64 bytes, without "," or "=".\n%s\n' "$advice" >&2
    exit 1
}
