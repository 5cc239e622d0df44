# shellcheck shell=bash
# Lists and installs the Debian 12 packages that the tasks need. Sourced by ./run.

# libdpdk-dev pulls in every device driver (memif, af_packet, af_xdp, tap, ring, null, pcap, …) and the mempool drivers.
declare -A deps=(
    [build]="g++ meson ninja-build pkg-config python3 libdpdk-dev libtbb-dev libtomlplusplus-dev libcli11-dev
             libspdlog-dev libfmt-dev nlohmann-json3-dev libcurl4-openssl-dev libssl-dev libipsec-mb-dev
             libncurses-dev prometheus-cpp-dev libpcap-dev zlib1g-dev"
    [demo]="iproute2 nftables ethtool"
    [test]="clang-14 libclang-rt-14-dev iputils-ping tshark dpdk-dev curl debhelper man-db systemd
            valgrind libgtest-dev libgmock-dev librapidcheck-dev libbenchmark-dev etcd-server openssl libfaketime
            cmake libasio-dev mypy python3-pip python3-setuptools python3-wheel qemu-system-x86"
    [bench]="libacl1-dev libenet-dev libfabric-dev libiceoryx-posh-dev libucx-dev libzmq3-dev"
    [lint]="clang-14 clang-format-14 clang-tidy-14 libclang-14-dev llvm-14-dev shellcheck flake8 mypy"
)

# deps_of GROUP…: prints the groups' packages, one per line.
deps_of() {
    local group
    for group in "$@"; do
        # shellcheck disable=SC2086 # a list of words
        printf '%s\n' ${deps[$group]}
    done
}

deps_missing() {
    local package
    while read -r package; do
        [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || printf '%s\n' "$package"
    done < <(deps_of "$@")
}

# ensure_deps GROUP…: lists and installs missing packages; exits if it is not allowed to install them.
ensure_deps() {
    local missing
    if ! command -v dpkg-query >/dev/null; then
        printf 'This is not Debian: packages are not checked. What Debian 12 calls them: ./run deps --list\n' >&2
        return
    fi
    mapfile -t missing < <(deps_missing "$@")
    ((${#missing[@]} > 0)) || return 0
    local as_root=()
    if ((EUID != 0)); then
        if ! command -v sudo >/dev/null; then
            printf 'Packages are missing, and without root or sudo they cannot be installed. Ask an administrator for:\n  apt-get install --no-install-recommends %s\n' "${missing[*]}" >&2
            exit 1
        fi
        as_root=(sudo)
    fi
    printf 'Installing Debian packages%s: %s\n' "${as_root[0]:+ (with sudo)}" "${missing[*]}" >&2
    # Debian starts and enables etcd on installation, unless its unit is masked. The tests start their own.
    local mask=
    if [[ " ${missing[*]} " == *" etcd-server "* && ! -e /etc/systemd/system/etcd.service ]]; then
        mask=/etc/systemd/system/etcd.service
        "${as_root[@]}" mkdir -p "${mask%/*}"
        "${as_root[@]}" ln -s /dev/null "$mask"
    fi
    # Package lists may be missing or stale; update them only if the install fails.
    if ! apt_install "${missing[@]}"; then
        "${as_root[@]}" apt-get update >&2
        apt_install "${missing[@]}"
    fi
    if [[ -n $mask ]]; then
        "${as_root[@]}" rm -f "$mask"
        "${as_root[@]}" systemctl --quiet disable etcd.service
    fi
}

# Uses the caller's as_root.
apt_install() {
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
        apt-get install --yes --quiet --no-install-recommends "$@" </dev/null >&2
}
