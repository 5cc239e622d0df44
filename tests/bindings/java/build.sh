#!/usr/bin/env bash
# Compiles the library and its tests into FOLDER, with all warnings as errors, and makes FOLDER/program: see ../run.py.
# It needs no Maven, and so no network. JAVA_HOME selects another JDK than that of `javac`.
# A second argument names a folder with other copies of the examples.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$here/../../..
out=$(realpath "$1")
jdk=${JAVA_HOME:-$(dirname "$(dirname "$(realpath "$(command -v javac)")")")}
quick=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData)

rm -rf "$out/classes" "$out/include"
"$jdk/bin/javac" "${quick[@]/#/-J}" --release 25 -Xlint:all -Xdoclint:all/protected,-missing -Werror \
    -d "$out/classes" -h "$out/include" "$root"/java/src/main/java/bowline/*.java "$here"/*.java \
    "${2:-$root/examples/tutorial}"/*.java
# With javac's header, the compiler checks each function against its native method.
"$root/java/build-jni.sh" "$jdk" "$out/classes" -Wall -Wextra -Wpedantic -Wconversion -Wno-unused-parameter -Werror \
    -Wmissing-prototypes -include "$out/include/bowline_Native.h"

java=("$jdk/bin/java" --enable-native-access=ALL-UNNAMED -cp "$out/classes")
printf '#!/usr/bin/env bash\nexec %s "$@"\n' "${java[*]@Q}" >"$out/java"
printf '#!/usr/bin/env bash\nexec %s %s Behaviours "$@"\n' "${java[*]@Q}" "${quick[*]}" >"$out/program"
chmod +x "$out/java" "$out/program"
