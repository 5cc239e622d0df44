"""tools/tasks/deps.sh on made-up machines: a folder for their root, and scripts for apt, dpkg and systemctl."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

DEPS = pathlib.Path(__file__).resolve().parents[2] / "tools/tasks/deps.sh"
GROUPS = "build demo test all check fuzz lint docs bench"
DEBIAN_12 = 'ID=debian\nVERSION_ID="12"\n'
DEBIAN_13 = 'ID=debian\nVERSION_ID="13"\n'
UBUNTU = 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\n'
RHEL = 'ID="rhel"\nID_LIKE="fedora"\nVERSION_ID="9.4"\n'
FEDORA = 'ID=fedora\nVERSION_ID=42\n'
REAL = "awk bash dirname env ln mktemp rm sed sort tail".split()

# A package's state is the text of $ROOT/dpkg/NAME. Every installation also brings libextra.
FAKES = {
    "sudo": 'exec "$@"',
    "dpkg-query": 'read -r state 2>/dev/null <"$ROOT/dpkg/${!#}" && echo "$state"',
    "apt-cache": """
        [[ -z ${STALE:-} || -e $TMPDIR/../updated ]] || exit 0
        [[ -n $2 ]] || { echo " 500 file:/ubuntu noble/main amd64 Packages"; exit; }
        [[ " ${OFFERED:-} " =~ " $2="([^ ]+) ]]
        [[ $2 == "${UNKNOWN:-}" ]] || printf '%s:\\n  Candidate: %s\\n' "$2" "${BASH_REMATCH[1]:-23.11-1}"
    """,
    "systemctl": """
        [[ $* == "--quiet --root=$ROOT disable $4" && -z ${DISABLE_FAILS:-} ]] || exit 1
        rm "$ROOT/etc/${4%.service}-enabled"
    """,
    "dpkg": """
        [[ -z ${DPKG_FAILS:-} ]] || exit 1
        for package in "${@:3}"; do
            case $2 in
                --remove) echo config-files >"$ROOT/dpkg/$package" ;;
                --purge) rm -f "$ROOT/dpkg/$package" "$ROOT/etc/${package%-server}-enabled" ;;
            esac
        done
    """,
    "apt-get": """
        echo "$*" >>"$LOG"
        [[ $1 != update ]] || { : >"$TMPDIR/../updated"; exit; }
        packages=(libextra)
        for word in "${@:2}"; do
            case $word in
                DPkg::Path=*) path=${word#*=}; path=${path%%:*}:$PATH ;;
                -* | *=*) ;;
                *) packages+=("$word") ;;
            esac
        done
        [[ -z ${STALE:-} || -e $TMPDIR/../updated ]] && [[ -z ${OFFLINE:-} ]] || exit 100
        [[ $* != *--download-only* ]] || exit 0
        [[ $* != *--simulate* ]] || { printf 'Inst %s (1.0 Debian [amd64])\\n' "${packages[@]}"; exit; }
        for package in "${packages[@]}"; do
            echo installed >"$ROOT/dpkg/$package"
            [[ $package != dpdk ]] || : >"$ROOT/etc/dpdk-enabled"
            [[ $package != prometheus ]] || : >"$ROOT/etc/prometheus-enabled"
            if [[ $package == etcd-server ]]; then
                : >"$ROOT/etc/etcd-enabled"
                PATH=${path:-$PATH} invoke-rc.d etcd start
                PATH=${path:-$PATH} deb-systemd-invoke start etcd.service
            fi
            if [[ $package == "${BREAKS_AT:-}" ]]; then
                echo half-configured >"$ROOT/dpkg/$package"
                echo installed >"$ROOT/dpkg/somebody-elses"
                [[ -z ${SIGNAL:-} ]] || kill -s "$SIGNAL" 0
                exit 100
            fi
        done
    """,
    "invoke-rc.d": ': >"$ROOT/etc/etcd-started"',
    "deb-systemd-invoke": ': >"$ROOT/etc/etcd-started"',
}


def default_signals():
    """A shell cannot trap a signal that was ignored when it started, as in a background job."""
    for number in (signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)


class Machine(unittest.TestCase):
    def setUp(self):
        self.new_machine(DEBIAN_12)

    def new_machine(self, os_release):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.root = self.folder / "root"
        for name in ("root/etc/systemd/system", "root/dpkg", "root/usr/lib", "bin", "tmp"):
            (self.folder / name).mkdir(parents=True)
        (self.root / "etc/os-release").write_text(os_release)
        for name in REAL:
            (self.folder / "bin" / name).symlink_to(shutil.which(name))
        for name, text in FAKES.items():
            self.command(name, text)

    def command(self, name, text):
        path = self.folder / "bin" / name
        path.write_text(f"#!{shutil.which('bash')}\n{text}\n")
        path.chmod(0o755)

    def add_tools(self, compiler="13.2.0", libraries=""):
        """Those of a build, with every library that no case in `libraries` takes away."""
        self.command("g++", f"echo {compiler}")
        self.command("pkg-config", f"case $2 in {libraries} *) echo 24.11 ;; esac")
        for name in ("meson", "ninja", "python3", "clang++", "clang++-14"):
            self.command(name, "echo 18.1")

    def shell(self, script, **variables):
        env = {"PATH": f"{self.folder}/bin", "TMPDIR": self.folder / "tmp", "LOG": self.folder / "log",
               "ROOT": self.root, "BOWLINE_DEPS_ROOT": self.root, **variables}
        with subprocess.Popen(["bash", "-c", f'set -euo pipefail; source "{DEPS}"; {script}'], env=env, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              start_new_session=True, preexec_fn=default_signals) as process:
            out, err = process.communicate()
        return subprocess.CompletedProcess(script, process.returncode, out, err)

    def words(self, script):
        done = self.shell(script)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.split()

    def files(self):
        """All that is on the machine, temporary files too."""
        paths = [*self.root.rglob("*"), *(self.folder / "tmp").iterdir()]
        return {os.path.relpath(path, self.root): path.is_file() and path.read_text() for path in paths
                if path.name != "somebody-elses"}

    def apt_calls(self):
        log = self.folder / "log"
        return log.read_text().splitlines() if log.exists() else []


class Names(Machine):
    def test_each_release_has_its_clang(self):
        for release, version, other in ((DEBIAN_12, "14", "19"), (DEBIAN_13, "19", "14")):
            self.new_machine(release)
            self.command(f"clang++-{other}", "")
            self.assertEqual(self.words("clang_version"), [version])
            names = self.words(f"deps_of {GROUPS}")
            self.assertLessEqual({f"clang-{version}", f"libclang-rt-{version}-dev"}, set(names))
            self.assertEqual([name for name in names if other in name or "-N" in name], [])
            self.assertEqual(len(names), len(set(names)))

    def test_elsewhere_clang_is_what_is_installed(self):
        self.new_machine(UBUNTU)
        self.command("clang++-14", "")  # for lint
        self.assertEqual(self.words("clang_version"), [])
        self.assertLessEqual({"clang", "libclang-rt-dev"}, set(self.words("deps_of test")))
        self.command("clang++-19", "")
        self.assertEqual(self.words("clang_version"), ["19"])

    def test_os_release_may_be_in_usr_lib(self):
        self.new_machine(DEBIAN_13)
        (self.root / "etc/os-release").rename(self.root / "usr/lib/os-release")
        self.assertEqual(self.words("clang_version"), ["19"])

    def test_quick_tests_do_without_the_slow_ones_packages(self):
        self.assertEqual(set(self.words("deps_of build demo test")) & set(self.words("deps_of all")), set())

    def test_unknown_group_is_an_error(self):
        done = self.shell("ensure_deps build tset")
        self.assertEqual((done.returncode, self.apt_calls()), (2, []))
        self.assertIn('no group of packages "tset"', done.stderr)


class Installing(Machine):
    def test_installs_only_what_is_missing(self):
        (self.root / "dpkg/nftables").write_text("installed\n")
        (self.root / "dpkg/ethtool").write_text("config-files\n")
        self.assertEqual(self.words("ensure_deps demo; echo $deps_complete"), ["yes"])
        calls = self.apt_calls()
        self.assertRegex(calls[-1], "--no-remove .*:/bin iproute2 ethtool$")
        self.assertNotIn("update", calls)
        self.words("ensure_deps demo")
        self.assertEqual(self.apt_calls(), calls)

    def test_stale_lists_are_updated(self):
        self.assertEqual(self.shell("ensure_deps demo", STALE="1").returncode, 0)
        self.assertEqual(self.files()["dpkg/ethtool"], "installed\n")

    def test_adds_packages_and_neither_starts_nor_enables_a_service(self):
        before = self.files()
        self.words("ensure_deps test")
        added = {f"dpkg/{name}": "installed\n" for name in [*self.words("deps_of test"), "libextra"]}
        self.assertEqual(self.files(), before | added)

    def test_debian_13_gets_dpdks_tools_without_their_service(self):
        self.new_machine(DEBIAN_13)
        self.words("ensure_deps test")
        self.assertLessEqual({"dpkg/dpdk", "dpkg/dpdk-dev"}, set(self.files()))
        self.assertNotIn("etc/dpdk-enabled", self.files())

    def test_administrators_etcd_stays_enabled(self):
        (self.root / "etc/systemd/system/etcd.service").write_text("[Service]\n")
        self.words("ensure_deps test")
        self.assertIn("etc/etcd-enabled", self.files())

    def test_failure_leaves_nothing_changed(self):
        (self.root / "dpkg/curl").write_text("installed\n")
        (self.root / "dpkg/tshark").write_text("config-files\n")
        before = self.files()
        failures = [{"OFFLINE": "1"}, {"DISABLE_FAILS": "1"}, {"BREAKS_AT": "openssl"}]
        failures += [{"BREAKS_AT": "openssl", "SIGNAL": name} for name in ("INT", "TERM", "HUP")]
        for failure in failures:
            with self.subTest(**failure):
                done = self.shell("ensure_deps test; echo went on", **failure)
                self.assertNotEqual(done.returncode, 0)
                self.assertEqual(done.stdout, "")
                self.assertIn("none was added", done.stderr)
                self.assertEqual(self.files(), before)
        self.assertTrue((self.root / "dpkg/somebody-elses").exists())

    def test_says_what_it_could_not_take_back(self):
        done = self.shell("ensure_deps demo", BREAKS_AT="iproute2", DPKG_FAILS="1")
        self.assertIn("could not be put back as they were: iproute2 libextra\n", done.stderr)

    def test_callers_trap_is_kept_and_runs_once(self):
        self.assertEqual(self.words("trap 'echo last' EXIT; ensure_deps demo; echo first"), ["first", "last"])

    def test_apts_output_goes_to_the_callers_log_and_a_failure_quotes_it(self):
        self.command("apt-get", "echo apt speaks\n" + FAKES["apt-get"])
        log = self.folder / "output"
        self.assertIn("apt speaks", self.shell("ensure_deps demo", deps_log=log, OFFLINE="1").stderr)
        log.unlink()
        self.assertRegex(self.shell("ensure_deps demo", deps_log=log).stderr, r"^Installing 3 packages .*\n$")
        self.assertIn("apt speaks", log.read_text())


class CannotInstall(Machine):
    def attempts(self):
        """Without a network, and as a user whom sudo refuses or who has none. bash takes EUID from the environment."""
        script = "ensure_deps build; echo $deps_complete"
        yield self.shell(script, OFFLINE="1")
        calls = self.apt_calls()
        self.command("sudo", "exit 1")
        yield self.shell(script, EUID="1000")
        (self.folder / "bin/sudo").unlink()
        yield self.shell(script, EUID="1000")
        self.assertEqual(self.apt_calls(), calls)

    def test_task_goes_on_without_an_optional_package(self):
        for system in DEBIAN_12, UBUNTU:
            self.new_machine(system)
            self.words("ensure_deps build")
            (self.root / "dpkg/libdpdk-dev").unlink()
            self.add_tools(libraries="libdpdk) exit 1 ;;")
            for done in self.attempts():
                self.assertEqual((done.returncode, done.stdout), (0, "no\n"))
                self.assertRegex(done.stderr,
                                 "left out:\n  DPDK .* all devices but udp and host\n.*\n.*ends libdpdk-dev\n$")

    def test_task_stops_without_an_essential_one(self):
        self.add_tools()
        (self.folder / "bin/meson").unlink()
        for done in self.attempts():
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertRegex(done.stderr, "cannot start without .*\n  Meson 1.0 or later .*\nTo install")

    def test_interrupt_stops_the_task_even_for_an_optional_one(self):
        done = self.shell("trap : INT; ensure_deps demo; echo went on", BREAKS_AT="ethtool", SIGNAL="INT")
        self.assertEqual((done.returncode, done.stdout), (130, ""))


class Ubuntu(Machine):
    def setUp(self):
        self.new_machine(UBUNTU)

    def test_empty_lists_are_updated(self):
        self.assertEqual(self.shell("ensure_deps build test; echo $deps_complete", STALE="1").stdout, "yes\n")
        self.assertLessEqual({f"dpkg/{name}" for name in self.words("deps_of build test")}, set(self.files()))

    def test_optional_packages_that_are_unknown_or_too_old_are_left_out(self):
        release = {"STALE": "1", "UNKNOWN": "prometheus-cpp-dev",
                   "OFFERED": "libdpdk-dev=21.11.6-0ubuntu0.22.04.2 libxdp-dev=(none)"}
        done = self.shell("ensure_deps build", **release)
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stderr, "left out:\n  DPDK .*\n  libxdp .*\n  prometheus-cpp .*\napt does not offer")
        self.assertEqual([name for name in self.words("deps_of build") if f"dpkg/{name}" not in self.files()],
                         ["libdpdk-dev", "libxdp-dev", "prometheus-cpp-dev"])
        self.add_tools(libraries="libdpdk) exit 1 ;;")
        calls = self.apt_calls()
        self.assertEqual((self.shell("ensure_deps build", **release).returncode, self.apt_calls()), (0, calls))

    def test_release_that_is_too_old_gets_advice_and_no_packages(self):
        done = self.shell("ensure_deps build", UNKNOWN="libtomlplusplus-dev", OFFERED="g++=4:11.2.0-1 meson=0.61.2-1")
        self.assertEqual((done.returncode, self.apt_calls()), (1, []))
        self.assertRegex(done.stderr, "cannot start .*\n  g.. 12 or later\n  Meson .*\n  toml.*\napt does not offer")
        self.assertIn("environment.yml", done.stderr)

    def test_installed_compiler_may_be_too_old_and_the_users_own_tool_counts(self):
        (self.root / "dpkg/g++").write_text("installed\n")
        self.add_tools(compiler="11.4.0")
        self.assertEqual((self.shell("ensure_deps build").returncode, self.apt_calls()), (1, []))
        self.assertEqual(self.shell("ensure_deps build", CXX="g++-12", OFFERED="meson=0.61.2-1").returncode, 0)


class Elsewhere(Machine):
    def test_red_hat_gets_what_is_missing_or_too_old_as_a_command(self):
        self.new_machine(RHEL)
        self.add_tools(compiler="11.4.1", libraries="libdpdk) echo 21.11.2 ;; tbb) exit 1 ;;")
        done = self.shell("ensure_deps build")
        self.assertEqual((done.returncode, self.apt_calls()), (1, []))
        self.assertEqual([line for line in done.stderr.splitlines() if line.startswith(" ")][:4], [
            "  g++ 12 or later",
            "  oneTBB (pkg-config tbb)",
            "  DPDK 22.11 or later (pkg-config libdpdk), for all devices but udp and host",
            "  dnf install --setopt=strict=0 gcc-c++ 'pkgconfig(tbb)' 'pkgconfig(libdpdk)'"])
        self.assertRegex(done.stderr, "EPEL.*\n.*gcc-toolset")

    def test_fedoras_command_can_be_pasted_and_has_none_of_debians_library_names(self):
        self.new_machine(FEDORA)
        self.command("dnf", 'echo "$@"')
        lines = self.shell(f"ensure_deps {GROUPS}").stderr.splitlines()
        names = self.words(next(line for line in lines if "dnf install" in line))
        self.assertLessEqual({"gcc-c++", "meson", "pkgconfig(fmt)", "iproute-tc"}, set(names))
        self.assertEqual([name for name in names if name.endswith(("-dev", "-N", "-14"))], [])

    def test_conda_counts_only_if_it_has_the_compiler_and_then_apt_is_not_asked(self):
        (self.folder / "conda-meta").mkdir()
        self.assertEqual(self.words("deps_system"), ["debian-12"])
        self.command("c++", "")
        self.add_tools(libraries="libdpdk | libbpf | libxdp | tomlplusplus) exit 1 ;;")
        done = self.shell("ensure_deps build; echo $deps_complete")
        self.assertEqual((done.stdout, done.stderr, self.apt_calls()), ("yes\n", "", []))

    def test_silent_if_all_is_there(self):
        self.new_machine("")
        for name in ("ip", "tc", "bridge", "nft", "ethtool"):
            self.command(name, "")
        done = self.shell("ensure_deps demo; echo $deps_complete")
        self.assertEqual((done.stdout, done.stderr), ("yes\n", ""))

    def test_every_package_has_an_upstream_name_and_a_way_to_find_it(self):
        self.new_machine(RHEL)
        names = self.shell(f"list_deps {GROUPS}").stdout.splitlines()
        only_debians = {"build-essential", "dpkg-dev", "junit5", "qemu-user-static", "g++-aarch64-linux-gnu", "dpdk"}
        self.assertEqual(len(names), len(set(self.words(f"deps_of {GROUPS}")) - only_debians))
        missing = self.shell(f"ensure_deps {GROUPS}").stderr
        self.assertEqual([name for name in names if f"\n  {name}" not in missing], [])

    def test_a_toolchain_that_is_missing_or_too_old_is_named(self):
        self.command("rustc", "echo rustc 1.63.0")
        self.command("javac", "echo javac 25")
        self.assertEqual(self.shell("toolchains_missing rust jdk maven").stdout,
                         "Rust 1.100 or later (command rustc), Maven 3.10 or later (command mvn)\n")
        self.command("rustc", "echo rustc 1.100.1")
        self.assertEqual(self.shell("toolchains_missing rust jdk; toolchains_missing").stdout, "\n\n")

    def test_least_toolchains_are_those_of_the_bindings(self):
        for entry, name, pattern in (("rust", "rust/Cargo.toml", r'rust-version = "(.*)"'),
                                     ("jdk", "java/pom.xml", r"compiler.release>(\d+)"),
                                     ("maven", "java/pom.xml", r"<requireMavenVersion>\s*<version>([\d.]+)")):
            least = re.search(pattern, (DEPS.parents[2] / name).read_text())[1]
            self.assertIn(f" {least} or later", self.shell(f"toolchains_missing {entry}").stdout)

    def test_least_versions_are_those_of_the_build(self):
        self.new_machine(RHEL)
        names = self.shell("list_deps build").stdout
        lines = [line for line in (DEPS.parents[2] / "meson.build").read_text().splitlines()
                 if "dependency('" in line and "version: '>=" in line]
        self.assertNotEqual(lines, [])
        for line in lines:
            name, least = line.split("'")[1], line.partition("'>=")[2].partition("'")[0]
            self.assertIn(f" {least} or later (pkg-config {name})", names)


if __name__ == "__main__":
    unittest.main()
