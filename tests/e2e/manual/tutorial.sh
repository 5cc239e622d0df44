#!/usr/bin/env bash
# Follows docs/learn/TUTORIAL.md: saves its listings, compiles and runs them with its commands, and checks their output.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/page.sh"
need_bowline
need_command g++ pkg-config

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
follow_page "$source_root/docs/learn/TUTORIAL.md"
