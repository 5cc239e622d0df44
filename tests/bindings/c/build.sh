#!/usr/bin/env bash
# Makes FOLDER/program: see ../run.py.
set -euo pipefail
here=$(dirname "$0")
gcc -std=c11 -Wall -Werror "-I$here/../../../include" "$here/roles.c" "$BOWLINE_LIBRARY" \
    "-Wl,-rpath,${BOWLINE_LIBRARY%/*}" -o "$1/program"
