#!/usr/bin/env bash
# The compiler launcher of the build directories that ./run sets up. Usage: compiler.sh COMPILER ARGUMENTS…
#
# It compiles C++ with a header that it precompiles once for each set of flags. meson can only precompile a header once
# per target, and that saves nothing where most targets are one or two units.
#
# A unit's first compile gets precompiled.hpp, which has most of our headers. Later ones get precompiled_libraries.hpp,
# which has none of them: no edit outdates it, and it cannot hide that an edit has left out an include of ours.
# BOWLINE_PRECOMPILED names the header for first compiles, if it should not be the large one.
set -euo pipefail
here=$(dirname "$0")
compiler=$1
shift
large=precompiled.hpp small=precompiled_libraries.hpp

# Anything but a compile that ninja has started. ccache changes the order of the arguments, so the order is ignored.
[[ " $* " == *" -MD "* && " $* " == *" -c "* ]] || exec "$compiler" "$@"

# The outer call, by ninja. It leads to an inner call, which compiles, unless ccache has the result.
if [[ -z ${BOWLINE_INNER_CALL:-} ]]; then
    previous=
    for word in "$@"; do
        case $previous in
            -o) object=$word ;;
            -MF) depfile=$word ;;
        esac
        previous=$word
    done
    export BOWLINE_INNER_CALL=yes BOWLINE_PRECOMPILED=${BOWLINE_PRECOMPILED:-$large}
    # A compile that fails removes the object, so it leaves a mark instead.
    [[ ! -e $object && ! -e $object.unfinished ]] || BOWLINE_PRECOMPILED=$small
    : >"$object.unfinished"
    if command -v ccache >/dev/null; then
        # With a base directory, checkouts share the cache. In depend mode, ccache learns a unit's headers from the
        # compiler. Otherwise it would preprocess each unit first, without the precompiled header.
        CCACHE_DEPEND=yes PATH=$PATH:$here CCACHE_PREFIX=compiler.sh \
            CCACHE_BASEDIR=${CCACHE_BASEDIR:-$(realpath "$here/../..")} ccache "$compiler" "$@"
    else
        "$0" "$compiler" "$@"
    fi
    # Only ninja gets the shorter list: ccache has recorded all that the compiler has read. An inline variable that is
    # initialized at run time is emitted even where it is unused, and the linker might choose an old copy. So an object
    # that has the guard of such a variable keeps the whole list.
    if grep -qF "/$large" "$depfile" && ! LC_ALL=C grep -qF _ZGVN7bowline "$object"; then
        python3 -IS "$here/prune_depfile.py" "$@"
    fi
    exec rm "$object.unfinished"
fi

# Programs that stand for users' programs must compile with their own includes alone.
[[ " $* " != *" -o examples/"* && " $* " != *tests/released/* ]] || exec "$compiler" "$@"
# The Python package's module uses none of the library's own headers.
[[ " $* " != *" -o python/"* ]] || exec "$compiler" "$@"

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
        -DBOWLINE_* | --target=* | --sysroot=* | --gcc-toolchain=* | -std=* | --std=* | -stdlib=* | -O* | -f* | -m* | -g* | -pthread | -Wpedantic | -[DU]_* | -DNDEBUG) flags+=("$word") ;;
        -W*) warnings+=("$word") ;;
    esac
    arguments+=("$word")
done
flags+=(${architecture:+"$architecture"})
path=$(realpath "$(command -v "$compiler")")
name=$BOWLINE_PRECOMPILED
directory=precompiled/${name%.hpp}-$({ stat -c '%n %Z' "$path" && printf '%s\n' "${flags[@]}" | sort -u; } | md5sum | cut -c 1-12)
result=$directory/$name.gch
root=$(realpath --relative-to=. "$here/../..")
header=$root/tools/tasks/$name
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
        -iquote "$directory" -iquote "${header%/*}" -include "$name")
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
