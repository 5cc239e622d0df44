"""Ways to run etcd that keep a node out, and files that change or move under a running one."""

import glob
import json
import shutil
import socketserver
import ssl
import subprocess
import threading

from cluster import BOWLINE, Cluster
from servers import PORTS, Etcd, wait_for


class GrpcOnly(socketserver.BaseRequestHandler):
    """What etcd's client port does with HTTP/1 once --listen-client-http-urls is set."""

    def handle(self):
        self.request.sendall(bytes.fromhex("000006040000000000000500004000"))  # SETTINGS
        self.request.recv(24)


class Setups(Cluster):
    def issue(self, name, authority=None, usage="serverAuth,clientAuth", age_days=0):
        """It is valid for 30 days."""
        files = self.folder / f"{name}.crt", self.folder / f"{name}.key"
        signed = ["-CA", authority[0], "-CAkey", authority[1], "-addext", "basicConstraints=CA:FALSE",
                  "-addext", "subjectAltName=IP:127.0.0.1", "-addext", f"extendedKeyUsage={usage}"] if authority else [
                      "-addext", "keyUsage=keyCertSign"]  # Python 3.13 insists on it
        earlier = ["env", "LD_PRELOAD=" + glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0],
                   f"FAKETIME=-{age_days}d"] if age_days else []
        subprocess.run([*earlier, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-nodes", "-subj", f"/O={name}", *signed, "-out", files[0], "-keyout", files[1]],
                       check=True, capture_output=True)
        return files

    def certify(self, name, usage="serverAuth,clientAuth"):
        """Puts certificates of a new authority in place for etcd and for a node, and (re)starts etcd with them."""
        authority = self.issue(name)
        shutil.copy(authority[0], self.folder / "ca.crt")
        server, client = self.issue("server", authority, usage), self.issue("client", authority)
        tls = ssl.create_default_context(cafile=authority[0])
        tls.load_cert_chain(*client)
        self.etcd.kill()
        if not self.etcd.tls:
            self.etcd = Etcd(self.folder, "--cert-file", server[0], "--key-file", server[1], "--client-cert-auth",
                             "--trusted-ca-file", self.folder / "ca.crt", tls=tls)
            self.addCleanup(self.etcd.kill)
        self.etcd.tls = tls
        self.etcd.start(wait="clientAuth" in usage)
        return {"etcd_ca_file": self.folder / "ca.crt", "etcd_cert_file": client[0], "etcd_key_file": client[1]}

    def is_explained(self, words, **keys):
        """By a node's warning and by the doctor. Returns the node."""
        wait_for("the doctor's words", lambda: words in self.doctor(**keys)[1])
        node = self.node("a", 1, **{"log_level": "warning", **keys})
        node.says(words)
        return node

    def replica(self, name, host, **keys):
        return self.node(name, host, device="udp", address=f"127.0.0.1:{7000 + host}", journal=self.folder / name,
                         replicas="orders=r1,r2", **keys)

    def test_a_replica_warns_of_a_certificate_that_is_due(self):
        keys = self.certify("authority")
        authority = self.folder / "authority.crt", self.folder / "authority.key"
        old = self.issue("old", authority, age_days=27)
        due = {**keys, "etcd_cert_file": old[0], "etcd_key_file": old[1]}
        r1, r2 = self.replica("r1", 1, **due), self.replica("r2", 2, **keys)
        r1.says(f"the certificate in {old[0]} (`etcd_cert_file`) expires in 2 days")
        wait_for("the line of ctl", lambda: "expires in 2 days" in r1.ctl("replicas"))
        self.assertEqual(r2.ask("replicas")["risks"], [])
        self.assertRegex(self.doctor(**due)[1], "slows +etcd certificate +`etcd_cert_file` is valid; days left: 2")

    def test_a_replica_notices_that_only_its_open_connections_work(self):
        keys = self.certify("authority")
        r1, _ = self.replica("r1", 1, **keys), self.replica("r2", 2, **keys)
        wait_for("a leader", lambda: any(it["leader"] for it in r1.ask("replicas").get("topics", ())))
        self.issue("client", (self.folder / "authority.crt", self.folder / "authority.key"), age_days=31)
        wait_for("both risks", lambda: len(r1.ask("replicas")["risks"]) == 2, 90)
        r1.says("(`etcd_cert_file`) has expired")
        r1.says(f"a failover could not use the etcd member {self.etcd.url}")

    def test_a_new_authority_and_a_new_client_certificate_are_read(self):
        a = self.node("a", 1, **self.certify("old"))
        a.counts("etcd_connected")
        self.certify("new")
        self.etcd.enter("b", "10.0.0.2")
        a.counts("members_listed")

    def test_a_gateway_that_a_config_file_leaves_off(self):
        self.etcd.kill()
        file, peer = self.folder / "etcd.yml", f"http://127.0.0.1:{next(PORTS)}"
        settings = {"data-dir": str(self.folder / "data"), "listen-client-urls": self.etcd.url,
                    "advertise-client-urls": self.etcd.url, "listen-peer-urls": peer, "name": "default",
                    "initial-advertise-peer-urls": peer, "initial-cluster": f"default={peer}"}
        file.write_text(json.dumps({**settings, "enable-grpc-gateway": False}))
        self.etcd.command = ["etcd", "--config-file", file]
        early = self.node("early", 2, log_level="warning")
        early.counts("etcd_failures")
        self.etcd.start(wait=False)
        a = self.is_explained("`enable-grpc-gateway: true`")
        early.says("`enable-grpc-gateway: true`")
        self.assertRegex(self.doctor()[1], "stops +etcd gateway")
        self.etcd.kill()
        file.write_text(json.dumps({**settings, "enable-grpc-gateway": True}))
        self.etcd.start()
        a.counts("etcd_connected")

    def test_a_port_for_grpc_alone(self):
        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", next(PORTS)), GrpcOnly))
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)
        self.is_explained("--listen-client-http-urls", etcd=f"http://127.0.0.1:{server.server_address[1]}")

    def test_a_server_certificate_that_the_gateway_cannot_use_as_a_client(self):
        a = self.is_explained("must allow clientAuth", **self.certify("first", usage="serverAuth"))
        self.certify("second")
        a.counts("etcd_connected")

    def test_the_doctor_finds_a_full_etcd_and_writes_nothing(self):
        revision = self.etcd.put("other")
        self.assertRegex(self.doctor()[1], "good +etcd entry")
        self.assertEqual(self.etcd.put("other"), revision + 1)
        member = self.etcd.call("maintenance/status")["header"]["member_id"]
        self.etcd.call("maintenance/alarm", action="ACTIVATE", memberID=member, alarm="NOSPACE")
        status, output = self.doctor()
        self.assertEqual(status, 1)
        self.assertRegex(output, "stops +etcd entry .*space exceeded.*etcdctl alarm disarm")

    def test_the_doctor_finds_a_user_that_may_only_read(self):
        login = self.etcd.require_login("sesame", ("READ", "/bowline/desk/"))
        self.assertRegex(self.doctor(**login)[1], "stops +etcd entry .*permission denied.*write /bowline/desk/")
        self.etcd.permit("desk", "READWRITE", "/bowline/desk/")
        self.assertEqual(self.doctor(**login)[0], 0)

    def test_relative_paths_outlast_a_change_of_directory(self):
        files = {key: path.name for key, path in self.certify("old").items()}
        self.etcd.require_login("sesame")
        (self.folder / "password").write_text("sesame")
        public = [subprocess.check_output([BOWLINE, "key", "new", self.folder / name], text=True).strip()
                  for name in ("first", "second", "b")]
        (self.folder / "named").write_text("")
        a = self.node("a", 1, "daemon", etcd_user="desk", etcd_password_file="password", key="first",
                      public_keys_file="named", key_log="sessions", **files)
        self.assertEqual(a.configure(), [])
        self.certify("new")  # the restart also ends the token
        self.etcd.token = self.etcd.call("auth/authenticate", name="root", password="sesame")["token"]
        (self.folder / "named").write_text(f"b {public[2]}\n")
        self.assertIn(f"'b' has the public key {public[2]}", a.configure(key="second"))
        wait_for("the new key", lambda: [entry["public_key"] for entry in self.etcd.entries()] == [public[1]])
