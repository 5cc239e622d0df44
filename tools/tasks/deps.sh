# shellcheck shell=bash
# The packages that the tasks need: installs them with apt, and says what is still missing. Sourced by ./run.

# shellcheck source=tools/tasks/deps_apt.sh
source "$(dirname "${BASH_SOURCE[0]}")/deps_apt.sh"
# shellcheck source=tools/tasks/deps_dnf.sh
source "$(dirname "${BASH_SOURCE[0]}")/deps_dnf.sh"
# shellcheck source=tools/tasks/deps_upstream.sh
source "$(dirname "${BASH_SOURCE[0]}")/deps_upstream.sh"

# Debian's names, in which -N stands for clang's version. deps_upstream.sh says what each is called elsewhere.
# libdpdk-dev pulls in every device driver (memif, af_packet, af_xdp, tap, ring, null, pcap, …) and the mempool drivers.
# Without dpkg-dev, meson installs into lib64, where neither the loader nor CMake looks on Debian.
deps_of_every_build="g++ meson ninja-build pkg-config python3 libtbb-dev libtomlplusplus-dev libcli11-dev libspdlog-dev
                     libfmt-dev nlohmann-json3-dev libssl-dev libisal-dev libncurses-dev zlib1g-dev libzstd-dev"
deps_of_dpdk="libdpdk-dev libbpf-dev libxdp-dev clang-N"
deps_of_every_test="libgtest-dev libgmock-dev librapidcheck-dev libasio-dev"
deps_to_compile_tests="$deps_of_every_test libbenchmark-dev valgrind"
deps_of_transports="libacl1-dev libenet-dev libfabric-dev libiceoryx-posh-dev libucx-dev libzmq3-dev"
deps_only_on_x86="libipsec-mb-dev qemu-system-x86 qemu-user-static g++-aarch64-linux-gnu"
declare -gA deps=(
    [build]="$deps_of_every_build $deps_of_dpdk libcurl4-openssl-dev prometheus-cpp-dev libipsec-mb-dev dpkg-dev
             libpython3-dev"
    [demo]="iproute2 nftables ethtool"
    [test]="$deps_to_compile_tests clang-N libclang-rt-N-dev mold iputils-ping tshark dpdk-dev dpdk curl man-db systemd
            etcd-server openssl libfaketime make cmake mypy python3-pip python3-setuptools python3-wheel
            python3-numpy python3-pandas python3-pytest python3-zmq e2fsprogs xfsprogs prometheus git"
    [ci]="doxygen junit5 strace"
    [all]="qemu-system-x86 debootstrap debhelper build-essential patchelf python3-venv doxygen btrfs-progs junit5 libmnl-dev
           qemu-user-static g++-aarch64-linux-gnu"
    [check]="$deps_to_compile_tests ccache mold"
    [fuzz]="$deps_to_compile_tests clang-N libclang-rt-N-dev llvm-N mold"
    [lint]="$deps_to_compile_tests git shellcheck flake8 mypy default-jdk-headless
            clang-14 clang-format-14 clang-tidy-14 libclang-14-dev llvm-14-dev"
    [docs]="python3 doxygen"
    [transports]="$deps_of_transports"
    [bench]="$deps_of_transports"
)

# The entries without which a group's task cannot start. Without any other, it leaves something out.
declare -gA deps_essential=(
    [build]=$deps_of_every_build [test]=$deps_of_every_test [check]=$deps_of_every_test
    [fuzz]="$deps_of_every_test clang-N libclang-rt-N-dev" [docs]=python3
)

# Prints debian-12, debian-13, debian-like (such as Ubuntu, or another release), fedora, red-hat or other. It prints conda
# if the compiler is that of a conda environment, which does not see the system's libraries. Tests set BOWLINE_DEPS_ROOT.
deps_system() (
    local ID='' ID_LIKE='' VERSION_ID='' file
    for file in "${BOWLINE_DEPS_ROOT:-}"/{etc,usr/lib}/os-release; do
        # shellcheck source=/dev/null
        [[ -r $file ]] && source "$file" && break
    done
    if file=$(command -v "${CXX:-c++}") && [[ -d ${file%/*}/../conda-meta ]]; then
        echo conda
    elif [[ " $ID $ID_LIKE " =~ \ (rhel|centos)\  ]]; then
        echo red-hat
    elif [[ " $ID $ID_LIKE " == *' fedora '* ]]; then
        echo fedora
    elif ! command -v apt-get >/dev/null; then
        echo other
    elif [[ $ID == debian && $VERSION_ID == 1[23] ]]; then
        echo "debian-$VERSION_ID"
    elif [[ " $ID $ID_LIKE " =~ \ (debian|ubuntu)\  ]]; then
        echo debian-like
    else
        echo other
    fi
)

# Prints 14 or 19, or nothing for the system's default clang. Clang 14 is too old for newer systems' standard libraries.
clang_version() {
    case $(deps_system) in
        debian-12) echo 14 ;;
        debian-13) echo 19 ;;
        *) ! command -v clang++-19 >/dev/null || echo 19 ;;
    esac
}

# deps_entries GROUP…: prints the groups' entries, each once. Lint wants clang 14 and no other, so Debian 13 gets none.
# BOWLINE_DEPS_PROCESSOR names another processor than this machine's.
deps_entries() {
    local group entry system unwanted=''
    system=$(deps_system)
    local -A seen=()
    [[ ${BOWLINE_DEPS_PROCESSOR:-$HOSTTYPE} == x86_64 ]] || unwanted=$deps_only_on_x86
    [[ $system != debian-12 ]] || unwanted+=" dpdk" # there, dpdk-dev also has dpdk-telemetry.py
    [[ $system != conda ]] || unwanted+=" $deps_of_dpdk libipsec-mb-dev" # see environment.yml
    for entry in $unwanted; do
        seen[$entry]=yes
    done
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
    printf '%s\n' "${entries//-N/${version:+-$version}}" | awk '!seen[$0]++'
}

# list_deps GROUP…: prints all that the groups need, in the words that help on this system.
list_deps() {
    local entries
    if [[ $(deps_system) != debian-* ]]; then
        entries=$(deps_entries "$@") || return
        upstream_names <<<"$entries"
    else
        deps_of "$@"
    fi
}

# ensure_deps GROUP…: installs what it can, and says what is still missing. It exits if that is essential. Otherwise it
# sets deps_complete to yes or no. If deps_log names a file, apt's output is added to that.
# shellcheck disable=SC2034 # the caller reads deps_complete
ensure_deps() {
    local system entries group essential='' clang_suffix lacking installable=()
    system=$(deps_system)
    entries=$(deps_entries "$@") || exit
    clang_suffix=$(clang_version)
    clang_suffix=${clang_suffix:+-$clang_suffix}
    for group in "$@"; do
        essential+=" ${deps_essential[$group]:-} "
    done
    [[ $system != debian-* ]] || deps_install
    mapfile -t lacking < <(upstream_missing <<<"$entries")
    deps_complete=yes
    ((${#lacking[@]} + ${#installable[@]} == 0)) || deps_complete=no
    [[ $deps_complete == yes ]] || deps_report >&2 || exit 1
}

# The functions below use ensure_deps's variables.

deps_is_essential() {
    [[ $essential == *[[:space:]]"$1"[[:space:]]* ]]
}

# Leaves in $entries those that may still be missing or too old, and in $installable the packages that it could not add.
deps_install() {
    local entry least absent=() doubtful='' is_in_vain='' is_refused=''
    for entry in $entries; do
        read -r _ _ least _ <<<"${upstream[$entry]}"
        if [[ $(apt_state "${entry/-N/$clang_suffix}") != installed ]]; then
            absent+=("$entry")
        elif [[ $system == debian-like && $least != - && -n $(upstream_missing <<<"$entry") ]]; then
            doubtful+=$entry$'\n'
            ! deps_is_essential "$entry" || is_in_vain=yes
        fi
    done
    entries=$doubtful$(printf '%s\n' "${absent[@]}")
    ((${#absent[@]} > 0)) || return 0

    # Only a relative of Debian may lack a package, or have one that is too old.
    if [[ $system == debian-like ]] && ! apt_has_lists; then
        apt_may_install || is_refused=yes
        [[ -n $is_refused ]] || apt_as_root apt-get update || true # one broken source need not be ours
    fi
    for entry in "${absent[@]}"; do
        read -r _ _ least _ <<<"${upstream[$entry]}"
        if [[ $system != debian-like ]] || apt_offers "${entry/-N/$clang_suffix}" "${least:--}" || ! apt_has_lists; then
            installable+=("${entry/-N/$clang_suffix}")
        else
            doubtful+=$entry$'\n'
            ! deps_is_essential "$entry" || [[ -z $(upstream_missing <<<"$entry") ]] || is_in_vain=yes
        fi
    done
    if [[ -n $is_in_vain ]] || ((${#installable[@]} == 0)); then
        entries=$doubtful installable=()
    elif [[ -z $is_refused ]] && apt_may_install; then
        local status=0
        apt_install "${installable[@]}" || status=$?
        ((status <= 128)) || exit "$status" # interrupted
        ((status != 0)) || entries=$doubtful installable=()
    fi
}

# deps_purpose ENTRY: prints what is left out without an optional entry.
deps_purpose() {
    case $1 in
        libdpdk-dev | libbpf-dev | libxdp-dev | clang-N) echo "all devices but udp and host" ;;
        libcurl4-openssl-dev) echo "members from etcd" ;;
        prometheus-cpp-dev) echo "the endpoint for Prometheus" ;;
        libipsec-mb-dev) echo "faster encryption" ;;
        ccache | mold) echo "faster builds" ;;
        *) echo "the steps that use it" ;;
    esac
}

# Says what is missing, and how to get it. Fails if that is essential.
deps_report() {
    local entry needed='' optional=''
    for entry in "${lacking[@]}"; do
        if deps_is_essential "$entry"; then
            needed+="  $(upstream_names <<<"$entry")"$'\n'
        else
            optional+="  $(upstream_names <<<"$entry"), for $(deps_purpose "$entry")"$'\n'
        fi
    done
    [[ -z $needed ]] || printf 'This task cannot start without these (libraries need their headers):\n%s' "$needed"
    [[ -z $optional ]] || printf 'These are missing, so what needs them is left out:\n%s' "$optional"
    if ((${#installable[@]} > 0)); then
        printf 'To install the missing packages, run as root:\n'
        printf '  apt-get update && apt-get install --no-install-recommends %s\n' "${installable[*]}"
    elif [[ $system == debian-like ]]; then
        printf 'apt does not offer them, or only older versions. On Ubuntu, check that "universe" is enabled.\n'
    elif [[ $system == fedora || $system == red-hat ]]; then
        dnf_advice "${lacking[@]}"
    fi
    [[ -n $needed ]] || return 0
    if [[ $system == conda ]]; then
        printf 'The compiler is that of a conda environment. Add them to it, or leave it. environment.yml lists what a build needs.\n'
    else
        printf 'For a build without DPDK, conda-forge has everything, on any distribution and without root:\n'
        printf '  micromamba create --file environment.yml && micromamba run --name bowline ./run demo\n'
    fi
    return 1
}
