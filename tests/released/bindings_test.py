"""The Rust and Java programs of a release compile, and do on today's library what they did.

usage: bindings_test.py RELEASE rust|java api|abi     api: with today's binding; abi: with the release's own

RELEASE is a folder that assemble.py has made. Its programs/ has that release's examples and tests, and its side of
behaviours.txt. The examples are only compiled. BOWLINE names the command, and BOWLINE_LIBRARY the library.
"""

import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests" / "bindings"))
import run  # noqa: E402

WORDING = {"error_texts"}  # the behaviours that a later version may word differently
JUNIT = [f"/usr/share/java/{name}.jar" for name in (
    "junit-jupiter-api junit-jupiter-engine junit-platform-commons junit-platform-console junit-platform-engine "
    "junit-platform-launcher junit-platform-reporting opentest4j opentest4j-reporting-events "
    "opentest4j-reporting-schema apiguardian-api picocli").split()]


def rust(binding, programs, folder):
    """Runs the tests, and returns the command for the behaviours."""
    library = str(pathlib.Path(os.environ["BOWLINE_LIBRARY"]).parent)
    os.environ.update(BOWLINE_LIB_DIR=library, LD_LIBRARY_PATH=f"{library}:{library}/../testing",
                      CARGO_HOME=str(folder / "home"), CARGO_TARGET_DIR=str(folder / "target"), CARGO_INCREMENTAL="0",
                      CARGO_PROFILE_DEV_DEBUG="0")
    (folder / "binding").symlink_to(binding)
    package = shutil.copytree(programs, folder / "programs")
    (folder / "tests").mkdir()
    (folder / "tests/bindings").symlink_to(programs.parent)  # where they look for gap.pcap
    subprocess.run(["cargo", "test", "--quiet", "--offline", "--test", "*",
                    "--", "--skip", "the_crate_has_the_version"], cwd=package, check=True)
    return [folder / "target/debug/behaviours"]


def java(binding, programs, folder):
    """Likewise."""
    jdk = pathlib.Path(os.environ.get("JAVA_HOME") or pathlib.Path(shutil.which("javac")).resolve().parents[1])
    quick = "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"
    junit = "-cp", ":".join([*JUNIT, str(folder)])
    level = "25" if binding.parent == ROOT else "17"  # as each binding is built
    subprocess.run([jdk / "bin/javac", *(f"-J{it}" for it in quick), "--release", level, *junit,
                    "-d", folder, *binding.glob("src/main/java/bowline/*.java"), *programs.glob("*.java")], check=True)
    subprocess.run(["bash", binding / "build-jni.sh", jdk, folder], check=True)
    command = [jdk / "bin/java", *quick, "--enable-native-access=ALL-UNNAMED", "-cp", folder]
    shutil.copy(programs.parent / "gap.pcap", folder)
    subprocess.run([*command, "Tests"], cwd=folder, check=True)
    if classes := [f"--select-class={it.stem}" for it in programs.glob("*Test.java")]:
        subprocess.run([*command, *junit, "org.junit.platform.console.ConsoleLauncher", "--disable-banner",
                        "--fail-if-no-tests", *classes], cwd=folder, check=True)
    return [*command, "Behaviours"]


def main(folder, language, kind):
    release = pathlib.Path(folder).resolve()
    binding = {"api": ROOT, "abi": release}[kind] / language
    with tempfile.TemporaryDirectory() as name:
        program = pathlib.Path(name, "program")
        command = {"rust": rust, "java": java}[language](binding, release / "programs" / language, program.parent)
        program.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
        program.chmod(0o755)
        for behaviour, lines in run.read_behaviours(release / "programs").items():
            if behaviour not in WORDING:
                print(behaviour, flush=True)
                run.check_behaviour(str(program), behaviour, "inline", lines)


if __name__ == "__main__":
    main(*sys.argv[1:])
