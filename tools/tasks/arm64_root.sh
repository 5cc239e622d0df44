#!/usr/bin/env bash
# Unpacks Debian's arm64 libraries into FOLDER/root, for compiling and for qemu-user. apt keeps its lists in FOLDER too,
# so this machine's own packages stay as they are. It fails if a task would install a package that arm64 lacks.
#
#   arm64_root.sh FOLDER
set -euo pipefail
folder=$(realpath --canonicalize-missing "$1")
source "$(dirname "$0")/deps.sh"

BOWLINE_DEPS_PROCESSOR=aarch64
mapfile -t of_all_tasks < <(deps_of build demo test ci all check fuzz lint docs)
mapfile -t unpacked < <(deps_of build check | grep -E -- '-dev$' | grep -vx dpkg-dev)
unpacked+=("libstdc++-$(g++ -dumpversion)-dev" valgrind python3 default-jre-headless libstd-rust-dev)
wanted="${of_all_tasks[*]} ${unpacked[*]}"
[[ ! -f $folder/packages || $(<"$folder/packages") != "$wanted" ]] || exit 0

apt_for_arm64() {
    apt-get --quiet --yes -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Install-Recommends=false \
        -o "Dir::State=$folder/apt" -o "Dir::State::status=$folder/apt/status" -o "Dir::Cache=$folder/apt" "$@"
}

rm -rf "$folder"/{packages,root,apt/archives}
mkdir -p "$folder"/apt/{lists,archives}/partial "$folder/root/usr/lib"
ln -s usr/lib "$folder/root/lib"
: >"$folder/apt/status"
apt_for_arm64 update || true # one broken source need not be ours
apt_for_arm64 install --simulate "${of_all_tasks[@]}" >/dev/null
apt_for_arm64 install --download-only "${unpacked[@]}"

# qemu-user prefers a path under the root to the machine's own, so the root must not have folders such as /run.
for package in "$folder"/apt/archives/*.deb; do
    [[ $package != *-dbg_* ]] || continue
    dpkg-deb --fsys-tarfile "$package" | tar --extract --keep-directory-symlink --directory "$folder/root" \
        --anchored --exclude=./{bin,sbin,dev,proc,run,sys,tmp,var,usr/share/{doc,locale,man}}
done
find "$folder/root/etc" -mindepth 1 -maxdepth 1 ! -name 'java*' -exec rm -r {} +
find "$folder/root" -type l -lname '/*' -printf '%l\t%p\n' | while IFS=$'\t' read -r target link; do
    ln -sfnr "$folder/root$target" "$link"
done
rm -r "$folder/apt/archives"
echo "$wanted" >"$folder/packages"
