"""The entries that released versions wrote (tests/released/RELEASE/etcd.json), each with the keys of its node."""

import base64
import json
import pathlib
import shutil

from cluster import Cluster
from servers import PREFIX, b64, wait_for

RELEASES = pathlib.Path(__file__).parents[2] / "released"


class Released(Cluster):
    def cases(self):
        found = [(path.parent, case) for path in sorted(RELEASES.glob("*/etcd.json"))
                 for case in json.loads(path.read_text())]
        self.assertGreaterEqual(len(found), 3)
        return found

    def start(self, release, name, host, keys):
        if "key" in keys:
            keys = {**keys, "key": shutil.copyfile(release / "keys" / keys["key"], self.folder / name)}
            keys["key"].chmod(0o600)
        return self.node(name, host, mode="dedicated", idle_sleep="1ms", **keys)

    def test_their_entries_are_read(self):
        for number, (release, case) in enumerate(self.cases()):
            self.etcd.put(case["key"].replace("/desk/", f"/{number}/"), case["value"])
            reader = self.start(release, f"reader{number}", 100, {**case["reader"], "cluster": number})
            entry = json.loads(case["value"])
            member = wait_for("the entry", lambda: reader.members().get(entry["name"]))
            self.assertEqual({field: member[field] for field in case["member"]}, case["member"])
            peer, = reader.ask("peers")["peers"]
            self.assertEqual({field: peer[field] for field in case["peer"]}, case["peer"])
            reader.kill()

    def test_our_entries_have_all_that_theirs_had(self):
        for release, case in self.cases():
            theirs = json.loads(case["value"])
            self.start(release, theirs["name"], 0, case["writer"])
            prefix = PREFIX + theirs["name"]
            pair, = wait_for("the entry", lambda: self.etcd.call(
                "kv/range", key=b64(prefix + "/"), range_end=b64(prefix + "0")).get("kvs"))
            ours = json.loads(base64.b64decode(pair["value"]))
            self.assertEqual(pair["key"], b64(case["key"].replace(theirs["incarnation"], ours["incarnation"])))
            self.assertRegex(ours["incarnation"], "^[0-9a-f]{16}$")
            theirs["incarnation"] = ours["incarnation"]
            if "mac" in theirs:
                self.assertRegex(ours["mac"], "^[0-9a-f]{2}(:[0-9a-f]{2}){5}$")
                theirs["mac"] = ours["mac"]
            self.assertEqual({field: ours.get(field) for field in theirs}, theirs)
