#!/usr/bin/env bash
# Installs GCC, CMake, the JDK and Maven into FOLDER, for the workflows: Debian's are too old. Their commands are then
# in FOLDER/bin. It needs micromamba and curl. Usage: toolchains.sh FOLDER
set -euo pipefail
folder=$(realpath --canonicalize-missing "$1")
readonly maven=3.10.3
mkdir -p "$folder"/{bin,maven}

# create NAME PACKAGES…
create() {
    micromamba create --yes --quiet --prefix "$folder/$1" --override-channels --channel conda-forge "${@:2}"
}

# GCC has an environment of its own, so that it finds no other libraries than Debian's.
create gcc gxx_impl_linux-64=16
for names in gcc:gcc cc:gcc g++:g++ c++:g++; do
    printf '#!/usr/bin/env bash\nexec %q --sysroot=/ "$@"\n' "$folder/gcc/bin/x86_64-conda-linux-gnu-${names#*:}" \
        >"$folder/bin/${names%:*}"
    chmod +x "$folder/bin/${names%:*}"
done
create tools cmake=4.4 openjdk=25
curl --fail --silent --show-error \
    "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$maven/apache-maven-$maven-bin.tar.gz" |
    tar --extract --gzip --strip-components=1 --directory "$folder/maven"
ln -sf "$folder"/tools/bin/{cmake,jar,java,javac} "$folder/maven/bin/mvn" "$folder/bin"
