#!/usr/bin/env bash
# Each situation of tools/tasks/situation.sh is what it claims to be, and tests/rights.py finds out what it allows.
# shellcheck disable=SC2016 # expanded by the inner shells
source "$(dirname "$0")/../e2e/helpers/lib.sh"
need_rights network users

mkdir -p "$work"/tree/{.git,build-test}
cd "$source_root"
cp --parents tools/tasks/{situation*,jobs.sh} tests/rights.py "$work/tree"
cd "$work/tree"

# prints TEXT SCRIPT ARGUMENTS…
prints() {
    local said
    said=$(tools/tasks/situation.sh "${@:3}" sh -c "$2" | xargs) || fail "${*:3}: '$2' has failed"
    [[ $said =~ ^$1$ ]] || fail "${*:3}: '$2' prints '$said', expected '$1'"
}
rights='for right in mounts network users xdp; do ! python3 tests/rights.py $right >/dev/null || echo $right; done'

prints 'root users' "whoami; $rights" container
prints '64 Size 64M refused' 'ulimit -l; df -h --output=size /dev/shm; test -w /sys/kernel || unshare --user true || echo refused' container
prints nobody "touch build-test/mine && whoami; $rights" user
prints 'build-test meson.build tests tools' 'ls -A' archive
prints '.git tests tools' 'LC_ALL=C ls -A' --cold busy
prints '64 4096 The peak .*' 'nproc; tools/tasks/jobs.sh memory' memory
[[ -d .git && ! -e build-test/mine ]] || fail "a situation has changed the tree"
! tools/tasks/situation.sh busy false || fail "a command's failure is lost"
! tools/tasks/situation.sh memory python3 tools/tasks/situation_memory.py 1 true >/dev/null || fail "1 MiB was enough for Python"
