# shellcheck shell=bash disable=SC2154 # work and source_root come from lib.sh
# The command of an earlier release, built from the history. Sourced after lib.sh.

history() { git -c safe.directory="$source_root" -C "$source_root" "$@"; }

# build_release COMMIT [OPTIONS…]: exports the path of its command as OLD_BOWLINE. The options are meson's. Nothing is
# built if OLD_BOWLINE already names a command of that commit. With $with_library, ../engine/ beside it has the library.
build_release() {
    if [[ -n ${OLD_BOWLINE:-} && $("$OLD_BOWLINE" version) == *"commit $1"* ]]; then
        return
    fi
    cd "$source_root" || fail "cannot enter $source_root"
    source tools/tasks/build.sh
    need_command git meson ninja
    history cat-file -e "$1^{commit}" 2>/dev/null || leave_out "needs commit $1 in the history (git fetch --unshallow)"

    step "building the release"
    # The usual launcher would put this tree's precompiled headers in front of the release's own.
    # shellcheck disable=SC2034 # for build.sh
    compiler_launcher=$(command -v ccache || command -v env)
    mkdir "$work/source"
    history archive "$1" | tar -x -C "$work/source"
    (
        cd "$work/source" &&
            configure_quickly ../build -Doptimization=0 "-Dcpp_args=-g0 '-fmacro-prefix-map=$work/='" \
                -Dtests=false -Dbench_peers=disabled "${@:2}" &&
            cd .. && compile build tools/bowline ${with_library:+engine/libbowline.so.1.0.0}
    ) >"$work/build.err" 2>&1 || fail "it does not build"
    export OLD_BOWLINE=$work/build/tools/bowline
}
