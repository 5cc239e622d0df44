# shellcheck shell=bash
# The build of `./run demo` and `./run example`, which shows its progress and writes the rest to a log. Sourced after
# build.sh.

# shellcheck source=tools/tasks/demo_room.sh
source tools/tasks/demo_room.sh

demo_log=build-demo/build.log

# Reads ninja's output. A terminal gets one line that is redrawn, and anything else a line for each quarter.
show_progress() {
    local line percent quarters=0 drawn='' bar='########################################'
    while IFS= read -r line; do
        [[ $line =~ ^\[([0-9]+)/([0-9]+)\]\ (Compiling|Linking) ]] || continue
        percent=$((100 * BASH_REMATCH[1] / BASH_REMATCH[2]))
        printf -v line '   [%-40s] %3d%%  %d:%02d' "${bar:0:percent*40/100}" "$percent" $((SECONDS / 60)) $((SECONDS % 60))
        if [[ -t 1 ]]; then
            printf '\r%s' "$line"
            drawn=yes
        elif ((percent / 25 > quarters)); then
            printf '%s\n' "$line"
            quarters=$((percent / 25))
        fi
    done
    [[ -z $drawn ]] || echo
}

# Sets demo_folder, demo_compiler and demo_minutes. Clang needs about half of g++'s time. The release build is used
# instead if it has been made already, if the user has chosen a compiler, or if there is no clang.
# shellcheck disable=SC2034 # example.sh reads demo_compiler
choose_demo_build() {
    demo_folder=build-demo demo_minutes=4
    if [[ -e build/tools/bowline || -e build/tools/bowline-demo || -n ${CXX:-} ]] || ! demo_compiler=$(find_clang); then
        demo_folder=build demo_compiler=${CXX:-c++} demo_minutes=7
    fi
}

# compile_demo TARGET…
compile_demo() {
    local -x NINJA_STATUS='[%f/%t] '
    if [[ $demo_folder == build ]]; then
        configure build --buildtype=release -Dtests=false || return
    else
        configure_with_clang build-demo --buildtype=release -Dtests=false -Doptimize_cold=false || return
    fi
    compile "$demo_folder" "$@"
}

# build_demo TARGET…: installs the packages and builds the targets, or exits.
build_demo() {
    local needed_mib=500
    [[ ! -e build/tools/bowline-demo && ! -e build-demo/tools/bowline-demo ]] || needed_mib=1
    check_room "$PWD" "$needed_mib" 'It builds there. Make room, or use a copy of the source in another place.'
    mkdir -p build-demo
    : >"$demo_log"
    trap 'give_back build build-demo' EXIT
    deps_log=$demo_log ensure_deps build
    choose_demo_build
    [[ -e $demo_folder/tools/bowline-demo ]] ||
        printf 'Building Bowline takes about %d minutes on two cores. The log is %s.\n' "$demo_minutes" "$demo_log" >&2
    if ! compile_demo "$@" 2>&1 | tee -a "$demo_log" | show_progress >&2; then
        # Other jobs go on after the one that has failed, so the first errors may be far from the end.
        head -n -20 "$demo_log" | grep -m 5 'error:' >&2 || true
        tail -n 20 "$demo_log" | cut -c 1-300 >&2
        printf '\nThe build has failed. Its whole output is in %s.\n' "$demo_log" >&2
        exit 1
    fi
    trap - EXIT
    give_back build build-demo
}

# All that `./run demo` does before its first scene.
prepare_demo() {
    check_room_for_scenes
    build_demo demo
    # Only one scene needs these packages, and it says so if they are missing.
    if ((EUID == 0)) && unshare --net --mount true 2>/dev/null; then
        (deps_log=$demo_log ensure_deps demo) || true
    fi
    [[ ! -f $demo_folder/missing.txt ]] || fold -s -w 100 "$demo_folder/missing.txt"
    [[ $demo_folder == build ]] ||
        printf 'This is a quick build by clang. After ./run build, the demo measures the release build.\n'
}
