#!/usr/bin/env bash
# Builds the wheel and installs it, both without a package index, then checks its types and uses it. Needs no root.
# Away from the tree pip compiles nothing, so the package uses the extension module that was built with the library.
# With arguments, it only uses the package, with python_ARGUMENT.py for each.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
python=/usr/bin/python3 # the one that Debian's pip and mypy belong to

step "the wheel"
cp -r "$source_root/python" "$work/source"
{
    "$python" -m pip --isolated wheel --no-index --no-build-isolation --wheel-dir "$work" "$work/source" &&
        "$python" -m pip --isolated install --no-index --target "$work/site" \
            "$work/bowline-$("$BOWLINE" version | sed -n 's/^bowline //p')-py3-none-any.whl"
} >"$work/pip.err" 2>&1 || fail "pip failed"
export BOWLINE PYTHONPATH=$work/site XDG_RUNTIME_DIR=$work

cd "$work"
if (($# == 0)); then # `./run lint` checks the package's own types too
    step "its types"
    printf 'import bowline\nbowline.Engine().peer("b").send("text")\n' >wrong.py
    "$python" -m mypy --strict "$source_root/python/bowline" >&2
    [[ $("$python" -m mypy --strict wrong.py) == *'incompatible type "str"'* ]] ||
        fail "mypy does not see the package's types"
fi
step "in use"
BOWLINE_LIBRARY=$(dirname "$BOWLINE")/../engine/libbowline.so.1
# glibc then overwrites what is freed, so that a use after it shows.
export BOWLINE_LIBRARY GLIBC_TUNABLES=glibc.malloc.tcache_count=0:glibc.malloc.perturb=165 PYTHONDONTWRITEBYTECODE=1
(($# > 0)) || set -- package lifetime signals
for part in "$@"; do
    PYTHONPATH+=:$source_root/tests/python "$python" "$source_root/tests/e2e/python/python_$part.py"
done
