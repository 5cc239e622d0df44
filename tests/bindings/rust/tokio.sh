#!/usr/bin/env bash
# Builds and runs the Tokio example. Tokio is Debian's if that is installed, and otherwise comes from Cargo's registry.
source "$(dirname "$0")/../../e2e/helpers/lib.sh"
source "$(dirname "$0")/cargo.sh"
need_command cargo clippy-driver
enter_copy "$work"

step "more questions at once than one poll delivers"
if [[ -n $(compgen -G '/usr/share/cargo/registry/tokio-1*') ]]; then
    printf '[source.crates-io]\nreplace-with = "debian"\n[source.debian]\ndirectory = "/usr/share/cargo/registry"\n' \
        >"$CARGO_HOME/config.toml"
fi
# This runs clippy on the example while it builds it, so Tokio is compiled only once.
CLIPPY_ARGS=-Dwarnings RUSTC_WORKSPACE_WRAPPER=clippy-driver cargo build --quiet --manifest-path examples/rust_tokio/Cargo.toml
export DEVICE=host:$work/host
start quotes "$work/target/debug/bowline-tokio-example" quotes
mapfile -t symbols < <(seq 20000)
start desk "$work/target/debug/bowline-tokio-example" desk "${symbols[@]}"
finish_ok desk 60
finish_ok quotes 60
sort -n "$work/desk.out" | cmp - <(printf '%s 101.25\n' "${symbols[@]}") || fail "not every task has got its answer"
