#!/usr/bin/env bash
# The stage `debian` of `./run test`, on Debian 12 and 13, which share this machine's kernel. RELEASE is bookworm or
# trixie. build-debian/ has these root directories:
#
#   bare-RELEASE   what debootstrap has made, once
#   readme         a new copy of each of those in turn, in which the README's commands run as they are typed
#   devices        a copy that is kept, of the release that this machine does not have, for the device tests
#
#   other_debian.sh can | bootstrap RELEASE | readme REPORTS [RELEASE…] | enter ROOT COMMAND… | the arguments of stage.sh
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/deps.sh

readonly roots=$PWD/build-debian
readonly inner_reports=$roots/devices/bowline/build-results
readonly compiler_cache=${XDG_CACHE_HOME:-$HOME/.cache}/bowline/debian-ccache

# Prints why not.
can() {
    if ((EUID != 0)); then
        echo "needs root"
    elif ! command -v debootstrap >/dev/null; then
        echo "needs debootstrap"
    elif ! unshare --mount --pid --fork true 2>/dev/null; then
        echo "needs namespaces, which this kernel or container refuses"
    else
        return 0
    fi
    return 1
}

bootstrap() {
    local release=${1:?name bookworm or trixie} root=$roots/bare-$1
    [[ ! -e $root/bootstrapped ]] || return 0
    rm -rf --one-file-system "$root"
    mkdir -p "$roots"
    # In namespaces, so that an interrupted run leaves nothing mounted.
    unshare --mount --pid --fork --kill-child --mount-proc debootstrap --variant=minbase "$release" "$root"
    # The folder can be made again, so there is no need to wait for the disk, or for manual pages to be indexed.
    echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/scratch"
    chroot "$root" debconf-set-selections <<<'man-db man-db/auto-update boolean false'
    touch "$root/bootstrapped"
}

# prepare ROOT RELEASE: makes it if need be, and copies the tree into it.
# Keeps the build folders, and the files' times so that only what has changed is compiled.
prepare() {
    local root=$roots/$1
    bootstrap "$2"
    if [[ ! -d $root/bowline ]]; then
        rm -rf --one-file-system "$root"
        cp --archive "$roots/bare-$2" "$root"
    fi
    mkdir -p "$root/bowline"
    find "$root/bowline" -mindepth 1 -maxdepth 1 ! -name 'build*' -exec rm -r {} +
    # Status 1: a folder has changed meanwhile, as it does when another stage makes its build folder.
    { tar --create --exclude='./build' --exclude='./build-*' . || (($? == 1)); } |
        tar --extract --no-same-owner --directory "$root/bowline"
}

# Changes the root of a mount namespace, not only of the process: the kernel refuses some namespaces after a chroot.
# The shell stays as process 1, which signals do not reach and which reaps orphans.
enter() {
    local root=$roots/$1
    mkdir -p "$compiler_cache" "$root/ccache"
    # shellcheck disable=SC2016 # expanded by the inner shell
    unshare --mount --pid --fork --kill-child bash -ec '
        mount --bind "$0" "$0"
        cd "$0"
        mount -t proc proc proc
        mount --rbind /sys sys
        mount --rbind /dev dev
        mount -t tmpfs tmpfs run
        mount --bind "$1" ccache
        cat /etc/resolv.conf >etc/resolv.conf || true
        cat /etc/hosts >etc/hosts || true
        pivot_root . mnt
        hash -r
        export PATH=/usr/sbin:/usr/bin HOME=/root LC_ALL=C.UTF-8 CCACHE_DIR=/ccache
        umount --lazy /mnt
        unset TMPDIR XDG_RUNTIME_DIR XDG_CACHE_HOME CC CXX PKG_CONFIG_PATH LD_LIBRARY_PATH PYTHONPATH
        cd /bowline
        "${@:2}" || exit' "$root" "$compiler_cache" "${@:2}"
}

# readme_on REPORTS RELEASE: the commands install their own packages. Each is one test in the log that test_report.py reads.
readme_on() {
    local task status
    mkdir -p "$1"
    rm -rf --one-file-system "$roots/readme"
    prepare readme "$2"
    for task in demo test; do
        status=0
        enter readme ./run "$task" </dev/null 2>&1 | tee "$1/run-$task-$2.txt" || status=$?
        python3 - "./run $task on $2" "$status" "$1/run-$task-$2.txt" >>"$1/meson.json" <<'END'
import json, pathlib, sys
name, status, output = sys.argv[1:]
print(json.dumps({"name": name, "command": name.split(), "result": "OK" if status == "0" else "FAIL",
                  "returncode": int(status), "stdout": pathlib.Path(output).read_text(errors="replace")}))
END
        printf 'On a bare %s, ./run %s has ended with status %d.\n' "$2" "$task" "$status"
    done
}

readme() {
    local release
    (($# > 1)) || set -- "$1" bookworm trixie
    for release in "${@:2}"; do
        readme_on "$1" "$release"
    done
}

build() {
    local release=trixie
    [[ $(deps_system) != debian-13 ]] || release=bookworm
    prepare devices "$release"
    rm -rf "$inner_reports"
    enter devices bash -ec 'source tools/tasks/deps.sh; ensure_deps build demo test check'
    enter devices tools/tasks/stage.sh build build "${@:2}"
}

run() {
    mkdir -p "$inner_reports"
    enter devices tools/tasks/stage.sh run build build-results "${@:3}"
    cp -r "$inner_reports/." "$2"
    [[ $* != *"--cores own" ]] || readme "$2" # it needs the machine to itself
}

case ${1:-} in
    can | bootstrap | readme | build | run | enter) "$@" ;;
    *)
        echo "usage: other_debian.sh can | bootstrap RELEASE | readme REPORTS [RELEASE…] | enter ROOT COMMAND… | the arguments of stage.sh" >&2
        exit 2
        ;;
esac
