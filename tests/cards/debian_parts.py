"""Unpacks the guests' kernels and a newer QEMU from Debian's packages into a cache. Nothing is installed."""

import functools
import lzma
import os
import pathlib
import re
import subprocess
import tempfile

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "bowline" / "guest-3"
MIRROR = os.environ.get("DEBIAN_MIRROR", "http://deb.debian.org/debian")
# A change needs a new number for the cache.
MODULES = {"dpdk": "uio_pci_generic vfio_iommu_type1 vfio-pci",
           "kernel": "igb virtio_pci virtio_net 8021q bonding xsk_diag",
           "veths": "virtio_pci 9pnet_virtio 9p overlay veth bridge 8021q tun"}


def output(*command, **options):
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE, **options).stdout


def cached(name, fill):
    """Returns the folder, which fill(work, kept) has filled once."""
    folder = CACHE / name
    if not folder.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as work:
            kept = pathlib.Path(work, "kept")
            kept.mkdir()
            fill(kept.parent, kept)
            if not folder.exists():
                kept.rename(folder)
    return folder


def apt_for(work, suite):
    """Fetches the package lists of a suite, or else of this machine's sources. Returns apt's options for them."""
    (work / "lists/partial").mkdir(parents=True)
    options = [f"-oDir::State::Lists={work}/lists", f"-oDir::Cache={work}", "-oDir::State::status=/dev/null"]
    if suite:
        keys = "/usr/share/keyrings/debian-archive-keyring.gpg"
        (work / "sources.list").write_text(f"deb [signed-by={keys} target=Packages] {MIRROR} {suite} main\n")
        options += [f"-oDir::Etc::SourceList={work}/sources.list", "-oDir::Etc::SourceParts=-"]
    output("apt-get", *options, "update")
    return options


def unpack(work, apt, packages, folder):
    output("apt-get", *apt, "download", *packages, cwd=work)
    for package in work.glob("*.deb"):
        output("dpkg-deb", "--extract", package, folder)


def keep_module(name, files, folder):
    """Numbers it after those that it needs. One that is not among the files is built in, or has been kept already."""
    if file := files.pop(name.replace("-", "_"), None):
        code = lzma.decompress(file.read_bytes()) if file.suffix == ".xz" else file.read_bytes()
        for needed in re.search(rb"\0depends=([^\0]*)", code)[1].decode().split(","):
            keep_module(needed, files, folder)
        (folder / f"{len(list(folder.iterdir())):02}-{name}.ko").write_bytes(code)


def fill_kernel(suite, work, kept):
    apt = apt_for(work, suite)
    image = re.search(r"linux-image-\d\S+", output("apt-cache", *apt, "depends", "linux-image-amd64"))[0]
    parts = re.findall(r"Depends: (linux-(?:binary|modules)-\d\S+)", output("apt-cache", *apt, "depends", image))
    unpack(work, apt, [image, *parts], work / "all")
    next(file for file in work.glob("all/**/vmlinuz*") if not file.is_symlink()).rename(kept / "vmlinuz")
    for use, names in MODULES.items():
        files = {file.name.split(".")[0].replace("-", "_"): file for file in work.glob("all/**/*.ko*")}
        (kept / use).mkdir()
        for name in names.split():
            keep_module(name, files, kept / use)


def kernel(suite=None):
    """A folder with vmlinuz, and a folder for each key of MODULES."""
    return cached(f"linux-{suite or 'own'}", functools.partial(fill_kernel, suite))


def busybox():
    root = cached("busybox", lambda work, kept: unpack(work, apt_for(work, None), ["busybox-static"], kept))
    return next(root.glob("**/bin/busybox"))


def backported_qemu():
    """The command, for Debian 12. It uses the libraries that came with the installed QEMU."""
    packages = ["qemu-system-x86", "qemu-system-common", "qemu-system-data", "seabios"]
    usr = cached("qemu", lambda work, kept: unpack(work, apt_for(work, "bookworm-backports"), packages, kept)) / "usr"
    return ["env", f"QEMU_MODULE_DIR={usr}/lib/x86_64-linux-gnu/qemu", usr / "bin/qemu-system-x86_64",
            "-L", usr / "share/qemu", "-L", usr / "share/seabios"]


def backported_qemu_user():
    """The folder of its programs for binfmt_misc, for Debian 12. They need no libraries."""
    name = "qemu-user"
    root = cached(name, lambda work, kept: unpack(work, apt_for(work, "bookworm-backports"), [name], kept))
    return root / "usr/libexec/qemu-binfmt"
