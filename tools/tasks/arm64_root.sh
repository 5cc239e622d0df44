#!/usr/bin/env bash
# Unpacks Debian's arm64 libraries into FOLDER/root, for compiling and for qemu-user. apt keeps its lists in FOLDER too,
# so this machine's own packages stay as they are. It fails if a task would install a package that arm64 lacks.
# FOLDER/java-root is a copy that also has the Java runtime of Debian 13, with the newer libraries that it needs.
#
#   arm64_root.sh FOLDER
set -euo pipefail
folder=$(realpath --canonicalize-missing "$1")
source "$(dirname "$0")/deps.sh"

BOWLINE_DEPS_PROCESSOR=aarch64
mapfile -t of_all_tasks < <(deps_of build demo test ci all check fuzz lint docs)
mapfile -t unpacked < <(deps_of build check | grep -E -- '-dev$' | grep -vx dpkg-dev)
unpacked+=("libstdc++-$(aarch64-linux-gnu-g++ -dumpversion)-dev" valgrind python3)
jre=openjdk-25-jre-headless
wanted="${of_all_tasks[*]} ${unpacked[*]} $jre"
[[ ! -f $folder/packages || $(<"$folder/packages") != "$wanted" ]] || exit 0

apt_for_arm64() {
    apt-get --quiet --yes -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Install-Recommends=false \
        -o "Dir::State=$folder/apt" -o "Dir::State::status=$folder/apt/status" -o "Dir::Cache=$folder/apt" "$@"
}

# unpack ROOT: empties apt's archives into it.
unpack() {
    local package target link
    # qemu-user prefers a path under the root to the machine's own, so the root must not have folders such as /run.
    for package in "$folder"/apt/archives/*.deb; do
        [[ $package != *-dbg_* ]] || continue
        dpkg-deb --fsys-tarfile "$package" | tar --extract --keep-directory-symlink --directory "$1" \
            --anchored --exclude=./{bin,sbin,dev,proc,run,sys,tmp,var,usr/share/{doc,locale,man}}
    done
    find "$1/etc" -mindepth 1 -maxdepth 1 ! -name 'java*' -exec rm -r {} +
    find "$1" -type l -lname '/*' -printf '%l\t%p\n' | while IFS=$'\t' read -r target link; do
        ln -sfnr "$1$target" "$link"
    done
    rm "$folder"/apt/archives/*.deb
}

rm -rf "$folder"/{packages,root,java-root,apt/archives}
mkdir -p "$folder"/apt/{lists,archives}/partial "$folder/root/usr/lib"
ln -s usr/lib "$folder/root/lib"
: >"$folder/apt/status"
apt_for_arm64 update || true # one broken source need not be ours
apt_for_arm64 install --simulate "${of_all_tasks[@]}" >/dev/null
apt_for_arm64 install --download-only "${unpacked[@]}"
unpack "$folder/root"

printf 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] %s trixie main\n' \
    "${DEBIAN_MIRROR:-http://deb.debian.org/debian}" >"$folder/apt/trixie.list"
from_trixie=(-o "Dir::Etc::SourceList=$folder/apt/trixie.list" -o Dir::Etc::SourceParts=-)
apt_for_arm64 "${from_trixie[@]}" update
apt_for_arm64 "${from_trixie[@]}" install --download-only "$jre"
cp --archive --link "$folder/root" "$folder/java-root"
unpack "$folder/java-root"
echo "$wanted" >"$folder/packages"
