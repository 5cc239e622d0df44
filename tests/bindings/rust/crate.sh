#!/usr/bin/env bash
# The crate's own tests, and the linters.
source "$(dirname "$0")/../../e2e/helpers/lib.sh"
source "$(dirname "$0")/cargo.sh"
need_command cargo rustc rustfmt cargo-clippy gcc
enter_copy "$work"
rustc --version

step "the declarations agree with the C headers"
python3 tests/bindings/rust/declarations.py <rust/src/sys.rs >"$work/declarations.c"
gcc -std=c11 -Wall -Werror -fsyntax-only "-I$source_root/include" "$work/declarations.c"

step "the page shows the first example as it is"
awk -v start='```rust src/bin/orders.rs' '$0 == start { inside = 1; next } /^```$/ { inside = 0 } inside' \
    "$source_root/docs/learn/RUST.md" | diff - rust/examples/orders.rs || fail "RUST.md has another orders.rs"

step "rustfmt and clippy"
find . -name '*.rs' -exec rustfmt --check --edition 2024 --config-path rust/rustfmt.toml {} +
for package in rust bench/rust tests/bindings/rust; do
    cargo clippy --quiet --offline --manifest-path $package/Cargo.toml --all-targets --all-features -- -D warnings
done

step "the crate's tests and documentation"
cargo test --quiet --offline --manifest-path rust/Cargo.toml --all-features --lib --test '*'
# Without this variable, a stable compiler accepts any error from the programs in rejected.rs.
RUSTC_BOOTSTRAP=1 cargo test --quiet --offline --manifest-path rust/Cargo.toml --all-features --doc
RUSTDOCFLAGS='-D warnings' cargo doc --quiet --offline --manifest-path rust/Cargo.toml --all-features

step "the build finds the library by pkg-config, and says what to do if that fails"
check_with_version() {
    printf 'libdir=%s\nName: Bowline\nDescription: a test\nVersion: %s\n' "$BOWLINE_LIB_DIR" "$1" >"$work/bowline.pc"
    BOWLINE_LIB_DIR='' PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$work cargo build --quiet --offline --manifest-path rust/Cargo.toml \
        --example orders 2>"$work/cargo.err"
}
! check_with_version 0.4.0 || fail "a library that is too old is accepted"
grep -q PKG_CONFIG_PATH "$work/cargo.err" || fail "there is no advice"
check_with_version "$(sed -n 's/^version = "\(.*\)"/\1/p' rust/Cargo.toml)" || fail "the library is not found"
