# shellcheck shell=bash
# The build of `./run demo` and `./run example`. Sourced after build.sh.

# build_demo TARGET…: builds those targets for the demo, and sets demo_folder and demo_compiler. Clang needs
# about half of g++'s time. The release build is used instead if it has been made already, if the user has chosen a
# compiler, or if there is no clang.
# shellcheck disable=SC2034 # the caller reads the variables
build_demo() {
    local status=0
    if [[ -e build/tools/bowline || -e build/tools/bowline-demo || -n ${CXX:-} ]] || ! find_clang >/dev/null; then
        demo_folder=build demo_compiler=${CXX:-c++}
        build_release "$@"
        return
    fi
    demo_folder=build-demo demo_compiler=$(find_clang)
    configure_with_clang build-demo --buildtype=release -Dtests=false -Doptimize_cold=false
    compile build-demo "$@" || status=$?
    give_back build-demo
    return "$status"
}
