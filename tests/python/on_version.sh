#!/usr/bin/env bash
# Runs the package's tests on one version of Python. Usage: on_version.sh 3.10
# An interpreter on PATH is used. If it lacks an optional package, pip installs them in ~/.cache/bowline. Without an
# interpreter, micromamba installs one there.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
need_bowline
version=$1
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/bowline/python-$version

# A version manager puts commands on PATH for versions that it cannot run, so each is tried.
interpreter_behind() { "$1" -c 'import ctypes, numpy, pandas, pyarrow, sys; print(sys.executable)' 2>/dev/null; }

if ! python=$(interpreter_behind "python$version" || interpreter_behind "$prefix/bin/python$version"); then
    rm -rf "$prefix" # what an interrupted installation has left
    if "python$version" -c 'import ctypes, ensurepip' 2>/dev/null; then
        step "installing the optional packages"
        { "python$version" -m venv "$prefix" &&
            "$prefix/bin/pip" install --quiet --only-binary :all: numpy pandas pyarrow; } ||
            fail "pip could not install them into $prefix"
    else
        command -v micromamba >/dev/null || leave_out "needs python$version or micromamba on PATH"
        step "installing Python $version"
        micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "python=$version" \
            numpy pandas pyarrow-core ||
            fail "micromamba could not install Python $version into $prefix"
    fi
    python=$prefix/bin/python$version
fi

export BOWLINE BOWLINE_LIBRARY=${BOWLINE_LIBRARY:-$(dirname "$BOWLINE")/../engine/libbowline.so.1}
export PYTHONPATH=$source_root/python:$source_root/tests/python PYTHONDONTWRITEBYTECODE=1 XDG_RUNTIME_DIR=$work
failed=()
for tests in "$source_root"/tests/python/*_test.py "$source_root"/tests/e2e/python/python_*.py; do
    step "${tests##*/} on $("$python" --version)"
    "$python" "$tests" || failed+=("${tests##*/}")
done
((${#failed[@]} == 0)) || fail "on Python $version: ${failed[*]}"
