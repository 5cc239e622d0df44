#!/usr/bin/env bash
# The stage `arm64` of `./run test`: compiles for arm64 on an x86 machine, and runs the tests under qemu-user.
#
#   build-arm64-root    Debian's arm64 libraries
#   build-arm64         like build-test: by clang, with DPDK
#   build-arm64-small   like build-small, but by g++: without DPDK, and only the library
#
#   arm64.sh can | set_up | emulate COMMAND… | the arguments of stage.sh
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/build.sh

readonly root=$PWD/build-arm64-root/root stage=tools/tasks/stage.sh
export QEMU_LD_PREFIX=$root QEMU_CPU=neoverse-n1
prefer_debians_python

# Debian 12's qemu-user keeps memory for each page that was ever mapped, which is 12 GB in the tests of topics. So the
# backported one is used, unless QEMU_BINFMT names the folder of another.
find_qemu() {
    if [[ -n ${QEMU_BINFMT:-} || $(deps_system) != debian-12 ]]; then
        echo "${QEMU_BINFMT:-/usr/libexec/qemu-binfmt}"
    else
        PYTHONPATH=tests/cards python3 -Bc 'import debian_parts; print(debian_parts.backported_qemu_user())'
    fi
}

# emulate COMMAND…: in it, arm64 programs start like any other. Since Linux 6.7 a user namespace has its own table of
# binary formats, so the machine's table is not changed.
emulate() {
    local qemu
    qemu=$(find_qemu) || return
    # shellcheck disable=SC2016 # expanded by the inner shell
    unshare --map-root-user --mount --net bash -ec '
        if mount -t binfmt_misc none /proc/sys/fs/binfmt_misc 2>/dev/null; then
            entry=$(</usr/lib/binfmt.d/qemu-aarch64.conf)
            echo "${entry/\/usr\/libexec\/qemu-binfmt/"$0"}" >/proc/sys/fs/binfmt_misc/register
        fi
        [[ -e /proc/sys/fs/binfmt_misc/qemu-aarch64 ]]
        ip link set lo up
        exec "$@"' "$qemu" "$@"
}

# Prints why not.
can() {
    if [[ $HOSTTYPE != x86_64 || $(deps_system) != debian-1? ]]; then
        echo "needs Debian 12 or 13 on x86"
    elif ! QEMU_BINFMT=/usr/libexec/qemu-binfmt emulate true 2>/dev/null; then
        echo "needs user namespaces, and either Linux 6.7 or qemu-aarch64 in binfmt_misc"
    else
        return 0
    fi
    return 1
}

# set_up_folder FOLDER C C++ FLAGS OPTIONS…: FLAGS are elements of a list of meson's.
set_up_folder() {
    [[ ! -f $1/build.ninja ]] || return 0
    mkdir -p "$1"
    cat >"$1/cross.ini" <<END
[binaries]
c = ['$2', '--sysroot=$root', $4]
cpp = ['$compiler_launcher', '$3', '--sysroot=$root', $4]
ar = 'aarch64-linux-gnu-ar'
strip = 'aarch64-linux-gnu-strip'
pkgconfig = 'pkg-config'
[properties]
needs_exe_wrapper = false
sys_root = '$root'
pkg_config_libdir = ['$root/usr/lib/aarch64-linux-gnu/pkgconfig', '$root/usr/share/pkgconfig', '$root/usr/lib/pkgconfig']
[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
END
    emulate meson setup "$1" --cross-file "$1/cross.ini" -Dcpp_args=-fPIC -Dbench_peers=disabled -Ddebug=false \
        -Ddchecks=true "${@:5}"
}

set_up() {
    local clang
    clang=$(find_clang)
    tools/tasks/arm64_root.sh build-arm64-root
    CC_LD=mold CXX_LD=mold set_up_folder build-arm64 "${clang/++/}" "$clang" \
        "'--target=aarch64-linux-gnu', '--gcc-toolchain=$root/usr'" -Doptimization=1 -Dmutants=true
    set_up_folder build-arm64-small aarch64-linux-gnu-{gcc,g++} '' -Doptimization=0 -D{dpdk,etcd,metrics}=disabled
}

build() {
    set_up
    emulate "$stage" build "$@"
    compile build-arm64-small tests/os/os-tests tests/engine/c-{api,topic}-test
    configure_for_tests
    compile build-test tools/bowline tools/bowline-sim engine/libbowline.so.1.0.0
}

run() {
    local pattern lacking patterns='' without=()
    while read -r pattern lacking; do
        if [[ $pattern == *.* ]]; then
            patterns+=:$pattern
        else
            without+=(--without "$pattern")
        fi
        [[ $* == *"--cores own" ]] || printf 'left out: %s: the emulation lacks %s\n' "$pattern" "$lacking"
    done < <(grep -v '^#' tests/processor/not_emulated.txt)
    BOWLINE_CASES_LEFT_OUT=${patterns#:} emulate "$stage" run "$@" "${without[@]}"
}

case ${1:-} in
    can | set_up | emulate | build | run) "$@" ;;
    *)
        echo "usage: arm64.sh can | set_up | emulate COMMAND… | the arguments of stage.sh" >&2
        exit 2
        ;;
esac
