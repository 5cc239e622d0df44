#!/usr/bin/env bash
# The behaviours that all bindings share, in one language, with its arm64 runtime. The compilers are this machine's.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
root=$QEMU_LD_PREFIX

mkdir -p "$work"/{bin,jdk/bin}
ln -s "$root/usr/bin/python3" "$work/bin/python3"
printf '#!/usr/bin/env bash\nexec aarch64-linux-gnu-gcc %q -Wl,--allow-shlib-undefined "$@"\n' "--sysroot=$root" >"$work/bin/linker"
chmod +x "$work/bin/linker"
case $1 in
    java)
        export QEMU_LD_PREFIX=${root%/*}/java-root
        javac=$(realpath "$(command -v javac)")
        ln -s "$javac" "$QEMU_LD_PREFIX"/usr/lib/jvm/java-25-*/bin/java "$work/jdk/bin"
        ln -s "${javac%/bin/*}/include" "$work/jdk"
        export JAVA_HOME=$work/jdk CC=$work/bin/linker
        ;;
    rust)
        export CARGO_BUILD_TARGET=aarch64-unknown-linux-gnu RUSTFLAGS=-Clinker=$work/bin/linker
        [[ -d $(rustc --print target-libdir --target "$CARGO_BUILD_TARGET") ]] ||
            leave_out "needs Rust's library for arm64: rustup target add $CARGO_BUILD_TARGET"
        ;;
esac
PATH=$work/bin:$PATH "$work/bin/python3" "$source_root/tests/bindings/run.py" "$work/programs" "$1"
