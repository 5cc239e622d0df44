"""An endpoint belongs to another etcd cluster, or another cluster replaces all of etcd."""

import base64
import itertools
import json
import os
import shutil
import subprocess
import threading

from cluster import Cluster
from servers import PORTS, Etcd, b64, wait_for

KEY = "/bowline/desk/replicas/orders"
NOTE = "/bowline/desk/home-of-records"


def pair_in(etcd, key=KEY):
    return etcd.call("kv/range", key=b64(key)).get("kvs", [None])[0]


def record_in(etcd):
    pair = pair_in(etcd)
    return json.loads(base64.b64decode(pair["value"])) if pair else {}


def topic_of(replica):
    return wait_for("the topic", lambda: replica.ask("replicas").get("topics"))[0]


def disconnect(*relays):
    for relay in relays:
        relay.answer, relay.edit = lambda path, body: (503, b"down"), lambda path, line: b"down\n"


def connect(etcd, *relays):
    for relay in relays:
        relay.etcd = etcd
        relay.behave()


def remount(folder, option):
    """It fails while a replica is still writing there."""
    wait_for(option, lambda: subprocess.run(["mount", "-o", f"remount,{option}", folder]).returncode == 0)


def fill(folder):
    """Leaves no free inode. Blocks would become free again when a file is emptied."""
    room = os.statvfs(folder)
    remount(folder, f"nr_inodes={room.f_files - room.f_ffree}")


class Strays(Cluster):
    """The nodes list three endpoints. Each is a relay, so a test can put any etcd behind it."""

    def setUp(self):
        super().setUp()
        self.first, *self.others = self.relays = [self.relay() for _ in range(3)]
        self.keys = {"etcd": ",".join(it.url for it in self.relays), "etcd_lease": "3s"}
        self.replicas, self.topics = {}, "orders=r1,r2"

    def member(self, name, host, *command, **keys):
        return self.node(name, host, command or ("node",), device="udp", address=f"127.0.0.1:{7000 + host}",
                         **{**self.keys, **keys})

    def start(self, name, **keys):
        self.replicas[name] = self.member(name, int(name[1]), journal=self.folder / name, replicas=self.topics,
                                          failover_after="2s", **keys)
        return self.replicas[name]

    def start_both(self, etcd):
        self.start("r1")
        self.start("r2")
        return self.commit(etcd)

    def commit(self, etcd):
        """Commits a message. Returns the names of the leader and the follower, once both have that etcd's record."""
        def settled():
            record, topics = record_in(etcd), [topic_of(it) for it in self.replicas.values()]
            return (len(record.get("in_sync", ())) == 2 and record["etcd_cluster"].startswith(cluster) and all(
                it["leader"] == record["leader"] and not it["error"] and all(r["in_sync"] for r in it["replicas"])
                for it in topics) and record)

        cluster = f"{int(etcd.answers()['header']['cluster_id']):x}"
        wait_for("both in sync", settled, 60)
        gateway = self.member("gateway", 4, "pub", "orders", "--lines", "--submit")
        gateway.process.stdin.write("buy\n")
        self.assertEqual(gateway.finish()[0], 0)
        wait_for("the note", lambda: pair_in(etcd, NOTE))
        return ("r1", "r2") if wait_for("both in sync", settled)["leader"] == "r1" else ("r2", "r1")

    def kill_both(self):
        disconnect(*self.relays)  # so that the record stays as it is
        for replica in self.replicas.values():
            replica.kill()

    def restored(self):
        """Another cluster with the same record at the same revision, as `etcdctl snapshot restore` makes one."""
        etcd, pair = self.new_etcd(), pair_in(self.etcd)
        while int(etcd.call("kv/put", key=pair["key"], value=pair["value"])["header"]["revision"]) < int(
                pair["mod_revision"]):
            pass
        etcd.call("kv/put", key=b64(NOTE), value=pair_in(self.etcd, NOTE)["value"])
        return etcd

    def waits(self, name, words="another etcd cluster"):
        wait_for(f"the error '{words}'", lambda: words in (topic_of(self.replicas[name])["error"] or ""))
        self.assertNotEqual(topic_of(self.replicas[name])["leader"], name)

    def takes_over_at_home(self, name):
        connect(self.etcd, *self.others)
        wait_for("the takeover", lambda: topic_of(self.replicas[name])["leader"] == name)
        self.assertEqual(record_in(self.etcd)["leader"], name)

    def test_a_swap_at_a_stray_makes_no_leader_even_after_a_restart(self):
        def divert_from_the_claim_on(path, body):
            if b'"MOD"' in body:
                disconnect(*self.others)
                connect(stray, self.first)

        leader, follower = self.start_both(self.etcd)
        stray = self.restored()
        self.first.answer = divert_from_the_claim_on
        for relay in self.others:
            relay.answer = lambda path, body: b'"MOD"' in body and (503, b"down")
        self.replicas[leader].kill()
        wait_for("the swap at the stray", lambda: record_in(stray)["leader"] == follower)
        self.replicas[follower].says(f"{self.first.url} belongs to another etcd cluster")
        self.waits(follower)
        self.replicas[follower].kill()
        self.start(follower)
        self.waits(follower)
        self.takes_over_at_home(follower)

    def test_a_stall_does_not_move_a_replica_to_the_stray(self):
        leader, follower = self.start_both(self.etcd)
        connect(self.restored(), self.others[0])
        self.first.answer = self.others[1].answer = lambda path, body: threading.Event().wait()
        self.replicas[follower].says("than the replicas' records")
        self.others.pop(0)
        self.replicas[leader].kill()
        self.takes_over_at_home(follower)

    def test_an_empty_stray_gets_no_record_even_by_force(self):
        self.start_both(self.etcd)
        self.kill_both()
        connect(stray := self.new_etcd(), self.first)
        for name in ("r1", "r2"):
            self.start(name)
            self.waits(name)
        self.assertIn("another etcd cluster", json.dumps(self.replicas["r1"].ask("force-leader", topic="orders")))
        connect(self.etcd, *self.others)
        self.commit(self.etcd)
        self.assertEqual(record_in(stray), {})

    def test_a_replica_with_an_empty_folder_leaves_an_empty_stray(self):
        leader, follower = self.start_both(self.etcd)
        self.kill_both()
        shutil.rmtree(self.folder / follower)
        connect(stray := self.new_etcd(), self.first)
        self.start(follower)
        self.waits(follower, "it begins once all its replicas are up")
        connect(self.etcd, *self.others)
        self.start(leader)
        self.commit(self.etcd)
        self.assertEqual(record_in(stray), {})

    def test_a_record_of_an_older_release_counts_only_at_a_majority(self):
        _, follower = self.start_both(self.etcd)
        self.kill_both()
        self.etcd.put(KEY, json.dumps({k: v for k, v in record_in(self.etcd).items() if k != "etcd_cluster"}))
        connect(self.restored(), self.first)
        self.start(follower)
        self.waits(follower)
        self.takes_over_at_home(follower)
        self.etcd.put(KEY, json.dumps({k: v for k, v in record_in(self.etcd).items() if k != "etcd_cluster"}))
        wait_for("the record to name its cluster", lambda: "etcd_cluster" in record_in(self.etcd))

    def test_a_replica_that_lists_only_the_stray_does_not_take_over(self):
        _, follower = self.start_both(self.etcd)
        stray = self.restored()
        self.kill_both()
        self.start(follower, etcd=stray.url)
        self.waits(follower, "delete its keys below /bowline/desk/replicas/")
        self.assertRegex(self.doctor(etcd=stray.url)[1], f"unreachable +etcd cluster +{stray.url}")

    def test_a_member_that_was_forced_to_be_a_new_cluster_is_a_stray(self):
        peers = {name: f"http://127.0.0.1:{next(PORTS)}" for name in "pqr"}
        cluster = ",".join(f"{name}={url}" for name, url in peers.items())
        members = [Etcd(self.folder, "--name", name, "--initial-cluster", cluster, "--election-timeout=500", peer=url)
                   for name, url in peers.items()]
        for member, relay in zip(members, self.relays):
            member.command.remove("--unsafe-no-fsync")  # with which a kill loses its log
            member.start(wait=False)
            self.addCleanup(member.kill)
            connect(member, relay)
        wait_for("etcd", lambda: all(member.answers() for member in members))
        stray, self.etcd, _ = members
        _, follower = self.start_both(stray)
        self.kill_both()
        stray.kill()
        stray.command += ["--force-new-cluster", "--listen-peer-urls", f"http://127.0.0.1:{next(PORTS)}"]
        stray.start()
        self.assertEqual(stray.answers()["header"]["cluster_id"], self.etcd.answers()["header"]["cluster_id"])
        stray.call("cluster/member/add", peerURLs=[f"http://127.0.0.1:{next(PORTS)}"], isLearner=True)
        connect(stray, self.first)
        self.start(follower)
        self.waits(follower)
        self.takes_over_at_home(follower)

    def test_members_revocations_and_doctor_pass_over_the_stray(self):
        connect(stray := self.new_etcd(), self.first)
        disconnect(*self.others)
        early = self.member("a", 1)
        wait_for("its entry", lambda: stray.names() == ["a"])
        self.assertIn("run this command again", self.member("op", 9, "key", "revoke", "cd" * 32).finish()[1])
        connect(self.etcd, *self.others)
        late = self.member("b", 2)
        wait_for("both entries", lambda: self.etcd.names() == ["a", "b"])
        for node in (early, late):
            node.says(f"{self.first.url} belongs to another etcd cluster")
        self.assertEqual(self.member("op", 9, "key", "revoke", "ab" * 32).finish()[0], 0)
        self.assertTrue(pair_in(self.etcd, "/bowline/desk/members-revoked/" + "ab" * 32))
        report = self.doctor(**self.keys)[1]
        self.assertRegex(report, f"unreachable +etcd cluster +{self.first.url}")
        self.assertNotRegex(report, f"unreachable +etcd \\w+ +({self.others[0].url}|{self.others[1].url})")

    def test_the_list_of_etcds_members_may_be_denied(self):
        connect(stray := self.new_etcd(), self.first)
        for relay in self.relays:
            relay.answer = lambda path, body: path == "cluster/member/list" and (
                403, b'{"message":"etcdserver: permission denied"}')
        self.start_both(self.etcd)
        self.assertEqual((record_in(stray), stray.names()), ({}, []))

    def test_a_passing_refusal_of_the_list_of_members_leaves_them_in_the_record(self):
        self.keys["etcd"] = self.first.url  # so only the records' store asks for the list
        leader, follower = self.start_both(self.etcd)
        home = record_in(self.etcd)["etcd_cluster"]
        self.assertIn("/", home)
        self.first.answer = lambda path, body: path == "cluster/member/list" and (429, b"too many requests")
        for replica in self.replicas.values():
            wait_for("the error", lambda: "HTTP status 429" in (topic_of(replica)["error"] or ""))
        self.replicas[leader].kill()
        self.first.answer = lambda path, body: path == "cluster/member/list" and (403, b"forbidden")
        wait_for("the takeover", lambda: topic_of(self.replicas[follower])["leader"] == follower)
        self.assertEqual(record_in(self.etcd)["etcd_cluster"], home)
        self.assertNotIn("another etcd cluster", self.replicas[follower].log())

    def test_a_member_without_a_quorum_neither_outvotes_the_home_nor_is_read_in_each_search(self):
        def answer_without_quorum(path, body):
            if path == "cluster/member/list":
                return 200, b'{"header":{"cluster_id":"10"},"members":[{"ID":"1"},{"ID":"2"},{"ID":"3"}]}'
            return 503, b'{"message":"etcdserver: no leader"}'

        _, follower = self.start_both(self.etcd)
        self.kill_both()
        connect(self.etcd, self.first)
        lone = self.relay()
        lone.answer = answer_without_quorum
        # With a long lease, the membership asks for the list only at its start.
        self.start(follower, etcd=f"{self.first.url},{lone.url}", etcd_lease="5min", etcd_timeout="20s")
        self.replicas[follower].says(f"connected to etcd at {self.first.url}")
        wait_for("the takeover", lambda: record_in(self.etcd)["leader"] == follower)
        lone.requests.clear()
        wait_for("a search without a read there", lambda: any(
            one == other == "cluster/member/list" for (_, one), (_, other) in itertools.pairwise(lone.requests)), 50)

    def goes_on_in(self, etcd):
        leader, follower = self.commit(etcd)
        self.replicas[leader].kill()
        wait_for("the takeover", lambda: record_in(etcd)["leader"] == follower)
        wait_for("both messages", lambda: topic_of(self.replicas[follower])["committed"] == 2)

    def restore_as_in_the_manual(self, relays, restore):
        self.start_both(self.etcd)
        self.kill_both()
        etcd = restore()
        etcd.call("kv/deleterange", key=b64(KEY))
        connect(etcd, *relays)
        self.start("r1")
        self.start("r2")
        self.goes_on_in(etcd)

    def kept_file(self, name):
        """Waits until that replica's disk has a whole record of the present etcd."""
        home = record_in(self.etcd)["etcd_cluster"]
        return wait_for("the kept record", lambda: [it for it in (self.folder / name).glob("replica-records/*.json")
                                                    if home in (text := it.read_text()) and '"epoch"' in text])[0]

    def start_with_small_disks(self):
        """Returns the follower and its kept file, whose folder is a file system of its own."""
        for name in ("r1", "r2"):
            (folder := self.folder / name / "replica-records").mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256k", "tmpfs", folder], check=True)
            self.addCleanup(subprocess.run, ["umount", folder], check=True)
        _, follower = self.start_both(self.etcd)
        return follower, self.kept_file(follower)

    def move_home(self):
        """Moves the records under running replicas, and returns their former home."""
        former, self.etcd = self.etcd, self.restored()
        connect(self.etcd, *self.relays)
        self.commit(self.etcd)
        return former

    def refuses_former_home(self, name, former, words):
        record = record_in(former)
        connect(former, self.first)
        self.start(name)
        self.waits(name, words)
        self.takes_over_at_home(name)
        self.assertEqual(record_in(former), record)

    def test_a_damaged_kept_record_makes_no_leader_in_a_former_home(self):
        _, follower = self.start_both(self.etcd)
        former = self.move_home()
        file = self.kept_file(follower)
        self.kill_both()
        file.write_text(file.read_text().replace('"epoch"', '"epocx"'))
        self.refuses_former_home(follower, former, f"{file} is damaged")
        self.kept_file(follower)

    def test_a_damaged_kept_record_can_be_deleted_as_advised(self):
        _, follower = self.start_both(self.etcd)
        file = self.kept_file(follower)
        self.kill_both()
        file.write_bytes(b"\xff\0" * 8192)
        connect(self.etcd, self.first)
        self.start(follower).says(f"{file} is damaged")
        self.waits(follower, "is damaged; delete it")
        file.unlink()
        wait_for("the takeover", lambda: record_in(self.etcd)["leader"] == follower)
        self.kept_file(follower)

    def test_a_kept_record_on_a_disk_that_was_full_makes_no_leader_in_a_former_home(self):
        follower, file = self.start_with_small_disks()
        fill(file.parent)
        former = self.move_home()
        self.replicas[follower].says("make room on that file system")
        self.kill_both()
        self.assertEqual(self.replicas[follower].log().count("cannot note which etcd cluster"), 1)
        remount(file.parent, "nr_inodes=100")
        self.refuses_former_home(follower, former, f"{file} is damaged")
        self.kept_file(follower)

    def test_a_full_disk_leaves_no_topics_kept_record_with_the_former_home(self):
        def texts():
            return [it.read_text() for it in file.parent.glob("*.json")]

        self.topics += ",quotes=r1,r2"
        _, file = self.start_with_small_disks()
        wait_for("both files", lambda: len(texts()) == 2)
        fill(file.parent)
        self.move_home()
        wait_for("two empty files", lambda: texts() == ["", ""])

    def test_a_kept_record_on_a_read_only_disk_makes_no_leader_in_a_former_home(self):
        follower, file = self.start_with_small_disks()
        remount(file.parent, "ro")
        former = self.move_home()
        self.replicas[follower].says("cannot note which etcd cluster has its records")
        self.kill_both()
        self.refuses_former_home(follower, former, "Read-only file system")
        remount(file.parent, "rw")
        self.kept_file(follower)

    def test_a_former_home_that_comes_back_is_a_stray_after_a_restart(self):
        self.start_both(former := self.etcd)
        self.kill_both()
        self.etcd = self.restored()
        self.etcd.call("kv/deleterange", key=b64(KEY))
        connect(self.etcd, *self.relays)
        _, follower = self.start_both(self.etcd)
        self.kept_file(follower)
        self.kill_both()
        verified = subprocess.check_output([os.environ["BOWLINE"], "journal", "verify", self.folder / follower])
        self.assertNotIn(b"replica-records", verified)
        connect(former, self.first)
        self.start(follower)
        self.waits(follower)
        self.takes_over_at_home(follower)

    def test_behind_a_sole_endpoint_a_backup_counts_only_without_its_records(self):
        self.keys["etcd"] = self.first.url
        _, follower = self.start_both(self.etcd)
        connect(etcd := self.restored(), self.first)
        self.replicas[follower].says("delete its keys below /bowline/desk/replicas/")
        etcd.call("kv/deleterange", key=b64(KEY))
        self.goes_on_in(etcd)

    def test_a_whole_restore_with_another_id(self):
        self.restore_as_in_the_manual(self.relays, self.restored)

    def test_a_whole_restore_onto_one_member(self):
        self.restore_as_in_the_manual([self.first], self.restored)

    def test_a_whole_restore_with_the_same_id_and_older_revisions(self):
        def restore():
            self.etcd.kill()
            self.etcd.start(empty=True)
            return self.etcd

        self.restore_as_in_the_manual(self.relays, restore)

    def test_a_whole_restore_under_running_replicas_that_keeps_the_record(self):
        self.start_both(self.etcd)
        connect(etcd := self.restored(), *self.relays)
        self.goes_on_in(etcd)
