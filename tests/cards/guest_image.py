"""Makes the guest's initramfs from this machine's programs and libraries."""

import os
import pathlib
import re
import shutil
import subprocess

from debian_parts import busybox, output

HERE = pathlib.Path(__file__).resolve().parent
# Loading all of DPDK's drivers would add seconds to each start.
DRIVERS = ("bus_pci bus_vdev mempool_ring net_af_packet net_bond net_e1000 net_memif net_null net_ring "
           "net_virtio net_vmxnet3").split()


def add_library(root, path):
    """Links stay links: DPDK aborts if it loads two copies of a driver."""
    real = path.resolve()
    copy, link = root / real.relative_to("/"), root / path.relative_to("/")
    if not copy.exists():
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(real, copy)
    if not os.path.lexists(link):
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(real)


def make_initramfs(work, bowline, case, cards, modules):
    """`cards` is the text of the guest's /cards. Returns the archive."""
    root = work / "root"
    (root / "bin").mkdir(parents=True)
    names = ["bash", *(["ip", "ss", "ethtool"] if modules.name == "kernel" else [])]
    tools = [shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin") for name in names]
    libraries = pathlib.Path(output("pkg-config", "--variable=libdir", "libdpdk").strip())
    drivers = [file for name in DRIVERS for file in libraries.glob(f"dpdk/pmds-*/librte_{name}.so*")]
    # Side by side, as in a build tree. Only a case that runs a helper program pays for its size.
    programs = [bowline, *([bowline.with_name("bowline-bench")] if "bowline bench" in case.read_text() else [])]
    needed = re.findall(r"(/\S+) \(0x", output("ldd", *programs, *tools, *drivers))
    for library in [*drivers, *map(pathlib.Path, needed)]:
        add_library(root, library)
    (root / "etc").mkdir(exist_ok=True)
    shutil.copy("/etc/ld.so.cache", root / "etc")  # a compiler's own libraries may be outside the loader's folders
    for program, name in zip(programs, ("bowline", "bowline-bench")):
        output("strip", "--strip-debug", "-o", root / "bin" / name, program)
    for tool in (*tools, busybox()):
        shutil.copy(tool, root / "bin")
    for source, target in ((HERE / "init.sh", "init"), (HERE / "lib.sh", "."), (HERE / "lib_kernel.sh", "."),
                           (case, "case.sh"), (HERE.parents[1] / "docs/operate/NIC_TRIAL.md", ".")):
        shutil.copy(source, root / target)
    for applet in set(output(busybox(), "--list").split()) - {"busybox", *names}:
        (root / "bin" / applet).symlink_to("busybox")
    shutil.copytree(modules, root / "modules")
    (root / "cards").write_text(cards)
    return pack(root)


def pack(root: pathlib.Path) -> pathlib.Path:
    archive = root.with_name("initramfs")
    with archive.open("wb") as file:
        subprocess.run([busybox(), "cpio", "-o", "-H", "newc", "-R", "0:0"], cwd=root, check=True, stdout=file,
                       input=output("find", ".", cwd=root).encode())
    return archive
