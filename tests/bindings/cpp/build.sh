#!/usr/bin/env bash
# Makes FOLDER/program: see ../run.py.
set -euo pipefail
here=$(dirname "$0")
g++ -std=c++20 -Wall -Werror "-I$here/../../../include" "$here/roles.cpp" "$BOWLINE_LIBRARY" \
    "-Wl,-rpath,${BOWLINE_LIBRARY%/*}" -o "$1/program"
