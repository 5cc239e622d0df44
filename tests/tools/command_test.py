"""Error messages for bad usage and configuration, and exit codes: 0 done, 1 failed, 2 usage or configuration.

No case here starts an engine: each is rejected first. Usage: command_test.py BOWLINE
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

BOWLINE = ""
NODE = ["--name", "a", "--device", "null", "--address", "10.0.0.1/24", "--peer", "b=10.0.0.2"]


def bowline(*args):
    return subprocess.run([BOWLINE, *args], capture_output=True, text=True, timeout=60, stdin=subprocess.DEVNULL)


class CommandTest(unittest.TestCase):
    def refused(self, subcommand, *args, says):
        done = bowline(subcommand, *args)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertTrue(done.stderr.startswith(f"bowline {subcommand}: "), done.stderr)
        self.assertIn(says, done.stderr)
        self.assertEqual(done.stdout, "")

    def test_help_is_everywhere_and_no_failure(self):
        for command in ([], ["cat"], ["pub"], ["sub"], ["echo"], ["ping"], ["sink"], ["flood"], ["node"], ["devices"], ["keys"], ["version"]):
            done = bowline(*command, "--help")
            self.assertEqual(done.returncode, 0, command)
            self.assertIn(" ".join(["bowline", *command, "[OPTIONS]"]), done.stdout)
            self.assertEqual(done.stderr, "", command)

    def test_a_helper_program_is_found_beside_the_command_or_in_libexec(self):
        for place in ("bin", "libexec/bowline"):
            with tempfile.TemporaryDirectory() as prefix:
                os.makedirs(f"{prefix}/libexec/bowline")
                os.mkdir(f"{prefix}/bin")
                command = shutil.copy(BOWLINE, f"{prefix}/bin")
                os.symlink(os.path.abspath(BOWLINE + "-sim"), f"{prefix}/{place}/bowline-sim")
                self.assertEqual(subprocess.check_output([command, "sim", "--seeds", "7..7"]), b"seed 7: ok\n")

    def test_a_helper_program_that_is_damaged_or_run_directly_says_what_to_do(self):
        with tempfile.TemporaryDirectory() as folder:
            command = shutil.copy(BOWLINE, folder)
            os.close(os.open(command + "-sim", os.O_CREAT, 0o755))
            done = subprocess.run([command, "sim", "--seeds", "7..7"], capture_output=True, text=True)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, "^bowline sim: cannot run .*/bowline-sim: .*; install or build it again")
        done = subprocess.run([BOWLINE + "-bench", "--pairs", "1"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 2)
        self.assertIn("run `bowline bench` instead", done.stderr)

    def test_numbers_are_decimal_and_errors_list_what_is_allowed(self):
        self.refused("sim", "--jobs", "02000", says="2000 not in range")
        self.refused("record", "x", "--from", "b", "--udp-port", "70000", says="0 to 65535, not '70000'")
        self.refused("ping", *NODE, "b", "--time", "1m", says="ns, us, ms, s, min, h and d")
        self.refused("ping", *NODE, "b", "--size", "64k", says="B, KiB, MiB and GiB")

    def test_errors_escape_control_characters(self):
        word = "x\x1b[2J"
        for args in ([word], ["sim", word], ["sim", "--seeds", word], ["node", "--config", word], ["node", "-o", word],
                     ["replay", word, "--to", "b"], ["ping", *NODE, word], ["ping", "b", "--count", word]):
            with self.subTest(args):
                done = bowline(*args)
                self.assertIn("x\\x1b[2J", done.stderr)
                self.assertNotIn("\x1b", done.stdout + done.stderr)

    def test_a_long_list_of_peers_is_cut_short(self):
        peers = [f"--peer=p{i}=10.0.0.{i + 3}" for i in range(99)]
        self.refused("ping", *NODE, *peers, "nobody", says="p14 and 84 more\n")

    def test_version(self):
        built = json.loads(bowline("version", "--json").stdout)
        parts = r"DPDK \d+\.\d+\.\d+, built with \d+\.\d+\.\d+\n" if built["with_dpdk"] else r"without DPDK: .*udp and host\n"
        parts += "".join(f"without {part}\n" for part in ("etcd", "metrics") if not built[f"with_{part}"])
        for word in ("version", "--version"):
            done = bowline(word)
            self.assertEqual(done.returncode, 0)
            self.assertRegex(done.stdout, r"^bowline \d+\.\d+\.\d+(\+dev)?\n"
                             r"commit \S+, \w+ build by (g|clang)\+\+ \d.* for [\w-]+\n"
                             f"{parts}$")

    def test_what_a_build_lacks_is_named(self):
        built = json.loads(bowline("version", "--json").stdout)
        usable = {entry["device"]: entry["usable"] for entry in json.loads(bowline("devices", "--json").stdout)}
        self.assertEqual((usable["udp"], usable["null"]), (True, built["with_dpdk"]))
        etcd = ["-o", "views=etcd", "-o", "etcd=http://127.0.0.1:1", "-o", "cluster=x"]
        on_udp = ["--name", "a", "--device", "udp", "--address", "127.0.0.1"]
        for part, args in (("dpdk", ["node", *NODE]), ("dpdk", ["doctor", *NODE]), ("dpdk", ["bench", *NODE]),
                           ("dpdk", ["share", "--device", "null"]), ("etcd", ["key", "revoke", "b", *on_udp, *etcd]),
                           ("etcd", ["node", *on_udp, *etcd])):
            if not built[f"with_{part}"]:
                done = bowline(*args)
                self.assertNotEqual(done.returncode, 0, args)
                self.assertIn(f"-D{part}=disabled", done.stdout + done.stderr, args)

    def test_unknown_and_missing_subcommands(self):
        for args in ([], ["tie"]):
            done = bowline(*args)
            self.assertEqual(done.returncode, 2)
            self.assertTrue(done.stderr.startswith("bowline: "), done.stderr)
            self.assertIn("--help", done.stderr)

    def test_unknown_options(self):
        self.refused("echo", *NODE, "--jsn", says="--jsn")
        self.refused("ping", *NODE, says="PEER")

    def test_what_standard_error_does_not_take_changes_no_exit_code(self):
        with open("/dev/full", "w", encoding="utf-8") as full:
            done = subprocess.run([BOWLINE, "tie"], stdout=subprocess.DEVNULL, stderr=full, stdin=subprocess.DEVNULL,
                                  timeout=60, check=False)
        self.assertEqual(done.returncode, 2)

    def test_values_of_options(self):
        self.refused("ping", *NODE, "b", "--time", "5", says="--time: must be a duration such as '500us', '10ms' or '5s', not '5'")
        self.refused("ping", *NODE, "b", "--size", "big", says="--size: must be a size")
        self.refused("ping", *NODE, "b", "--size", "8", says="--size 8: must be at least 16")
        self.refused("ping", *NODE, "b", "--working-set", "2GiB", says="--working-set 2GiB: must be at most 1GiB")
        self.refused("ping", *NODE, "b", "--rate", "0", says="--rate: must be a rate above 0")
        self.refused("ping", *NODE, "b", "--rate", "1e-10", says="--rate: must be a rate above 0")
        self.refused("flood", *NODE, "b", "--rate", "1e30", says="--rate: must be a rate above 0")
        self.refused("ping", *NODE, "b", "--count", "0", says="--count")
        self.refused("ping", *NODE, "b", "--count", "5", "--time", "1s", says="excludes")
        self.refused("flood", *NODE, "b", "--size", "7", says="--size 7: must be at least 8")
        self.refused("flood", *NODE, "b", "--time", "0s", says="--time 0s: must be above 0")
        self.refused("ping", *NODE, "b", "--time", "0s", says="--time 0s: must be above 0")
        self.refused("echo", *NODE, "--cpu", "4096", says="--cpu 4096: this process may use the CPUs ")
        self.refused("cat", *NODE, "--to", "b", "--lines", "--size", "4", says="excludes")

    def test_directions_of_cat(self):
        self.refused("cat", *NODE, says="--to")
        self.refused("cat", *NODE, "--to", "b", "--from", "b", says="")

    def test_names_and_options_of_pub(self):
        for args, says in (
                (["md..xnas"], "topic 'md..xnas' has an empty part"),
                (["md.*"], "topic 'md.*' has"),
                (["m" * 128], "is longer than 127 characters"),
                (["md\x1b"], "topic 'md\\x1b' has a space, or a character that is not printable"),
                (["md", "--hold-for", "c"], "--hold-for: peer 'c' is not configured; configured peers: b"),
                (["md", "--hold-limit", "0"], "--hold-limit: must be above 0"),
                (["md", "--history", "100KiB"], "--history: must be a power of two from 64KiB to 1GiB"),
                (["md", "--wait-for", "1025"], "--wait-for"),
                (["md", "--keyed"], "--keyed requires --lines"),
                (["md", "--lines", "--keyed", "--keyed-message-max", "4GiB"], "must be 1 byte to 64KiB"),
                ([], "TOPIC is required"),
                ([""], "topic '' "),
                (["md", "--keys-max", "5"], "require --keyed or --replay"),
                (["md", "--lines", "--keyed", "--keys-max", "2097153"], "2097152"),
                (["md", "--restore-latest"], "--restore-latest requires --keyed or --replay"),
                (["md", "--lines", "--keyed", "--restore-latest"], "--restore-latest needs a journal"),
                (["md", "--deliver", "soon"], "--deliver: must be at_once or synced, not 'soon'"),
                (["md", "--deliver", "synced"], "--deliver synced needs a journal"),
                (["md", "--speed", "2"], "--speed requires --replay"),
                (["--replay", "day", "--speed", "0"], "--speed: must be a factor"),
                (["--replay", "day", "--from", "noon"], "--from: must be first, a message's number, or a time such as"),
                (["--replay", "day", "--lines"], "--replay excludes --lines"),
                (["--replay", "day", "md.x*"], "pattern 'md.x*' has * or > inside a part"),
                (["md", "--size", "0"], "--size: must be 1 byte")):
            self.refused("pub", *NODE, *args, says=says)

    def test_patterns_and_options_of_sub(self):
        for args, says in (
                (["md.x*"], "pattern 'md.x*' has * or > inside a part"),
                (["md", "md.>.x"], "pattern 'md.>.x' goes on after >"),
                (["md", "--from", "last"], "--from last: must be now, first, a message's number, or PUBLISHER:"),
                (["md", "--from", "0"], "--from 0: must be"),
                (["md", "--from", "now", "--from", "5"], "--from 5: only one --from may be"),
                (["md", "--from", "b:news:1:1"], "no pattern matches that topic"),
                (["md", "--from", "b:md:1:1", "--from", "b:md:1:2"], "that log has a position already"),
                (["md", "--when-behind", "wait"], "--when-behind: must be replay, gap or latest, not 'wait'"),
                (["md", "--from", "25:00"], "or a time such as 09:30"),
                (["md", "--from", "-5min", "--from", "first"], "--from first: only one --from may be"),
                (["md", "--journal", "copy", "--lines"], "--lines excludes --journal"),
                (["md", "--journal", ""], "--journal: must name a folder"),
                (["md", "--count", "0"], "--count"),
                (["md", "--key", "A,B"], "--key: 'A,B' is not one symbol"),
                (["md", "--key", ""], "--key: a symbol cannot be empty"),
                (["md", "--key-file", "/nonexistent"], "--key-file /nonexistent: cannot read it: No such file"),
                (["md", "--key-file", "/"], "--key-file /: cannot read it: Is a directory"),
                (["md", "--key-file", "/dev/zero"], "line 1: this is binary data"),
                (["md", "--key", "A", "--journal", "copy"], "--journal excludes --key"),
                (["md", "--conflate-after", "1s", "--journal", "copy"], "--journal excludes --conflate-after"),
                (["md", "--conflate-after", "1s", "--when-behind", "gap"], "--when-behind excludes --conflate-after"),
                (["md", "--conflate-after", "0s"], "--conflate-after: must be above 0"),
                (["md", "--initial-values"], "--initial-values requires --key or --key-file"),
                (["md", "--key", "A", "--initial-values", "--from", "5"], "--initial-values excludes --from NUMBER"),
                (["md", "--times"], "--times requires --lines"),
                (["md", "--position-file", "/dev/null"], "must be a regular file")):
            self.refused("sub", *NODE, *args, says=says)

    def test_messages_larger_than_message_max(self):
        self.refused("ping", *NODE, "b", "--size", "1KiB", "-o", "message_max=1000", says="--size 1024: must be at most 1000")
        self.refused("flood", *NODE, "b", "--size", "1KiB", "-o", "message_max=1000", says="--size 1024: must be at most 1000")
        self.refused("cat", *NODE, "--to", "b", "--size", "1000", "-o", "message_max=1000", says="--size 1000: must be at most 999")

    def test_configuration_keys(self):
        self.refused("node", "--name", "a", says="key 'device' is missing")
        self.refused("node", *NODE, "-o", "windw=64", says="-o: key 'windw': unknown key; did you mean 'window'?")
        self.refused("node", *NODE, "-o", "window=63", says="key 'window': must be a power of two, 2 to 16384, not '63'")
        self.refused("node", *NODE, "--peer", "b=10.0.0.3", says="peer 'b' is configured twice")
        self.refused("node", *NODE, "--peer", "c=10.1.0.3", says="outside this node's network")
        self.refused("node", *NODE[:4], "--address", "10.0.0.300/24", says="--address: key 'address': must be an address")

    def test_unknown_peers(self):
        for subcommand, args in (("ping", ["c"]), ("flood", ["c"]), ("cat", ["--to", "c"]), ("cat", ["--from", "c"])):
            self.refused(subcommand, *NODE, *args, says="peer 'c' is not configured; configured peers: b")

    def test_configuration_files(self):
        self.refused("node", "--config", "/nonexistent.toml", says="/nonexistent.toml: cannot read the configuration: ")
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "a.toml")
            with open(path, "w", encoding="utf-8") as file:
                file.write('name = "a"\nwindw = 64\n')
            self.refused("node", "--config", path, says=f"{path}:2:1: key 'windw': unknown key; did you mean 'window'?")
            with open(path, "w", encoding="utf-8") as file:
                file.write('name = "a\n')
            self.refused("node", "--config", path, says=f"{path}:1:")

    def test_scenarios(self):
        self.refused_scenario("nodes A B\nat 0us sned A B 1\n", says=":2: unknown action 'sned'; did you mean 'send'?")
        self.refused("sim", says="nothing to run: name scenario files, or give --seeds FIRST..LAST")
        self.refused("sim", "--exhaustive", "--budget", "much", says="--budget: 'much' is not valid in a budget")
        good = "nodes A B\nat 0us send A B 3\nrun quiet\nexpect delivered B from A = 1..3\n"
        with tempfile.TemporaryDirectory() as folder:
            paths = []
            for i, text in enumerate((good, good + "expect conn A to B = 2\n", good)):
                paths.append(os.path.join(folder, f"{i}.scn"))
                with open(paths[-1], "w", encoding="utf-8") as file:
                    file.write(text)
            done = bowline("sim", paths[0])
            self.assertEqual((done.returncode, done.stdout, done.stderr), (0, f"{paths[0]}: ok\n", ""))
            done = bowline("sim", *paths)
            self.assertEqual(done.returncode, 1)
            lines = [line for line in done.stdout.splitlines() if not line.startswith(" ")]
            self.assertEqual(lines, [f"{paths[0]}: ok", f"{paths[1]}:5: expected conn A to B = 2, seen 1", f"{paths[2]}: ok"])
            self.assertIn("A->B DATA", done.stdout)
            done = bowline("sim", paths[0], "--trace")
            self.assertEqual(done.returncode, 0)
            self.assertIn("script: at 0us send A B 3", done.stdout)
            self.assertTrue(done.stdout.endswith(f"{paths[0]}: ok\n"))

    def refused_scenario(self, text, says):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "a.scn")
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
            done = bowline("sim", path)
            self.assertEqual(done.returncode, 2)
            self.assertIn(path + says, done.stdout)
            self.assertIn(path + says, done.stderr)

    def test_devices_are_listed(self):
        done = bowline("devices", "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        listed = {entry["device"].split(":")[0] for entry in json.loads(done.stdout)}
        self.assertLessEqual({"memif", "null", "udp"}, listed)
        for entry in json.loads(done.stdout):
            self.assertIn(entry["offloads"], ("none", "checksums", "probed"), entry)
            self.assertLessEqual({"driver", "link", "numa_node"}, entry.keys())
        table = bowline("devices")
        self.assertTrue(table.stdout.startswith("DEVICE "), table.stdout)

    def test_keys_are_listed(self):
        done = bowline("keys")
        self.assertEqual(done.returncode, 0)
        self.assertIn("window = 1024\n", done.stdout)


if __name__ == "__main__":
    BOWLINE = sys.argv.pop(1)
    unittest.main()
