# shellcheck shell=bash
# The packages that the tasks need: installs them on Debian, and says what is missing elsewhere. Sourced by ./run.

# shellcheck source=tools/tasks/deps_apt.sh
source "$(dirname "${BASH_SOURCE[0]}")/deps_apt.sh"
# shellcheck source=tools/tasks/deps_upstream.sh
source "$(dirname "${BASH_SOURCE[0]}")/deps_upstream.sh"

# Debian's names, in which -N stands for clang's version. deps_upstream.sh says what each is called elsewhere.
# libdpdk-dev pulls in every device driver (memif, af_packet, af_xdp, tap, ring, null, pcap, …) and the mempool drivers.
# Without dpkg-dev, meson installs into lib64, where neither the loader nor CMake looks on Debian.
deps_to_compile_tests="libgtest-dev libgmock-dev librapidcheck-dev libbenchmark-dev libasio-dev valgrind"
deps_of_transports="libacl1-dev libenet-dev libfabric-dev libiceoryx-posh-dev libucx-dev libzmq3-dev"
deps_only_on_x86="libipsec-mb-dev qemu-system-x86 qemu-user-static g++-aarch64-linux-gnu"
declare -gA deps=(
    [build]="g++ meson ninja-build pkg-config python3 libdpdk-dev libtbb-dev libtomlplusplus-dev libcli11-dev
             libspdlog-dev libfmt-dev nlohmann-json3-dev libcurl4-openssl-dev libssl-dev libipsec-mb-dev
             libisal-dev libncurses-dev prometheus-cpp-dev zlib1g-dev libzstd-dev dpkg-dev
             libmnl-dev libbpf-dev libxdp-dev clang-N"
    [demo]="iproute2 nftables ethtool"
    [test]="$deps_to_compile_tests clang-N libclang-rt-N-dev mold iputils-ping tshark dpdk-dev curl man-db systemd
            etcd-server openssl libfaketime make cmake mypy python3-pip python3-setuptools python3-wheel
            python3-numpy python3-pytest python3-zmq e2fsprogs xfsprogs prometheus"
    [ci]="git doxygen default-jdk-headless junit5 rustc cargo rustfmt rust-clippy strace"
    [all]="qemu-system-x86 debootstrap debhelper build-essential git patchelf python3-venv doxygen btrfs-progs junit5
           default-jdk-headless maven rustc cargo rust-clippy librust-tokio-dev qemu-user-static g++-aarch64-linux-gnu"
    [check]="$deps_to_compile_tests ccache mold"
    [fuzz]="$deps_to_compile_tests clang-N libclang-rt-N-dev llvm-N mold"
    [lint]="$deps_to_compile_tests git shellcheck flake8 mypy default-jdk-headless
            clang-14 clang-format-14 clang-tidy-14 libclang-14-dev llvm-14-dev"
    [docs]="python3 doxygen"
    [transports]="$deps_of_transports"
    [bench]="$deps_of_transports default-jdk-headless maven"
)

# Prints debian-12, debian-13, debian-like (a derivative, or another release) or other. Tests set BOWLINE_DEPS_ROOT.
deps_system() (
    local ID='' ID_LIKE='' VERSION_ID='' file
    for file in "${BOWLINE_DEPS_ROOT:-}"/{etc,usr/lib}/os-release; do
        # shellcheck source=/dev/null
        [[ -r $file ]] && source "$file" && break
    done
    if ! command -v apt-get >/dev/null; then
        echo other
    elif [[ $ID == debian && $VERSION_ID == 1[23] ]]; then
        echo "debian-$VERSION_ID"
    elif [[ " $ID $ID_LIKE " =~ \ (debian|ubuntu)\  ]]; then
        echo debian-like
    else
        echo other
    fi
)

# Prints 14 or 19. Other systems get one of these if it is installed, else nothing, which means their default clang.
clang_version() {
    local version
    case $(deps_system) in
        debian-12) echo 14 ;;
        debian-13) echo 19 ;;
        *)
            for version in 14 19; do
                if command -v "clang++-$version" >/dev/null; then
                    echo "$version"
                    return
                fi
            done
            ;;
    esac
}

# deps_entries GROUP…: prints the groups' entries, each once. Lint wants clang 14 and no other, so Debian 13 gets none.
# BOWLINE_DEPS_PROCESSOR names another processor than this machine's.
deps_entries() {
    local group entry system
    system=$(deps_system)
    local -A seen=()
    if [[ ${BOWLINE_DEPS_PROCESSOR:-$HOSTTYPE} != x86_64 ]]; then
        for entry in $deps_only_on_x86; do
            seen[$entry]=yes
        done
    fi
    for group in "$@"; do
        if [[ -z ${deps[$group]:-} ]]; then
            printf 'tools/tasks/deps.sh: no group of packages "%s" (known: %s)\n' "$group" "${!deps[*]}" >&2
            return 2
        fi
        for entry in ${deps[$group]}; do
            [[ -n ${seen[$entry]:-} || $system/$entry == debian-13/*-14* ]] || printf '%s\n' "$entry"
            seen[$entry]=yes
        done
    done
}

# deps_of GROUP…: prints the groups' Debian packages, one per line.
deps_of() {
    local entries version
    entries=$(deps_entries "$@") || return
    version=$(clang_version)
    # Debian 13 has moved dpdk-telemetry.py out of dpdk-dev, which still has dpdk-testpmd.
    [[ $(deps_system) != debian-13 ]] || entries=${entries/$'\n'dpdk-dev/$'\n'dpdk-dev$'\n'dpdk}
    printf '%s\n' "${entries//-N/${version:+-$version}}" | awk '!seen[$0]++'
}

# list_deps GROUP…: prints all that the groups need, in the words that help on this system.
list_deps() {
    local entries
    if [[ $(deps_system) == other ]]; then
        entries=$(deps_entries "$@") || return
        upstream_names <<<"$entries"
    else
        deps_of "$@"
    fi
}

# ensure_deps GROUP…: installs the missing packages, or exits. Where their names are not known, it says what is missing
# and returns with deps_complete=no: the task may do without, or find what we cannot.
# shellcheck disable=SC2034 # the caller reads deps_complete
ensure_deps() {
    local system packages entries lacking missing
    deps_complete=yes
    system=$(deps_system)
    packages=$(deps_of "$@") || exit
    if [[ $system != other ]]; then
        mapfile -t missing < <(apt_missing <<<"$packages")
        ((${#missing[@]} > 0)) || return 0
        if [[ $system != debian-like ]] || apt_offers "${missing[@]}"; then
            apt_install "${missing[@]}" || exit
            return 0
        fi
    fi
    entries=$(deps_entries "$@")
    lacking=$(upstream_missing <<<"$entries" | upstream_names)
    [[ -n $lacking ]] || return 0
    deps_complete=no
    printf 'This is not Debian 12 or 13, so nothing is installed for you. Not found (libraries need their headers):\n  %s\n' \
        "${lacking//$'\n'/$'\n'  }" >&2
}
