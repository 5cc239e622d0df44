# shellcheck shell=bash
# The dnf command that installs entries of deps.sh on Fedora and Red Hat. Sourced by deps.sh.

# dnf finds a library by its name for pkg-config. Other packages have Debian's name, unless they are listed here.
declare -gA dnf_names=(
    [g++]=gcc-c++ [pkg-config]=pkgconf-pkg-config [libtomlplusplus-dev]=tomlplusplus-devel
    [libipsec-mb-dev]=intel-ipsec-mb-devel [prometheus-cpp-dev]="prometheus-cpp-devel civetweb-devel"
    [iproute2]="iproute iproute-tc" [librapidcheck-dev]=rapidcheck-devel [libasio-dev]=asio-devel
    [valgrind]="valgrind valgrind-devel" [clang-N]=clang [libclang-rt-N-dev]=compiler-rt [llvm-N]=llvm
    [iputils-ping]=iputils [tshark]=wireshark-cli [dpdk-dev]=dpdk-tools [etcd-server]=etcd
    [prometheus]=/usr/bin/promtool [mypy]=python3-mypy [python3-venv]=python3
    [clang-14]=clang14 [clang-format-14]=clang14-tools-extra [clang-tidy-14]=clang14-tools-extra
    [libclang-14-dev]=clang14-devel [llvm-14-dev]=llvm14-devel [shellcheck]=ShellCheck [flake8]=python3-flake8
    [libiceoryx-posh-dev]=iceoryx-devel [default-jdk-headless]=java-devel
)

# dnf_advice ENTRY…: without `strict`, dnf skips a package that this release lacks.
# shellcheck disable=SC2154 # deps_upstream.sh has the table
dnf_advice() {
    local entry kind what words=()
    for entry in "$@"; do
        read -r kind what _ <<<"${upstream[$entry]}"
        [[ $kind == pkg-config ]] && what="'pkgconfig($what)'" || what=$entry
        words+=("${dnf_names[$entry]:-$what}")
    done
    printf 'To install them, run as root:\n  dnf install --setopt=strict=0 %s\n' "${words[*]}"
    [[ $(deps_system) == red-hat ]] || return 0
    printf 'Enable the repositories CRB and EPEL first.\n'
    [[ " $* " != *' g++ '* ]] ||
        printf 'Before release 10, g++ is too old. Install gcc-toolset-14, and run "scl enable gcc-toolset-14 bash".\n'
}
