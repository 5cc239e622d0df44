#!/usr/bin/env bash
# Measures Bowline beside Aeron's C and Java clients, JGroups, iceoryx2, and its own Rust and Java interfaces. Maven and
# Cargo fetch the products, and this builds all adapters in BUILD/bench/products. It needs JDK 25, Maven 3.10,
# `./run deps bench` and `./run build`.
#
#   bench/products.sh [OPTIONS OF bowline bench]    without --only: the cold start, the comparison, goodput and traffic
#   bench/products.sh --prepare                     only builds
#
# BUILD is the build directory, by default build. The JVMs are slow to warm up, so JVM_SAMPLES limits their samples of
# a cold start, by default to 3, and JVM_SIZE=64 leaves them out of the cases with messages of other sizes.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
build=$(realpath -m "${BUILD:-$root/build}")
out=$(realpath -m "$build/bench/products")
compared=()
# shellcheck source=tools/tasks/deps.sh
source "$root/tools/tasks/deps.sh"
export BOWLINE_LIB_DIR=$build/engine BOWLINE_LIBRARY=$build/engine/libbowline.so.1

fail() {
    printf 'bench/products.sh: %s\n' "$1" >&2
    exit 2
}

# add NAME FILE PROVIDERS SIZES COMMAND…: writes a program for --compare, which skips the cases that the two regular
# expressions do not match. All threads of COMMAND run on the end's CPU.
add() {
    local name=$1 file=$out/$2 providers=$3 sizes=$4
    shift 4
    cat >"$file" <<EOF
#!/usr/bin/env bash
[[ \$* != options ]] || exec ${*@Q} options
[[ " \$* " =~ \\ --provider\\ ($providers)\\  && " \$* " =~ \\ --size\\ ($sizes)\\  ]] || exec echo '{"skip":true}'
[[ " \$* " =~ \\ --cpu\\ ([0-9]+)\\  ]] && taskset -pc "\${BASH_REMATCH[1]}" \$\$ >/dev/null
exec ${*@Q} "\$@"
EOF
    chmod +x "$file"
    compared+=(--compare "$name=$file")
}

add_jvms() {
    local java=$root/bench/java bin path
    bin=${JAVA_HOME:-$(realpath "$(command -v javac)" | sed 's,/bin/javac$,,')}/bin/
    [[ $out/class-path -nt $java/pom.xml ]] ||
        mvn -B -q -f "$java/pom.xml" dependency:build-classpath "-Dmdep.outputFile=$out/class-path" \
            -Dmdep.regenerateFile=true >&2
    path=$(<"$out/class-path")
    # Without invokedynamic, joining strings costs no time at a JVM's start.
    "${bin}javac" -J-XX:TieredStopAtLevel=1 -proc:none -Xlint:all,-path,-classfile -Werror -XDstringConcat=inline \
        -cp "$path" -d "$out/classes" "$java"/*.java "$root"/java/src/main/java/bowline/*.java
    "$root/java/build-jni.sh" "$bin/.." "$out/classes"
    # The compiler has no core of its own. It ends soonest if the program waits for it, and if it optimizes only once.
    local run=("${bin}java" "@$java/jvm.options" -Xbatch -XX:-TieredCompilation -XX:CompileThreshold=1500
        "-Dsamples=${JVM_SAMPLES:-3}" -cp "$out/classes:$path" PeerProgram)
    [[ $path =~ aeron-all-([0-9.]+)\.jar.*jgroups-([0-9.]+)\.Final ]] || fail "Maven has not found Aeron and JGroups"
    add "Bowline in Java" bowline-java host "${JVM_SIZE:-[0-9]+}" "${run[@]}" bowline
    add "Bowline in Java, sendNow" bowline-java-now host "${JVM_SIZE:-[0-9]+}" "${run[@]}" bowline-now
    add "Aeron ${BASH_REMATCH[1]} in Java" aeron-java 'host|udp' "${JVM_SIZE:-[0-9]+}" "${run[@]}" aeron
    add "JGroups ${BASH_REMATCH[2]}" jgroups udp "${JVM_SIZE:-[0-9]+}" "${run[@]}" jgroups
}

# add_crate CRATE NAME PROVIDERS: builds the adapter bench/CRATE.
add_crate() {
    local lacking
    lacking=$(toolchains_missing rust)
    if [[ -n $lacking ]]; then
        printf 'warning: left out: %s: it needs %s\n' "$2" "$lacking" >&2
        return
    fi
    # Cargo writes a lock file beside the manifest, so it gets a copy.
    mkdir -p "$out/copy/bench/$1"
    cp -rp "$root/bench/$1"/{Cargo.toml,src} "$out/copy/bench/$1"
    ln -sfn "$root/rust" "$out/copy/rust"
    cargo build --quiet --release --manifest-path "$out/copy/bench/$1/Cargo.toml" --target-dir "$out/target"
    [[ -x $build/bench/peers/peer-library ]] || ninja --quiet -C "$build" bench/peers/peer-library >&2
    add "$2" "$1" "$3" '[0-9]+' env "LD_LIBRARY_PATH=$BOWLINE_LIB_DIR${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}" \
        "BOWLINE_PEER_LIBRARY=$out/target/release/libbowline_peer_$1.so" "$build/bench/peers/peer-library"
}

add_aeron_in_c() {
    local name
    name="Aeron $(sed -n 's/.* # Aeron //p' "$root/bench/aeron/Cargo.toml") in C"
    if ! upstream_at_least "$("${CMAKE:-cmake}" --version 2>/dev/null)" 4.4; then
        printf 'warning: left out: %s: it needs CMake 4.4 or later, in PATH or in CMAKE\n' "$name" >&2
    elif ! pkg-config --exists libbsd uuid ||
        ! compgen -G "${LIBCLANG_PATH:-/usr/lib/llvm-*/lib}/libclang*.so*" >/dev/null; then
        printf 'warning: left out: %s: it needs libbsd-dev, uuid-dev and libclang-dev, or LIBCLANG_PATH\n' "$name" >&2
    else
        cp -p "$root/bench/aeron/toolchain.cmake" "$out"
        CMAKE_TOOLCHAIN_FILE=$out/toolchain.cmake add_crate aeron "$name" 'host|udp'
    fi
}

[[ -x $build/tools/bowline ]] || fail "there is no $build/tools/bowline: ./run build"
[[ ${JVM_SAMPLES:-3} =~ ^[1-9][0-9]{0,3}$ ]] || fail "JVM_SAMPLES must be a number from 1 to 9999"
[[ ${JVM_SIZE:-} != *[^0-9]* ]] || fail "JVM_SIZE must be a number of bytes"
lacking=$(toolchains_missing jdk maven)
[[ -z $lacking ]] || fail "this needs $lacking"
mkdir -p "$out"
add_crate rust "Bowline in Rust" host
add_jvms
add_aeron_in_c
add_crate iceoryx2 "iceoryx2 $(sed -n 's/^iceoryx2 = "=\(.*\)"/\1/p' "$root/bench/iceoryx2/Cargo.toml")" host
[[ $* != --prepare ]] || exit 0
[[ " $*" == *\ --only[\ =]* ]] || set -- --only cold-start,comparison,goodput,traffic "$@"
exec "$build/tools/bowline" bench "$@" "${compared[@]}"
