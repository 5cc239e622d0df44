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
        javac=$(realpath /usr/lib/jvm/default-java/bin/javac)
        ln -s "$javac" "$root/usr/lib/jvm/default-java/bin/java" "$work/jdk/bin"
        ln -s "${javac%/bin/*}/include" "$work/jdk"
        export JAVA_HOME=$work/jdk CC=$work/bin/linker
        ;;
    rust)
        export CARGO_BUILD_TARGET=aarch64-unknown-linux-gnu RUSTFLAGS="--sysroot=$root/usr -Clinker=$work/bin/linker"
        ;;
esac
PATH=$work/bin:$PATH "$work/bin/python3" "$source_root/tests/bindings/run.py" "$work/programs" "$1"
