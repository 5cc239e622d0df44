#!/usr/bin/env bash
# The compiler launcher of the build directories that ./run sets up. Usage: compiler.sh COMPILER ARGUMENTS…
#
# It compiles C++ with precompiled.hpp, which it precompiles once for each set of flags. meson can only precompile a
# header once per target, and that saves nothing where most targets are one or two units.
# If ccache is installed, it is asked first, and calls this script again when it has no result.
set -euo pipefail
here=$(dirname "$0")
compiler=$1
shift

# Anything but a compile that ninja has started. ccache changes the order of the arguments, so the order is ignored.
[[ " $* " == *" -MD "* && " $* " == *" -c "* ]] || exec "$compiler" "$@"

if [[ -z ${BOWLINE_CACHE_ASKED:-} ]] && command -v ccache >/dev/null; then
    # With a base directory, checkouts share the cache. In depend mode, ccache learns a unit's headers from the compiler.
    # Otherwise it would preprocess each unit first, without the precompiled header.
    BOWLINE_CACHE_ASKED=yes CCACHE_DEPEND=yes PATH=$PATH:$here CCACHE_PREFIX=compiler.sh \
        CCACHE_BASEDIR=${CCACHE_BASEDIR:-$(realpath "$here/../..")} exec ccache "$compiler" "$@"
fi

# Programs that stand for users' programs must compile with their own includes alone.
[[ " $* " != *" -o examples/"* && " $* " != *tests/released/* ]] || exec "$compiler" "$@"

# The flags that can change the meaning of the header. GCC also takes its options for optimizing from the result.
flags=() warnings=() arguments=()
for word in "$@"; do
    case $word in
        -DGTEST_HAS_PTHREAD=1) continue ;; # the precompiled gtest.h has defined it
        -fdiagnostics-* | -ftime-* | -fsyntax-only | -fcolor-* | -f*-prefix-map=* | -fsanitize-coverage=*) ;;
        -mllvm | -fast-isel) ;; # of the code generator
        -Og) flags+=(-Og -DBOWLINE_COLD) arguments+=(-DBOWLINE_COLD) ;;
        -march=*) architecture=$word ;; # the last one counts
        -DBOWLINE_*=*) ;;               # of one target; those without a value are the build's switches
        -DBOWLINE_* | --target=* | --sysroot=* | --gcc-toolchain=* | -std=* | -stdlib=* | -O* | -f* | -m* | -g* | -pthread | -Wpedantic | -[DU]_* | -DNDEBUG) flags+=("$word") ;;
        -W*) warnings+=("$word") ;;
    esac
    arguments+=("$word")
done
flags+=(${architecture:+"$architecture"})
path=$(realpath "$(command -v "$compiler")")
directory=precompiled/$({ stat -c '%n %Z' "$path" && printf '%s\n' "${flags[@]}" | sort -u; } | md5sum | cut -c 1-12)
result=$directory/precompiled.hpp.gch
root=$(realpath --relative-to=. "$here/../..")
header=$root/tools/tasks/precompiled.hpp
# By default GCC would soon collect garbage, and walk through all that it has loaded.
large_heap=--param=ggc-min-heapsize=1000000
if [[ $path == *clang* ]]; then
    # CI has so few of these units that precompiling takes longer than it saves.
    [[ $* != *-fsanitize=thread* && ($* != *-fsanitize=* || " $* " == *" -O0 "*) ]] || exec "$compiler" "$@"
    flags+=(-fpch-instantiate-templates)
    use=(-include-pch "$result")
elif [[ $* == *BOWLINE_FEW_HEADERS* ||
    (" $* " != *" -O0 "* && ($* != *layers/@(control|topics|general)* || $* != *-fPIC* || $* == *" -Os "*)) ]]; then
    # GCC instantiates the header's templates again in each unit. For the lower layers, and for the few optimized
    # programs, that takes longer than reading the headers that they need.
    exec "$compiler" "$large_heap" "$@"
else
    use=("$large_heap" -Wno-error=invalid-pch -fpch-deps
        -iquote "$directory" -iquote "${header%/*}" -include precompiled.hpp)
fi

# By the inode's time, since a package's files keep the time at which the package was made.
is_current() {
    [[ -f $result ]] || return 1
    # shellcheck disable=SC2046 # a list of words
    [[ -z $(find $(sed 's/^headers://; s/\\$//' "$directory/headers") -cnewer "$directory/started" -print -quit 2>&1) ]]
}

precompile() {
    rm -f "$result"
    touch "$directory/started"
    "$compiler" "${flags[@]}" "${warnings[@]}" -Werror "-I$root" "-I$root/include" -x c++-header "$header" \
        -MD -MT headers -MF "$directory/headers" -o "$result.new" 2>"$directory/errors" && mv "$result.new" "$result"
}

mkdir -p "$directory"
# Precompiling fails if a header has an error or a warning, which the ordinary compile then reports, or if a library is
# outside the compiler's own search path.
{ flock 9 && { is_current || precompile; }; } 9>"$directory/lock" || use=()
exec "$compiler" "${use[@]}" "${arguments[@]}"
