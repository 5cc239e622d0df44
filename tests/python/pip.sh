#!/usr/bin/env bash
# Installs the package with plain pip into new virtual environments, from a git URL and from a wheel file. Nodes in the
# two environments then find each other through etcd. pip compiles the module and the library, and needs its index.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
need_command git etcd
unset BOWLINE_LIBRARY BOWLINE_WHEEL_LIBRARY PYTHONPATH LD_LIBRARY_PATH
export XDG_RUNTIME_DIR=$work PIP_CACHE_DIR=$work/cache

step "a repository with the files of this tree"
mkdir "$work/repository"
git -C "$source_root" ls-files -z | (cd "$source_root" && xargs -0 cp --parents -Pt "$work/repository")
cd "$work/repository"
git init -q
git add -f .
git -c user.name=test -c user.email=test@bowline.invalid commit -qm tree
url="git+file://$work/repository@$(git rev-parse HEAD)#subdirectory=python"
cd "$work"

# pip brings patchelf. But on a machine that has a library and lacks a tool, the wheel would carry no library.
if [[ $(/sbin/ldconfig -p) != *libbowline.so* ]]; then
    mkdir bin
    ln -s /usr/bin/* bin
    rm -f bin/patchelf
    PATH=$work/bin
fi

step "from the git URL"
/usr/bin/python3 -m venv from-git
from-git/bin/pip install "$url" >pip.err 2>&1 || fail "pip failed"

step "from a file"
find "$PIP_CACHE_DIR/wheels" -name 'bowline-*.whl' -exec cp {} . \; # `pip wheel` would compile the same again
/usr/bin/python3 -m venv from-file
from-file/bin/pip install bowline-*-cp310-abi3-manylinux_2_*.whl >pip.err 2>&1 || fail "pip failed"
step "the wheel has $(stat -c %s bowline-*.whl) bytes"

step "it needs only the system's C and C++ libraries"
carried=$(echo "$work"/from-file/lib/*/site-packages/bowline/lib)
ldd "$carried/libbowline.so.1" >needed
grep -q "libcurl-.* => $carried/" needed || fail "it has no libcurl of its own: $(cat needed)"
lacks needed -vE "=> $carried/|linux-vdso|ld-linux|lib(c|m|dl|rt|pthread|resolv|gcc_s|stdc\+\+|z)\.so" ||
    fail "it needs the libraries above"

step "two nodes find each other through etcd, with TLS"
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=etcd -addext subjectAltName=IP:127.0.0.1 -keyout etcd.key \
    -out etcd.crt 2>openssl.err
etcd=https://127.0.0.1:$(free_port) raft=http://127.0.0.1:$(free_port)
start etcd etcd --data-dir etcd --listen-client-urls "$etcd" --advertise-client-urls "$etcd" --listen-peer-urls "$raft" \
    --initial-advertise-peer-urls "$raft" --initial-cluster "default=$raft" --cert-file etcd.crt --key-file etcd.key
cat >node.py <<'EOF'
import ssl  # loads the system's OpenSSL beside the wheel's
import sys

import bowline

name, other, port, etcd = sys.argv[1:]
assert bowline.library_path().startswith(sys.prefix) and ssl.create_default_context()
with bowline.Engine(name=name, device="udp", address="127.0.0.1", port=port, views="etcd", etcd=etcd, cluster="wheel",
                    etcd_ca_file="etcd.crt", control_socket="none") as engine:
    for item in engine:
        if isinstance(item, bowline.Message):
            print(item.peer.name, item.data.decode(), *(it.source for it in engine.members() if it.name == other))
            break
        if item.kind is bowline.EventKind.PEER_UP and item.peer.name == other:
            item.peer.send(b"hello", timeout=None)
EOF
mkdir old # a library that is too old hides one that this machine may have
cc -shared -x c /dev/null -o old/libbowline.so.1
export LD_LIBRARY_PATH=$work/old
start a from-git/bin/python node.py a b "$(free_port)" "$etcd"
start b from-file/bin/python node.py b a "$(free_port)" "$etcd"
finish_ok a 60
finish_ok b 60
[[ $(cat a.out b.out) == $'b hello etcd\na hello etcd' ]] || fail "the nodes printed: $(cat a.out b.out)"
