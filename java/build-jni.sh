#!/usr/bin/env bash
# Compiles the JNI layer, which the jar carries. Usage: build-jni.sh JDK CLASSES [COMPILER-FLAGS…]
# It links with the library that pkg-config finds, or with the file that BOWLINE_LIBRARY names.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
jdk=$1 classes=$2

if [[ -n ${BOWLINE_LIBRARY:-} ]]; then
    library=$(realpath -s "$BOWLINE_LIBRARY")
elif folder=$(pkg-config --variable=libdir bowline); then
    library=$(realpath "$folder")/libbowline.so.1
else
    echo "Bowline is not installed: install it, or set PKG_CONFIG_PATH or BOWLINE_LIBRARY" >&2
    exit 1
fi
mkdir -p "$classes/bowline"
# For LibraryPath.java. A run path in the JNI layer would be followed without asking who can write there.
printf %s "${library%/*}" >"$classes/bowline/library-folder.txt"
# With `now`, a library that is too old fails to load. Otherwise it would end the process at the first call that it lacks.
# With `nodelete`, the library outlives a class loader, so the next one finds it.
"${CC:-cc}" -std=c2x -O2 -fPIC -fno-plt -shared -fvisibility=hidden "${@:3}" -I"$here/../include" \
    -isystem "$jdk/include" -isystem "$jdk/include/linux" "$here/src/main/c/bowline_jni.c" "$library" -ldl \
    -Wl,-z,now,-z,nodelete,--no-undefined -o "$classes/bowline/libbowline_jni.so"
