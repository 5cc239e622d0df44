#!/usr/bin/env bash
# Follows docs/learn/JAVA.md and the SBE example outside the checkout, on an installed Bowline. Maven needs its registry.
source "$(dirname "$0")/../../e2e/helpers/lib.sh"
need_bowline
need_rights mounts
need_command mvn java g++ meson pkg-config unshare setpriv python3

step "meson install"
meson install -C "$build_root" --no-rebuild --quiet --destdir "$work/tree" >"$work/install.err" 2>&1 ||
    fail "meson install failed"
PKG_CONFIG_PATH=$(dirname "$(find "$work/tree" -name bowline.pc)")
PATH=$(dirname "$(find "$work/tree" -path '*/bin/bowline')"):$PATH
export PKG_CONFIG_PATH CHECKOUT=$work/checkout MAVEN_OPTS="-Dmaven.repo.local=$work/repository -XX:TieredStopAtLevel=1"
unset BOWLINE_LIBRARY CLASSPATH LD_LIBRARY_PATH
mkdir "$CHECKOUT" "$work/project"
tar -C "$source_root" --exclude=target -c java include examples/tutorial | tar -C "$CHECKOUT" -x

# follow PAGE: with a private /run, so that no other node is met.
follow() {
    # shellcheck disable=SC2016 # expanded by the inner shell
    unshare --mount sh -c 'mount -t tmpfs -o mode=755 tmpfs /run && mkdir -p /run/bowline-host/default &&
        exec python3 "$@"' sh "$source_root/tests/e2e/helpers/console_page.py" "$1"
}

step "the page"
cd "$work/project"
follow "$source_root/docs/learn/JAVA.md"

step "the jar has its Javadoc, and the version of the library"
version=$("$BOWLINE" version | sed -n 's/^bowline //p')
jar tf "$work/repository/bowline/bowline/$version/bowline-$version-javadoc.jar" >"$work/javadoc"
grep -q 'bowline/Engine.html$' "$work/javadoc" || fail "the Javadoc lacks Engine"

step "SBE"
cd "$CHECKOUT/java/examples/sbe"
LD_LIBRARY_PATH=${PKG_CONFIG_PATH%/*} follow README.md
grep '^order' README.md | diff - target/read # following a page lets numbers differ
