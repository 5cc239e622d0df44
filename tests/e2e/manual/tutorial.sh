#!/usr/bin/env bash
# Follows docs/learn/TUTORIAL.md: saves its listings, compiles and runs them with its commands, and checks their output.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_root "network namespaces"
need_command ip unshare setpriv python3 g++ pkg-config
unshare --mount --net true || leave_out "needs network namespaces, which this kernel or container refuses"

# The build folder stands in for an installation, which install.sh tests.
tools=$(dirname "$(realpath "$BOWLINE")")
library=$(dirname "$tools")/engine
cat >"$work/bowline.pc" <<END
Name: bowline
Description: the build folder
Version: 0
Cflags: -I$source_root/include
Libs: $library/libbowline.so.1 -Wl,-rpath,$library
END
export PATH=$tools:$PATH PKG_CONFIG_PATH=$work PYTHONPATH=$source_root/python PYTHONDONTWRITEBYTECODE=1
export BOWLINE_LIBRARY=$library/libbowline.so.1
cd "$work"
# A private /run, with the default group in it, so that no other node is met.
# shellcheck disable=SC2016 # expanded by the inner shell
unshare --mount --net sh -c 'mount -t tmpfs -o mode=755 tmpfs /run && mkdir -p /run/bowline-host/default &&
    exec python3 "$@"' sh "$source_root/tests/e2e/helpers/console_page.py" "$source_root/docs/learn/TUTORIAL.md"
