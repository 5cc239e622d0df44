# shellcheck shell=bash
# What each package of deps.sh is called by its makers, and how to find it without a package manager. Sourced by deps.sh.

# [entry]="KIND WHAT LEAST-VERSION NAME…". upstream_found has the kinds. "-" is any version. What only Debian needs
# is "debian".
declare -gA upstream=(
    [g++]="compiler g++ 12 g++"
    [meson]="command meson 1.0 Meson"
    [ninja-build]="command ninja - Ninja"
    [pkg-config]="command pkg-config - pkgconf"
    [python3]="command python3 3.9 Python"
    [libpython3-dev]="pkg-config python3 3.10 Python's headers"
    [libdpdk-dev]="pkg-config libdpdk 22.11 DPDK"
    [libtbb-dev]="pkg-config tbb - oneTBB"
    [libtomlplusplus-dev]="pkg-config tomlplusplus - toml++"
    [libcli11-dev]="pkg-config CLI11 - CLI11"
    [libspdlog-dev]="pkg-config spdlog - spdlog"
    [libfmt-dev]="pkg-config fmt - {fmt}"
    [nlohmann-json3-dev]="pkg-config nlohmann_json - JSON for Modern C++"
    [libcurl4-openssl-dev]="pkg-config libcurl 7.76 libcurl"
    [libssl-dev]="pkg-config libcrypto 3.0 OpenSSL"
    [libipsec-mb-dev]="header intel-ipsec-mb.h - Intel Multi-Buffer Crypto for IPsec"
    [libisal-dev]="pkg-config libisal - Intel ISA-L"
    [libncurses-dev]="pkg-config ncurses - ncurses"
    [prometheus-cpp-dev]="pkg-config prometheus-cpp-pull - prometheus-cpp"
    [zlib1g-dev]="pkg-config zlib - zlib"
    [libzstd-dev]="pkg-config libzstd 1.4 Zstandard"
    [libmnl-dev]="pkg-config libmnl - libmnl" # only to build release 0.6.0
    [libbpf-dev]="pkg-config libbpf 1.0 libbpf"
    [libxdp-dev]="pkg-config libxdp - libxdp"

    [iproute2]="command ip,tc,bridge - iproute2"
    [nftables]="command nft - nftables"
    [ethtool]="command ethtool - ethtool"

    [libgtest-dev]="pkg-config gtest_main - GoogleTest"
    [libgmock-dev]="pkg-config gmock - GoogleMock"
    [librapidcheck-dev]="header rapidcheck.h - RapidCheck"
    [libbenchmark-dev]="pkg-config benchmark - Google Benchmark"
    [libasio-dev]="header asio/version.hpp - Asio, without Boost"
    [strace]="command strace - strace"
    [valgrind]="header valgrind/callgrind.h - Valgrind"
    [clang-N]="command clang++-N 14 clang"
    [libclang-rt-N-dev]="runtime asan - compiler-rt, clang's sanitizers and libFuzzer"
    [llvm-N]="command llvm-symbolizer-N - LLVM's tools"
    [mold]="command mold - mold"
    [ccache]="command ccache - ccache"
    [iputils-ping]="command ping - iputils"
    [tshark]="command tshark - Wireshark"
    [dpdk-dev]="command dpdk-telemetry.py - DPDK's tools"
    [dpdk]=debian
    [curl]="command curl - curl"
    [man-db]="command man - man-db"
    [systemd]="command systemctl,systemd-analyze - systemd"
    [etcd-server]="command etcd - etcd"
    [prometheus]="command prometheus,promtool - Prometheus"
    [openssl]="command openssl - OpenSSL's command"
    [libfaketime]="library faketime/libfaketimeMT.so.1 - libfaketime"
    [make]="command make - GNU Make"
    [cmake]="command cmake - CMake"
    [mypy]="command mypy - mypy"
    [python3-pip]="module pip - pip"
    [python3-setuptools]="module setuptools - setuptools"
    [python3-wheel]="module wheel - wheel"
    [python3-venv]="module ensurepip - Python's venv"
    [python3-numpy]="module numpy - NumPy"
    [python3-pandas]="module pandas - pandas"
    [python3-pytest]="module pytest - pytest"
    [python3-zmq]="module zmq - pyzmq"
    [e2fsprogs]="command mkfs.ext4 - e2fsprogs"
    [xfsprogs]="command mkfs.xfs - xfsprogs"
    [btrfs-progs]="command mkfs.btrfs - btrfs-progs"
    [patchelf]="command patchelf - PatchELF"
    [qemu-system-x86]="command qemu-system-x86_64 - QEMU"
    [qemu-user-static]=debian
    [g++-aarch64-linux-gnu]=debian
    [build-essential]=debian
    [dpkg-dev]=debian
    [debootstrap]="command debootstrap - debootstrap"
    [debhelper]="command dh,dpkg-buildpackage - debhelper and dpkg"

    [clang-14]="command clang++-14 - clang 14"
    [clang-format-14]="command clang-format-14 - clang-format 14"
    [clang-tidy-14]="command clang-tidy-14 - clang-tidy 14"
    [libclang-14-dev]="llvm-header clang/AST/ASTContext.h - the libraries of clang 14"
    [llvm-14-dev]="llvm-header llvm/ADT/StringRef.h - the libraries of LLVM 14"
    [git]="command git - Git"
    [shellcheck]="command shellcheck - ShellCheck"
    [flake8]="command flake8 - Flake8"
    [doxygen]="command doxygen 1.9.1 Doxygen"

    [libacl1-dev]="pkg-config libacl - libacl"
    [libenet-dev]="pkg-config libenet - ENet"
    [libfabric-dev]="pkg-config libfabric - libfabric"
    [libiceoryx-posh-dev]="library libiceoryx_posh.so - iceoryx 2"
    [libucx-dev]="pkg-config ucx - UCX"
    [libzmq3-dev]="pkg-config libzmq - ZeroMQ"
    [default-jdk-headless]="command javac - a Java Development Kit"
    [junit5]=debian

    # Debian's are too old, so these are in no group: see toolchains_missing.
    [rust]="command rustc 1.100 Rust"
    [jdk]="command javac 25 JDK"
    [maven]="command mvn 3.10 Maven"
)

# upstream_at_least TEXT LEAST: whether the first version number in TEXT is LEAST or higher. A JDK's may have no dot.
upstream_at_least() {
    [[ $2 != - ]] || return 0
    [[ $1 =~ [0-9]+(\.[0-9]+)+ || $1 =~ [0-9]+ ]] && printf '%s\n' "$2" "${BASH_REMATCH[0]}" | sort -CV
}

# upstream_found KIND WHAT LEAST-VERSION SUFFIX: SUFFIX is that of clang's commands.
upstream_found() {
    local what=$2 least=$3 suffix=$4 name
    case $1 in
        compiler)
            # Whoever names a compiler knows best. CXX may be several words.
            [[ -n ${CXX:-} ]] || upstream_at_least "$("$what" -dumpfullversion)" "$least"
            ;;
        command)
            for name in ${what//,/ }; do
                PATH=$PATH:${BOWLINE_DEPS_ROOT:-}/usr/sbin:${BOWLINE_DEPS_ROOT:-}/sbin command -v "$name" || return 1
            done
            [[ $least == - ]] || upstream_at_least "$("$what" --version)" "$least"
            ;;
        pkg-config)
            if name=$("${PKG_CONFIG:-pkg-config}" --modversion "$what"); then
                upstream_at_least "$name" "$least"
            else
                [[ $what == tomlplusplus ]] && upstream_found header toml++/toml.h - '' # which is enough
            fi
            ;;
        header) ${CXX:-g++} -E -x c++ - <<<$'#if !__has_include(<'"$what"$'>)\n#error\n#endif' ;;
        llvm-header) name=$(llvm-config-14 --includedir) && [[ -f $name/$what ]] ;;
        runtime) name=$("clang++$suffix" -print-runtime-dir) && compgen -G "$name/libclang_rt.$what*" ;;
        module) "${BOWLINE_DEPS_ROOT:-}/usr/bin/python3" -c "import $what" ;;
        library)
            for name in "${BOWLINE_DEPS_ROOT:-}"/usr{,/local}/lib{,64,/*-linux-gnu}/"$what"; do
                [[ ! -e $name ]] || return 0
            done
            return 1
            ;;
    esac >/dev/null 2>&1
}

# Reads entries and prints those that cannot be found.
upstream_missing() {
    local entry kind what least version
    version=$(clang_version)
    while read -r entry; do
        [[ -n $entry && ${upstream[$entry]} != debian ]] || continue
        read -r kind what least _ <<<"${upstream[$entry]}"
        upstream_found "$kind" "${what//-N/${version:+-$version}}" "$least" "${version:+-$version}" </dev/null ||
            printf '%s\n' "$entry"
    done
}

# Reads entries and prints each as in "DPDK 22.11 or later (pkg-config libdpdk)".
upstream_names() {
    local entry kind what least name
    while read -r entry; do
        [[ ${upstream[$entry]} != debian ]] || continue
        read -r kind what least name <<<"${upstream[$entry]}"
        [[ $least == - ]] || name+=" $least or later"
        what=${what//-N/}
        case $kind in
            compiler | runtime) printf '%s\n' "$name" ;;
            module) printf '%s (Python module %s)\n' "$name" "$what" ;;
            *) printf '%s (%s %s)\n' "$name" "${kind#llvm-}" "${what//,/, }" ;;
        esac
    done
}

# toolchains_missing ENTRY…: prints on one line those that are missing or too old.
toolchains_missing() {
    local names PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH
    names=$(printf '%s\n' "$@" | upstream_missing | upstream_names)
    printf '%s\n' "${names//$'\n'/, }"
}
