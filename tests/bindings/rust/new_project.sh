#!/usr/bin/env bash
# Follows docs/learn/RUST.md outside the checkout, on an installed Bowline: once with the crate from a git URL, and once
# from a package. The crate is that of the last commit.
source "$(dirname "$0")/../../e2e/helpers/lib.sh"
need_bowline
may network || leave_out "$lacking_right" # downloads need the machine's network first
need_command cargo git meson pkg-config unshare setpriv python3

step "meson install"
meson install -C "$build_root" --no-rebuild --quiet --destdir "$work/tree" >"$work/install.err" 2>&1 ||
    fail "meson install failed"
PKG_CONFIG_PATH=$(dirname "$(find "$work/tree" -name bowline.pc)")
PATH=$(dirname "$(find "$work/tree" -path '*/bin/bowline')"):$PATH
export PKG_CONFIG_PATH LD_LIBRARY_PATH=${PKG_CONFIG_PATH%/*} CARGO_HOME=$work/home CHECKOUT=$work/checkout
export CARGO_NET_GIT_FETCH_WITH_CLI=true # Cargo's own git would compress the whole history again
unset BOWLINE_LIB_DIR CARGO_TARGET_DIR
git -c safe.directory="$source_root/.git" clone --quiet "$source_root" "$CHECKOUT"

# follow HEADING: with a private /run, so that no other node is met, and without a network.
follow() {
    # shellcheck disable=SC2016 # expanded by the inner shell
    unshare --mount --net sh -c 'mount -t tmpfs -o mode=755 tmpfs /run && mkdir -p /run/bowline-host/default &&
        exec python3 "$@"' sh "$source_root/tests/e2e/helpers/console_page.py" "$source_root/docs/learn/RUST.md" "$1"
}

for way in "Installing from git" "Installing from a package"; do
    step "$way"
    mkdir "$work/${way##* }"
    cd "$work/${way##* }"
    follow "$way"
    follow "Orders"
    follow "Topics"
    follow "Requests"
    follow "Order flow"
    follow "Testing your program"
done
