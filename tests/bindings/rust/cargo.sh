# shellcheck shell=bash
# For the scripts that run Cargo on the library BOWLINE_LIBRARY. Sourced, not run.

# enter_copy FOLDER: goes to a copy of the Rust sources, since Cargo writes lock files beside them. The programs are
# built in FOLDER/target. The user's own Cargo settings and subcommands are left out.
enter_copy() {
    local root
    root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
    BOWLINE_LIB_DIR=$(dirname "$(realpath "$BOWLINE_LIBRARY")")
    export BOWLINE_LIB_DIR LD_LIBRARY_PATH=$BOWLINE_LIB_DIR:$BOWLINE_LIB_DIR/../testing
    export CARGO_HOME=$1/home CARGO_TARGET_DIR=$1/target
    export CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0
    rm -rf "$1/copy"
    mkdir -p "$1/copy" "$CARGO_HOME"
    tar -C "$root" -c --exclude=target --exclude=Cargo.lock LICENSE rust examples/rust_tokio {bench,tests/bindings}/rust \
        bench/{aeron,iceoryx2} tests/bindings/gap.pcap | tar -C "$1/copy" -x
    cd "$1/copy" || return
}
