#!/usr/bin/env bash
# `./run example [FILE.cpp [ARGUMENTS…]]`: compiles a program against the library that the demo has built, and runs it
# beside a node `b` that sends every message back.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/build.sh
source tools/tasks/demo_build.sh

file=examples/greet.cpp
(($# == 0)) || file=$(cd "${CALLER_DIR:-.}" && realpath -m -- "$1")
if [[ ! -f $file ]]; then
    printf './run example: there is no file %q; name a C++ file, or none for examples/greet.cpp\n' "$file" >&2
    exit 2
fi

build_demo tools/bowline-demo tools/libbowline-demo.so

folder=$PWD/$demo_folder/tools
read -ra compiler <<<"$demo_compiler"
"${compiler[@]}" -std=c++20 -Iinclude "$file" "$folder/libbowline-demo.so" -Xlinker -rpath -Xlinker "$folder" -o "$folder/example"
give_back "$demo_folder"

"$folder/bowline-demo" echo --device host --name b >/dev/null &
echo_pid=$!
trap 'kill "$echo_pid" 2>/dev/null; wait' EXIT
cd "${CALLER_DIR:-.}"
"$folder/example" "${@:2}"
