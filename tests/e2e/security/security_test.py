"""Key files, refusals, reloads and captures of secured nodes, as security.sh runs it."""

import json
import os
import pathlib
import resource
import signal
import subprocess
import tempfile
import time
import unittest

DISSECT = pathlib.Path(__file__).parents[2] / "wireshark" / "dissect.sh"


def bowline(*words, status=0):
    done = subprocess.run(["bowline", *words], capture_output=True, text=True, timeout=60, check=False)
    assert status in (None, done.returncode), done
    return done.stdout + done.stderr


def wait_for(condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.05)


def read(name):
    return pathlib.Path(name).read_text()


def ctl(node, *words):
    return bowline("ctl", "--socket", f"./{node}.sock", *words, status=None)


def peer_of(node):
    answer = ctl(node, "--json", "peers") if os.path.exists(f"{node}.sock") else ""
    return json.loads(answer)["peers"][-1] if '"peers"' in answer else {}


def await_proofs():
    """Each node ends the handshake at its own time, and may do so before it answers on its control socket."""
    for node in "ab":
        wait_for(lambda: peer_of(node).get("proved"))


def await_capture(node, file):
    """The node creates the file before it copies packets. It answers the next request only when it does both."""
    wait_for(lambda: os.path.exists(file) and peer_of(node))


class Security(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        self.public = {name: bowline("key", "new", f"{name}.key").strip() for name in "abc"}
        self.secrets = [read(f"{name}.key")[-41:-20] for name in "abc"]
        self.configure("a")
        self.configure("b")

    def tearDown(self):
        for log in pathlib.Path().glob("*.log"):
            print(f"--- {log}\n{log.read_text()[-2000:]}")  # shown on failure
            self.has_no_secret(log.read_text())

    def has_no_secret(self, text):
        for secret in self.secrets:
            self.assertNotIn(secret, text)

    def configure(self, name, trusts=None, more="", **keys):
        peer, host, role = ("b", 1, "client") if name == "a" else ("a", 2, "server")
        keys = {"name": name, "address": f"10.0.0.{host}/24", "device": f"memif:{os.getcwd()}/s,role={role}", "key": f"{name}.key",
                "control_socket": f"./{name}.sock", "hugepages": "off", "log_level": "debug", "suspect_after": "30s",
                "mode": "dedicated", "idle_sleep": "1ms", "window": 64, "send_queue": 64, **keys}
        public = "" if trusts == "" else f"public_key = '{self.public[trusts or peer]}'"
        pathlib.Path(f"{name}.toml").write_text("".join(f"{key} = {value!r}\n" for key, value in keys.items()) + more +
                                                f"[[peer]]\nname = '{peer}'\naddress = '10.0.0.{3 - host}'\n{public}\n")

    def start(self, name, *command, **more):
        with open(f"{name}.log", "w") as log:
            process = self.enterContext(subprocess.Popen(["bowline", *(command or ["node"]), "--config", f"{name}.toml"],
                                                         **{"stdout": log, "stderr": log, **more}))
        self.addCleanup(process.kill)
        return process

    def says(self, name, words):
        wait_for(lambda: words in read(f"{name}.log"))

    def refuses(self, words, *settings):
        said = bowline("node", "--config", "a.toml", *(word for setting in settings for word in ("-o", setting)), status=2)
        self.assertIn(words, said)
        self.has_no_secret(said)

    def test_secret_key_files(self):
        secret = read("a.key").strip()
        self.assertEqual(os.stat("a.key").st_mode & 0o777, 0o600)
        self.assertIn("never overwritten", bowline("key", "new", "a.key", status=2))
        pathlib.Path("a.key").write_bytes(f"\ufeff{secret}\r\n".encode())
        self.assertEqual(bowline("key", "show", "a.key", "--name", "a"), f"a {self.public['a']}\n")
        self.has_no_secret(bowline("node", "--config", "a.key", status=2) + bowline("key", "show", secret, status=2))
        self.refuses("path of its file", f"key={secret}")
        self.refuses("this is a secret key", f"public_key=b={secret}")
        self.refuses("a.key:1: must be a name and a public key", "public_keys_file=a.key")
        self.refuses("No such file", "key=none.key")
        self.refuses("key 'key' is missing", "key=")
        os.mkfifo("pipe", 0o600)
        self.refuses("regular file", "key=pipe")
        os.chmod("b.toml", 0o644)
        self.refuses("only this user can read", "key_log=b.toml")
        self.refuses("something other than a key log", "key_log=a.key")
        pathlib.Path("a.key").write_text(secret[:-1])
        self.refuses("is not a secret key")
        os.chmod("a.key", 0o604)
        self.refuses("chmod 600")
        self.assertIn("chmod 600", bowline("doctor", "--config", "a.toml", status=1))

    def test_public_key_files(self):
        self.configure("a", trusts="", public_keys_file="all.keys")
        for words, text in (("peer 'b' has no public key", "\ufeff# desk\r\n\r\na {a} # ours\r\nc {c}"),
                            ("all.keys:2: 'b' has another public key", "b {b}\nb {c}\n"),
                            ("'b' and 'c' have the same key", "b {b}\nc {b}\n"),
                            ("not the key that is listed for 'a'", "a {c}\nb {b}\n")):
            pathlib.Path("all.keys").write_bytes(text.format(**self.public).encode())
            self.refuses(words)
        os.chmod("all.keys", 0o666)
        self.refuses("chmod o-w")

    def test_the_doctor_finds_what_does_not_match(self):
        self.start("b")
        wait_for(lambda: peer_of("b"))
        for keys, words in (({}, "the keys match"), ({"key": "c.key"}, "keys or names do not match"),
                            ({"security": "none"}, "security is none here and sealed there")):
            self.configure("a", **keys)
            self.assertIn(words, bowline("doctor", "--config", "a.toml", "--wait", "20s"))
        self.says("b", "peer 'a' at 10.0.0.1 is refused: it has security = none")
        self.assertEqual((peer_of("b")["proved"], peer_of("b")["sessions"]), (False, 0))

    def test_a_reload_replaces_keys_and_nobody_goes_down(self):
        a, b = self.start("a"), self.start("b")
        await_proofs()
        self.assertRegex(ctl("b", "peers"), rf"a +yes +sealed +\d+ +{self.public['a']}")
        self.configure("a", security="none", key="")
        a.send_signal(signal.SIGHUP)
        self.says("a", "security: auto -> none")
        self.configure("a")
        os.rename("c.key", "a.key")
        a.send_signal(signal.SIGHUP)
        self.says("a", "peer 'b' at 10.0.0.2 is refused: keys")
        self.says("b", "peer 'a' at 10.0.0.1 is refused: keys")
        before = peer_of("a")["sessions"]
        self.configure("b", trusts="c")
        b.send_signal(signal.SIGHUP)
        wait_for(lambda: peer_of("a")["sessions"] > before)
        self.assertEqual(peer_of("b")["public_key"], self.public["c"])
        self.assertNotIn("is down", read("a.log") + read("b.log"))
        self.has_no_secret("".join(ctl("a", "--json", what) for what in ("peers", "events", "connections", "members")))

    def test_a_key_that_is_taken_away_is_revoked(self):
        self.start("a")
        b = self.start("b")
        await_proofs()
        self.configure("b", trusts="")
        b.send_signal(signal.SIGHUP)
        self.says("b", "the public key of 'a' is gone")
        wait_for(lambda: peer_of("b").get("proved") is False)

    def test_sealed_through_shared_memory(self):
        # An absent first peer puts the real one on the second worker.
        absent = f"[[peer]]\nname = 'c'\naddress = '10.0.0.3'\npublic_key = '{self.public['c']}'\n"
        for name in "ab":
            self.configure(name, device=f"host:{os.getcwd()}/group", workers=2, more=absent)
        self.start("b", "echo")
        for size in ("16", "100000"):
            bowline("ping", "b", "--config", "a.toml", "--count", "20", "--size", size)
        counters = json.loads(ctl("b", "--json", "counters"))["counters"]
        self.assertGreater(counters["rx_authentic"], 40)
        self.assertEqual(counters["rx_unprotected"], 0)

    def test_a_crash_leaves_no_core_and_no_key(self):
        most = resource.getrlimit(resource.RLIMIT_CORE)[1]
        b = self.start("b", preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_CORE, (most, most)))
        wait_for(lambda: peer_of("b"))
        b.send_signal(signal.SIGABRT)
        self.assertEqual(os.waitid(os.P_PID, b.pid, os.WEXITED | os.WNOWAIT).si_code, os.CLD_KILLED)

    def test_a_capture_finds_and_opens_the_hello_behind_a_response(self):
        self.configure("b", key_log="sessions")
        self.start("b")
        wait_for(lambda: peer_of("b"))
        capture = self.enterContext(subprocess.Popen(["bowline", "capture", "--socket", "./b.sock", "hello", "--type", "hello",
                                                      "--count", "1", "--key-log", "sessions"]))
        self.addCleanup(capture.kill)
        await_capture("b", "hello")
        self.start("a")
        self.assertEqual(capture.wait(30), 0)
        shown = subprocess.check_output([DISSECT, "-r", "hello"], text=True)
        self.assertRegex(shown, r"RESPONSE session=\w+, HELLO [ab] > [ab].*\(unsealed\)")

    def test_a_stream_across_new_keys_and_its_capture(self):
        self.configure("a", integrity="always")
        self.configure("b", key_log="sessions")
        with open("received", "wb") as received:
            b = self.start("b", "cat", "--from", "a", stdout=received)
        a = self.start("a", "cat", "--to", "b", stdin=subprocess.PIPE, bufsize=0)
        await_proofs()
        sent = b""
        for name, options in (("sealed", ()), ("unsealed", ("--key-log", "sessions"))):
            capture = self.enterContext(subprocess.Popen(["bowline", "capture", "--socket", "./b.sock", name, *options]))
            self.addCleanup(capture.kill)
            await_capture("b", name)
            before = peer_of("b")["sessions"]
            bowline("ctl", "--socket", "./a.sock", "rekey", "b")
            wait_for(lambda: peer_of("b")["sessions"] > before)
            sent += b"buy 100\n" * 4000
            a.stdin.write(sent[-32000:])
            wait_for(lambda: os.path.getsize("received") == len(sent))
            capture.terminate()
            self.assertEqual(capture.wait(30), 0)
            self.assertEqual(b"buy 100" in pathlib.Path(name).read_bytes(), name == "unsealed")
            shown = subprocess.run([DISSECT, "-r", name, "-o", "udp.check_checksum:TRUE", "-V"],
                                   capture_output=True, text=True, check=True).stdout
            self.assertIn("Key message: RESPONSE", shown)
            self.assertIn(f"Protection: {name}", shown)
            self.assertEqual(b"buy 100".hex() in shown, name == "unsealed")
            self.assertNotRegex(shown, "Malformed|Lua Error|Checksum Status: Bad")
        a.stdin.close()
        self.assertEqual((a.wait(30), b.wait(30)), (0, 0))
        self.assertEqual(pathlib.Path("received").read_bytes(), sent)
        self.secrets += read("sessions").split()[1::2]


if __name__ == "__main__":
    unittest.main()
