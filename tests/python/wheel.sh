#!/usr/bin/env bash
# Puts the small library, which is the argument, into a wheel, and uses that in a clean virtual environment.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
python=/usr/bin/python3 # the one that Debian's pip belongs to
library=$(realpath "$1")
unset BOWLINE_LIBRARY PYTHONPATH LD_LIBRARY_PATH
export PYTHONDONTWRITEBYTECODE=1 XDG_RUNTIME_DIR=$work

step "the wheel"
mkdir "$work/source"
cp -r "$source_root"/{python,include} "$work/source"
{
    BOWLINE_WHEEL_LIBRARY=$library "$python" -m pip --isolated wheel --no-index --no-build-isolation \
        --wheel-dir "$work" "$work/source/python" &&
        "$python" -m venv --without-pip "$work/venv" &&
        "$python" -m pip --isolated --python "$work/venv/bin/python" install --no-index --no-compile \
            "$work"/bowline-*-cp310-abi3-manylinux_2_*_"$(uname -m)".whl
} >"$work/pip.err" 2>&1 || fail "pip failed"
python=$work/venv/bin/python
cd "$work"
carried=$(echo "$work"/venv/lib/*/site-packages/bowline/lib)

step "it needs only the system's C and C++ libraries"
ldd "$carried/libbowline.so.1" "$carried/../_native.abi3.so" | grep -v ':$' >"$work/needed"
grep -q "libcrypto-.* => $carried/" "$work/needed" || fail "it has no libcrypto of its own: $(cat "$work/needed")"
if grep -vE "=> $carried/|linux-vdso|ld-linux|lib(c|m|dl|gcc_s|stdc\+\+|z)\.so" "$work/needed"; then
    fail "it needs the libraries above"
fi

step "an installed library goes first, unless it is too old"
in_use() { "$python" -c 'import ssl, bowline; print(bowline.library_path())'; }
mkdir "$work/new" "$work/old"
ln -s "$library" "$work/new/libbowline.so.1"
cc -shared -x c /dev/null -o "$work/old/libbowline.so.1"
[[ $(LD_LIBRARY_PATH=$work/new in_use) == libbowline.so.1 ]] || fail "the installed library is passed over"
export LD_LIBRARY_PATH=$work/old # from here on it also hides a library that this machine has
[[ $(in_use) == "$carried/libbowline.so.1" ]] || fail "the wheel's library is passed over"

step "two programs talk, and one that wants a card learns what to do"
"$python" "$source_root/tests/python/programs_test.py" Manual Examples.test_hello
"$python" "$source_root/tests/python/topics_test.py" Sending.test_a_few_messages_and_their_events Reading.test_over_udp
"$python" -c 'import bowline; bowline.Engine(name="a", device="null", address="10.0.0.1/24")' 2>"$work/card" &&
    fail "it has DPDK"
grep -q 'install libbowline1' "$work/card" || fail "no advice: $(cat "$work/card")"
