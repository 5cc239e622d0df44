#!/usr/bin/env bash
# Makes Debian packages from the existing build with the stock tools, installs them and their dependencies in a
# container, and runs two nodes as the systemd service bowline@NAME. The build's compiler need not be Debian's, so these
# packages may work only on this machine.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/machine.sh"
need_bowline
need_command meson dh dpkg-buildpackage dpdk-telemetry.py curl
build=$(dirname "$BOWLINE")/..

step "packages"
tree=$work/tree
meson install -C "$build" --no-rebuild --quiet --destdir "$tree" >"$work/install.err" 2>&1 ||
    fail "meson install failed"
prefix=/$(dirname "$(find "$tree" -type d -name sbin -printf %P)")
if [[ $prefix != /usr ]]; then
    # Mimic an installation to /usr.
    mv "$tree$prefix" "$work/usr"
    rm -r "$tree"
    mkdir "$tree"
    mv "$work/usr" "$tree"
    grep -rlIZ "$prefix" "$tree/usr/lib" | xargs -0 sed -i "s,$prefix,/usr,g"
fi
# As in debian/rules: packages must not depend on the libraries we benchmark against.
rm -f "$tree"/usr/libexec/bowline/peer-*
mkdir "$work/source"
cp -r "$source_root"/{debian,python} "$work/source"
(cd "$work/source" && BOWLINE_TREE=$tree DEB_BUILD_OPTIONS=noautodbgsym \
    dpkg-buildpackage --build=binary --no-sign --no-check-builddeps --no-pre-clean) >"$work/packages.err" 2>&1 ||
    fail "dpkg-buildpackage failed"

version=$("$BOWLINE" version | sed -n 's/^bowline //p')
# contains PACKAGE PATH…
contains() {
    local package=$1 path
    shift
    dpkg-deb --contents "$work/${package}_${version}_$(dpkg --print-architecture).deb" | awk '{ print $6 }' >"$work/$package.list"
    for path in "$@"; do
        grep -qx "\./$path" "$work/$package.list" || fail "the package $package lacks $path"
    done
}
contains bowline usr/bin/bowline usr/libexec/bowline/limit usr/sbin/hugepage-setup '\(usr/\)\?lib/systemd/system/bowline@.service' \
    etc/bowline/ usr/share/man/man1/bowline.1.gz usr/share/man/man5/bowline.toml.5.gz usr/share/man/man8/hugepage-setup.8.gz \
    usr/share/bash-completion/completions/bowline.bash 'usr/lib/.*/wireshark/plugins/bowline.lua'
contains bowline usr/share/doc/bowline/CHANGELOG.md usr/share/doc/bowline/docs/operate/INSTALL.md
contains bowline usr/share/bowline/monitoring/alerts.yml usr/share/bowline/monitoring/dashboard.json
contains libbowline1 'usr/lib/.*/libbowline.so.1' 'usr/lib/.*/bowline/_native.abi3.so'
contains libbowline-dev usr/include/bowline/bowline.hpp usr/include/bowline/bowline.h 'usr/lib/.*/libbowline.a' \
    'usr/lib/.*/pkgconfig/bowline.pc' usr/share/doc/libbowline-dev/examples/hello.cpp

step "installed with what they depend on"
machine_start
in_machine sh -c 'apt-get install --yes --no-install-recommends /mnt/*.deb' >"$work/apt.err" 2>&1 || fail "apt-get refuses them"
[[ $(in_machine bowline version) == "$("$BOWLINE" version)" ]] || fail "the packaged command is another one"
in_machine sh -c 'cp -r /usr/share/doc/libbowline-dev/examples /tmp && make -s -C /tmp/examples hello-c' >&2 ||
    fail "the packaged examples do not build"

in_machine /usr/bin/python3 -c 'import bowline; bowline.Engine(name="a", device="null", address="10.0.0.1/24").stop()' ||
    fail "the Python package does not work"

step "the container recipe's user and folder: shared memory without capabilities, network or a writable root"
recipe() {
    sed -n "s/^$1 //p" "$source_root/packaging/Containerfile" | grep -v apt-get || fail "the Containerfile has no $1"
}
# contained ARGUMENTS…: runs the command with the restrictions that docs/operate/CONTAINERS.md gives to podman.
contained() {
    in_machine unshare --net --ipc --pid --fork --mount-proc --propagation unchanged sh -c \
        'mount -o remount,bind,ro / && mount -o remount,bind,ro /tmp && exec "$@"' sh \
        setpriv "--reuid=$(recipe USER)" "--regid=$(recipe USER)" --clear-groups --bounding-set=-all --no-new-privs \
        env "$(recipe ENV)" bowline "$@" --device host:/run/shared
}
in_machine sh -c "$(recipe RUN)"
start echo contained echo --once --name b
start ping contained ping b --count 100 --name a
finish_ok ping 30
finish_ok echo 30

step "the same user over udp, with host names for peers"
in_machine ip link set lo up
on_udp() {
    in_machine setpriv "--reuid=$(recipe USER)" "--regid=$(recipe USER)" --clear-groups --bounding-set=-all \
        --no-new-privs env "$(recipe ENV)" bowline "$@" --device udp --address 0.0.0.0
}
start echo on_udp echo --once --name b -o port=7728 --peer a=localhost:7727
start ping on_udp ping b --count 100 --name a --peer b=localhost:7728
finish_ok ping 30
finish_ok echo 30

step "the service: nothing in it that systemd does not know, and little that it may do"
findings=$(in_machine systemd-analyze verify --man=yes bowline@a.service 2>&1) || true
[[ -z $findings ]] || fail "systemd-analyze verify: $findings"
in_machine systemd-analyze security --threshold=25 --no-pager bowline@a.service >"$work/security.out" ||
    fail "the service may do too much: $(tail -n 1 "$work/security.out")"

step "two nodes as services, on packet sockets"
in_machine ip link add eth1 type veth peer name eth2
for i in 1 2; do
    in_machine ip link set "eth$i" up
    in_machine tee "/etc/bowline/node$i.toml" >/dev/null <<END
name = "node$i"
device = "af_packet:eth$i"
address = "10.0.0.$i/24"
peer = [{ name = "node$((3 - i))", address = "10.0.0.$((3 - i))" }]
telemetry = "on"
metrics = "127.0.0.1:946$i"
journal = "/var/lib/bowline/node$i"
END
done
in_machine systemctl start bowline@node1 bowline@node2
# met NODE: whether the node's only peer is up.
met() {
    [[ $(in_machine bowline ctl --name "$1" --json peers 2>/dev/null) == *'"up":true'* ]]
}
wait_for 30 "the nodes to meet" met node1
in_machine test -f /var/lib/bowline/node1/lock || fail "the service has no journal"
main=$(in_machine systemctl show --value --property=MainPID bowline@node1)
facts=$(in_machine cat "/proc/$main/status")
grep -Eq '^Uid:\s+[1-9]' <<<"$facts" || fail "the service runs as root"
# 12 and 13 are CAP_NET_ADMIN and CAP_NET_RAW.
grep -Eq '^CapEff:\s+0+3000$' <<<"$facts" || fail "the service has other privileges: $(grep Cap <<<"$facts")"

[[ $(in_machine env RUNTIME_DIRECTORY=/run/bowline dpdk-telemetry.py -f node1 <<<"/bowline/peers") == *node2* ]] ||
    fail "DPDK's telemetry does not reach the service"
[[ $(in_machine curl --silent --show-error http://127.0.0.1:9461/metrics) == *bowline_* ]] || fail "the service has no metrics"

in_machine systemctl stop bowline@node1
[[ $(in_machine systemctl show --value --property=Result bowline@node1) == success ]] || fail "the service does not stop in order"
# told NODE TEXT: whether the node's journal contains TEXT.
told() {
    [[ $(in_machine journalctl --quiet --no-pager --unit="bowline@$1") == *"$2"* ]]
}
wait_for 10 "the other node's word of it" told node2 "peer 'node1' is down: it shut down cleanly"

step "af_xdp, with the manual's drop-in"
in_machine sed -i 's/af_packet:eth1/af_xdp:eth1,xdp_mode=generic/' /etc/bowline/node1.toml
sed -n '/^### With af_xdp/,/^...$/s/^# //p' "$source_root/docs/operate/INSTALL.md" | sed 's/bowline@a/bowline@node1/' | in_machine sh -e
wait_for 30 "the nodes to meet" met node1
[[ $(in_machine ip link show eth1) == *xdpgeneric* ]] || fail "the service has no XDP program"
facts=$(in_machine cat "/proc/$(in_machine systemctl show --value --property=MainPID bowline@node1)/status")
# 14 and 39 are CAP_IPC_LOCK and CAP_BPF.
for fact in 'Uid:\s+[1-9].*' 'CapEff:\s+0+8000007000' 'CapBnd:\s+0+8000007000' 'Seccomp:\s+2'; do
    grep -Eqx "$fact" <<<"$facts" || fail "the drop-in allows too much: the process lacks '$fact'"
done
in_machine systemctl stop bowline@node1

step "two more over shared memory, as the example has them"
in_machine systemctl stop bowline@node2
in_machine sh -c 'cd /usr/share/doc/libbowline-dev/examples/configuration &&
    cp memory-a.toml /etc/bowline/a.toml && cp memory-b.toml /etc/bowline/b.toml'
in_machine systemctl start bowline@a bowline@b
wait_for 30 "the nodes to meet" met a
in_machine systemctl stop bowline@a bowline@b

step "a wrong configuration is said once, and not tried again"
in_machine sh -c 'echo "nmae = 1" >/etc/bowline/wrong.toml'
in_machine systemctl start bowline@wrong || true
wait_for 10 "the end of it" in_machine systemctl is-failed --quiet bowline@wrong
wait_for 10 "the journal to say what is wrong" told wrong "/etc/bowline/wrong.toml:1:1: key 'nmae': unknown key"
[[ $(in_machine systemctl show --value --property=NRestarts bowline@wrong) == 0 ]] || fail "it was tried again"
