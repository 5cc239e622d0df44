"""Compares what desk_manifests.sh has got from docker-compose and kubectl with containers.toml and the Dockerfile.

For each Compose service it makes the container's working directory root-NAME, and prints its name, ports and command.
"""

import json
import pathlib
import re
import shutil
import tomllib


def objects_in(file):
    """kubectl prints one JSON object after another."""
    text = pathlib.Path(file).read_text()
    return json.loads("[" + re.sub(r"^}\s*^{", "},{", text, flags=re.MULTILINE) + "]")


def is_part_of(part, whole):
    if isinstance(part, dict):
        return all(key in whole and is_part_of(value, whole[key]) for key, value in part.items())
    if isinstance(part, list):
        return len(part) == len(whole) and all(map(is_part_of, part, whole))
    return part == whole


def check_compose(name, node):
    service = compose["services"][name]
    (port,) = (port for port in service["ports"] if port["protocol"] == "udp")
    host = node["advertise"].partition(":")[0]
    assert node["advertise"] == f"{host}:{port['published']}", name
    assert service["extra_hosts"] == [f"{host}=host-gateway"], name
    root = pathlib.Path(f"root-{name}")
    (root / "keys").mkdir(parents=True)
    for file in re.search(r"^COPY (.*) \./$", dockerfile, re.MULTILINE)[1].split():
        shutil.copy(file, root)
    for kind in ("configs", "secrets"):
        for mount in service[kind]:
            target = root / pathlib.Path(mount["target"]).relative_to(folder)
            shutil.copy(compose[kind][mount["source"]]["file"], target)
    assert [file.name for file in root.glob("keys/*.key")] == [f"{name}.key"]
    print(name, port["published"], port["target"], *entry_point, *service["command"])


def check_kubernetes(name, node):
    spec = kubernetes["StatefulSet", name]["spec"]
    assert spec["template"]["spec"]["securityContext"]["fsGroupChangePolicy"] == "OnRootMismatch"
    assert is_part_of(spec, typed["StatefulSet", name]["spec"]), f"{name} has a field that Kubernetes does not know"
    host, _, published = node["advertise"].partition(":")
    service = kubernetes["Service", host]["spec"]
    (port,) = (port for port in service["ports"] if port["port"] == int(published) and port["protocol"] == "UDP")
    assert is_part_of(service["selector"], spec["template"]["metadata"]["labels"]), name
    (container,) = spec["template"]["spec"]["containers"]
    assert {"name": port["targetPort"], "protocol": "UDP", "containerPort": 7727} in container["ports"], name
    assert container["args"] == [name]
    volumes = {volume["name"]: volume for volume in spec["template"]["spec"]["volumes"]}
    files = set()
    for mount in container["volumeMounts"]:
        if "subPath" in mount:
            assert mount["subPath"] in kubernetes["ConfigMap", volumes[mount["name"]]["configMap"]["name"]]["data"]
            files.add(mount["mountPath"])
        for source in volumes.get(mount["name"], {}).get("projected", {}).get("sources", []):
            ((kind, reference),) = source.items()
            data = kubernetes[kind[0].upper() + kind[1:], reference["name"]]["data"]
            files |= {f"{mount['mountPath']}/{file}" for file in data}
    assert files == {f"{folder}/{file}" for file in (entry_point[-1], config["public_keys_file"], node["key"])}, files


config = tomllib.loads(pathlib.Path("containers.toml").read_text())
dockerfile = pathlib.Path("Dockerfile").read_text()
entry_point = json.loads(re.search(r"^ENTRYPOINT (.*)", dockerfile, re.MULTILINE)[1])
folder = re.search(r"^WORKDIR (.*)", dockerfile, re.MULTILINE)[1]
compose = json.loads(pathlib.Path("compose.json").read_text())
kubernetes, typed = ({(item["kind"], item["metadata"]["name"]): item for item in objects_in(file)}
                     for file in ("kubernetes.json", "typed.json"))
assert set(compose["services"]) == {node["name"] for node in config["node"]}
for node in config["node"]:
    check_compose(node["name"], node)
    check_kubernetes(node["name"], node)
