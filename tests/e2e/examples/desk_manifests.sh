#!/usr/bin/env bash
# Checks the Compose file and the Kubernetes manifest of examples/desk with their own tools, which reach no daemon and no
# cluster here. It then runs the Compose file's containers in namespaces. micromamba installs the tools into
# ~/.cache/bowline.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/docker_network.sh"
need_bowline
may network || leave_out "$lacking_right" # downloads need the machine's network first
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/bowline/container-tools
if [[ ! -x $prefix/bin/docker-compose || ! -x $prefix/bin/kubectl ]]; then
    command -v micromamba >/dev/null || leave_out "needs micromamba on PATH"
    step "installing docker-compose and kubectl"
    micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge docker-compose \
        kubernetes-client || fail "micromamba could not install them into $prefix"
fi
offline() {
    unshare --net env -i HOME="$work" DOCKER_HOST="unix://$work/no-daemon" DESK_USER=0 "$prefix/bin/$1" "${@:2}"
}

mkdir "$work/desk"
cd "$work/desk"
cp "$source_root"/examples/desk/{*.toml,*.yaml,*.py,Dockerfile} .
BOWLINE=$BOWLINE "$source_root/examples/desk/make_keys.sh" containers.toml
mkdir journals

step "the tools read the files"
offline docker-compose config --format json >compose.json
offline kubectl kustomize . >all.yaml
offline kubectl label --local --filename all.yaml --output json checked=yes >kubernetes.json
# This command decodes the workloads into Kubernetes' own types, which refuses a wrong type and drops an unknown field.
# It complains about the objects that are no workloads.
offline kubectl set env --local --filename all.yaml --output json CHECKED=yes >typed.json 2>typed.err || true

step "they agree with containers.toml"
python3 -B "$source_root/tests/e2e/examples/desk_manifests.py" >services

step "the containers of the Compose file trade"
make_network proxy
echo '192.0.2.1 desk-host' >hosts
export BOWLINE_LIBRARY=$build_root/engine/libbowline.so.1 PYTHONPATH=$source_root/python PYTHONDONTWRITEBYTECODE=1
while read -r name published inner command; do
    add_container "$name" "$published" "$inner"
    # `ip netns exec` has a mount namespace of its own.
    start "$name" inside "$name" sh -c \
        "mount -t tmpfs -o mode=755 tmpfs /run && mount --bind '$PWD/hosts' /etc/hosts && cd '$PWD/root-$name' && exec $command"
done <services
wait_for 60 "a fill" says strategy-1 '^filled: strategy-1 buy'
