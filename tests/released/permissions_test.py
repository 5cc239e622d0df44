"""The permissions of released versions allow and refuse what they did.

usage: permissions_test.py FOLDER     FOLDER: that of assemble.py

RELEASE/permissions.json names files in RELEASE/configuration. For each, it says which of some topics that release has
let each of some nodes publish and read, and from 0.5.0 on submit to. `serve` is to submit as the service `matcher`.
"""

import json
import pathlib
import sys
import tempfile
import time
import unittest

import bowline

PATIENCE = 60  # seconds
ACTIONS = {"publish": {}, "submit": {"submit": True}, "serve": {"submit": True, "service": "matcher"}}


def rights_of(name, file, topics, action="publish"):
    """Asks a node of that name, which has only the rules of the file."""
    text = file.read_text().partition("[[permission]]")
    rules = bowline.Config.parse(text[1] + text[2].partition("[[node]]")[0])
    with tempfile.TemporaryDirectory() as directory, bowline.Engine(
            rules, name=name, device=f"host:{directory}", control_socket="none", log_level="error") as engine:
        # No rule matches the last topic, so its refusal ends the answers.
        for topic in *topics, "last":
            engine.subscribe(topic)
        denied, deadline = [], time.monotonic() + PATIENCE
        while "last" not in denied:
            assert time.monotonic() < deadline, f"{name} may read a topic that no rule matches"
            denied += [it.topic for it in engine.poll(0.01) if it.kind is bowline.EventKind.SUBSCRIPTION_DENIED]
        rights = {action: [topic for topic in topics if may_publish(engine, topic, action)],
                  "subscribe": [topic for topic in topics if topic not in denied]}
        engine.stop(0)
    return rights


def may_publish(engine, topic, action):
    try:
        engine.publish(topic, history_bytes=65536, **ACTIONS[action])
    except bowline.Error:
        return False
    return True


class Permissions(unittest.TestCase):
    def test_each_node_has_the_rights_that_it_had(self):
        listings = sorted(pathlib.Path(sys.argv[1]).glob("*/permissions.json"))
        self.assertTrue(listings)
        for listing in listings:
            for file, expected in json.loads(listing.read_text()).items():
                for name, rights in expected["nodes"].items():
                    with self.subTest(release=listing.parent.name, file=file, node=name):
                        found, path = {}, listing.parent / "configuration" / file
                        for action in rights.keys() - {"subscribe"}:
                            found |= rights_of(name, path, expected["topics"], action)
                        self.assertEqual(found, rights)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
