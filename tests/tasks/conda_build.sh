#!/usr/bin/env bash
# The stage `conda`: an ordinary user builds a source archive with environment.yml, and runs the demo and the example.
# Nothing asks apt, and the programs take only the C library from the system.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
need_command micromamba
home=$(realpath "$work")/home

mkdir -p "$home"/{bin,tree}
cp "$(command -v micromamba)" "$home/bin"
for name in apt-get apt-cache dpkg-query dnf sudo; do
    printf '#!/bin/sh\necho %s >>~/asked\nexit 1\n' "$name" >"$home/bin/$name"
    chmod +x "$home/bin/$name"
done
: >"$home/asked"
find "$source_root" -mindepth 1 -maxdepth 1 ! -name .git ! -name build ! -name 'build-*' -exec cp -a -t "$home/tree" {} +
cd "$home/tree"

unset CC CXX CI LD_LIBRARY_PATH PKG_CONFIG_PATH MALLOC_PERTURB_ "${!BOWLINE@}" "${!XDG_@}" "${!CONDA_@}" "${!MAMBA_@}"
# CMAKE keeps meson from finding a library through the system's CMake, which a user may not have.
as_user=(env "HOME=$home" "PATH=$home/bin:/usr/bin:/bin" CCACHE_DISABLE=1 CMAKE=false)
if may users; then
    chmod 755 "$work"
    chown --recursive --no-dereference 65534:65534 "$home"
    as_user=(setpriv --reuid=65534 --regid=65534 --clear-groups "${as_user[@]}")
fi
inside() { "${as_user[@]}" micromamba run --prefix "$home/env" "$@"; }

step "the environment"
"${as_user[@]}" micromamba create --yes --quiet --prefix "$home/env" --file environment.yml || fail "micromamba cannot create it"

step "the demo, the example, and all that is installed"
inside ./run demo 2>&1 | tee "$work/demo.out" || fail "./run demo fails"
says demo 'only the devices udp and host' || fail "the demo does not say that DPDK is missing"
lacks build/missing.txt -v DPDK || fail "more than DPDK is left out"
inside ./run example || fail "./run example fails"
inside ./run build || fail "./run build fails"
inside python3 tests/tools/command_test.py "$PWD/build/tools/bowline" || fail "the command fails its tests"

step "nothing is the system's"
is_empty "$home/asked" || fail "./run has called $(sort -u "$home/asked" | xargs)"
inside ninja -C build -t deps | grep '^ */' | lacks - -vF "$home/" || fail "the build has read the system's headers"
ldd build/tools/bowline{,-demo,-sim} build/engine/libbowline.so | grep '=>' | grep -vF "$home/" |
    lacks - -vE '^\slib(c|dl|m|pthread|resolv|rt|util)\.so' || fail "the programs load the system's libraries"
