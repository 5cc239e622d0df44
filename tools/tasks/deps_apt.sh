# shellcheck shell=bash
# Installs packages with apt: all or none, and without starting a service. Sourced by deps.sh.
# shellcheck disable=SC2030,SC2031 # the functions that read apt_install's variables run in its subshell

# apt_state PACKAGE: prints dpkg's word for it, such as installed, unpacked or config-files.
apt_state() {
    local state
    state=$(dpkg-query -W -f '${db:Status-Status}\n' "$1" 2>/dev/null) || true
    [[ $'\n'$state$'\n' != *$'\ninstalled\n'* ]] || state=installed # there is a line for each architecture
    state=${state%%$'\n'*}
    printf '%s\n' "${state:-not-installed}"
}

# apt_offers PACKAGE LEAST-VERSION
apt_offers() {
    local version
    version=$(LC_ALL=C apt-cache policy "$1" 2>/dev/null | sed -n '/^ *Candidate: /{s///p;q}') || true
    [[ -n $version && $version != '(none)' ]] && upstream_at_least "${version#*:}" "$2"
}

# The image of a container has no package lists.
apt_has_lists() {
    [[ $(LC_ALL=C apt-cache policy 2>/dev/null) == */main\ *\ Packages* ]]
}

# apt_logged COMMAND…: its output goes to the file $deps_log, if the caller has named one.
apt_logged() {
    [[ -n ${deps_log:-} ]] || { "$@" >&2; return; }
    "$@" >>"$deps_log" 2>&1
}

apt_as_root() {
    local sudo=(sudo)
    ((EUID != 0)) || sudo=()
    apt_logged "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 "$@" </dev/null
}

# Asks for the password, if sudo needs one.
apt_may_install() {
    local -x SUDO_PROMPT='Packages are missing. To install them, sudo needs the password of %p: '
    ((EUID == 0)) || { command -v sudo && sudo env; } >/dev/null </dev/null
}

# apt_install PACKAGE…: a subshell, so that its traps are not the caller's.
apt_install() (
    exec </dev/null >&2
    [[ -z ${deps_log:-} ]] || printf 'Installing %d packages with apt, whose output is in %s.\n' "$#" "$deps_log"
    apt_logged printf 'Installing with apt: %s\n' "$*"
    install=(install --yes --quiet --no-install-recommends --no-remove -o DPkg::Lock::Timeout=120)
    declare -A state_before=()
    stand_ins=''
    trap 'apt_finish $?' EXIT
    trap 'exit 129' HUP
    trap 'exit 130' INT
    trap 'exit 143' TERM

    # Most failures are the network's, so everything is fetched first. Package lists are updated only if that fails.
    if ! apt_as_root apt-get "${install[@]}" --download-only "$@"; then
        apt_as_root apt-get update || true # one broken source need not be ours
        apt_as_root apt-get "${install[@]}" --download-only "$@" || exit 1
    fi
    plan=$(LC_ALL=C apt-get "${install[@]}" --simulate "$@") || exit 1
    while read -r action package _; do
        [[ $action != Inst ]] || state_before[$package]=$(apt_state "$package")
    done <<<"$plan"

    # Packages start their services through these two commands. Hiding them from this one run of dpkg changes nothing
    # on the machine, unlike a masked unit or a policy-rc.d, which would outlive a process that is killed.
    stand_ins=$(mktemp -d) || exit 1
    ln -s /bin/true "$stand_ins/invoke-rc.d" && ln -s /bin/true "$stand_ins/deb-systemd-invoke" || exit 1
    apt_as_root apt-get "${install[@]}" -o "DPkg::Path=$stand_ins:/usr/sbin:/usr/bin:/sbin:/bin" "$@" || exit 1

    # The tests need only the programs of these packages, so their services must not come up with the next boot. A unit
    # in /etc is the administrator's. With --root, systemctl needs no running systemd.
    for package in etcd-server dpdk prometheus; do
        unit=${package%-server}.service
        if [[ -n ${state_before[$package]:-} && ! -e ${BOWLINE_DEPS_ROOT:-}/etc/systemd/system/$unit ]]; then
            apt_as_root systemctl --quiet "--root=${BOWLINE_DEPS_ROOT:-/}" disable "$unit" || exit 1
        fi
    done
)

# The functions below use apt_install's variables.

# apt_finish STATUS
apt_finish() {
    trap '' HUP INT TERM
    [[ $1 != 1 || -z ${deps_log:-} ]] || tail -n 5 "$deps_log"
    (($1 == 0)) || apt_take_back
    [[ -z $stand_ins ]] || rm -rf "$stand_ins"
    exit "$1"
}

# Prints the packages of the plan whose state is not what it was.
apt_changed() {
    local package
    for package in "${!state_before[@]}"; do
        [[ $(apt_state "$package") == "${state_before[$package]}" ]] || printf '%s\n' "$package"
    done | sort
}

# Removes what a failed installation has added. Configuration files that were there before it stay.
apt_take_back() {
    local package changed purge=() remove=() updated=()
    local dpkg=("PATH=$stand_ins:$PATH:/usr/sbin:/sbin" dpkg --force-remove-reinstreq)
    mapfile -t changed < <(apt_changed)
    for package in "${changed[@]}"; do
        case ${state_before[$package]} in
            not-installed) purge+=("$package") ;;
            config-files) remove+=("$package") ;;
        esac
    done
    ((${#purge[@]} + ${#remove[@]} == 0)) || apt_as_root "${dpkg[@]}" --remove "${purge[@]}" "${remove[@]}" || true
    ((${#purge[@]} == 0)) || apt_as_root "${dpkg[@]}" --purge "${purge[@]}" || true
    ((${#changed[@]} == 0)) || apt_as_root "${dpkg[@]}" --configure --pending || true

    mapfile -t changed < <(apt_changed)
    if ((${#changed[@]} == 0)); then
        printf 'The packages could not be installed, and none was added. Mend what apt reports above, and try again.\n'
    else
        printf 'The packages could not be installed, and these could not be put back as they were: %s\n' "${changed[*]}"
        printf 'To repair them: apt-get install --fix-broken\n'
    fi
    for package in "${!state_before[@]}"; do
        [[ ${state_before[$package]} != installed || -z $stand_ins ]] || updated+=("$package")
    done
    ((${#updated[@]} == 0)) || printf 'These were installed before, and may have been updated: %s\n' "${updated[*]}"
}
