# shellcheck shell=bash
# Checks that the demo has a place for its files. This runs before any package is installed, so it cannot use Python.

# check_room FOLDER MIB ADVICE: exits unless that much can be written there.
check_room() {
    local free
    if [[ ! -d $1 || ! -w $1 ]]; then
        printf 'The demo cannot write to %q.\n%s\n' "$1" "$3" >&2
        exit 1
    fi
    free=$(df --block-size=1M --output=avail -- "$1") || return 0
    free=${free##*[!0-9]}
    ((free < $2)) || return 0
    printf 'The demo needs %d MiB in %q, which has %d MiB free.\n%s\n' "$2" "$1" "$free" "$3" >&2
    exit 1
}

check_room_for_scenes() {
    local LC_ALL=C
    export TMPDIR=${TMPDIR:-/tmp}
    if [[ ! $TMPDIR =~ ^/[[:alnum:]/._-]{0,63}$ ]]; then
        printf 'The demo uses /tmp, since its devices and sockets need a shorter or plainer path than TMPDIR.\n'
        TMPDIR=/tmp
    fi
    check_room "$TMPDIR" 100 'Choose another directory for its files, as in: TMPDIR=/var/tmp ./run demo'
}
