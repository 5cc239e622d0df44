"""Each function of the C headers is called by the package, has its twin there, or is listed as lacking."""

import functools
import pathlib
import re
import runpy
import unittest

import bowline
from bowline import testing
from bowline._errors import BY_STATUS
from bowline._faults import FaultSpecStruct, OpenFaultStruct, RandomFaultsStruct
from bowline._journal_batch import BatchStruct
from bowline._journal_items import EntryStruct
from bowline._journal_logs import LogStruct
from bowline._library import SIGNATURES
from bowline._positions import PositionStruct
from bowline._publisher import PublishOptions
from bowline._snapshots import SnapshotStruct
from bowline._subscription import SubscribeOptions
from bowline._subscription_status import SubscriptionStatusStruct
from bowline._topic_list import ListedNodeStruct, ListedSubscriberStruct, ListedTopicStruct
from bowline._watermarks import StatusStruct, SubmitterStatusStruct

ROOT = pathlib.Path(__file__).parents[2]

# The functions that the package does not call, by the name that does their job.
TWINS = {
    "Error": "status_text",
    "Engine.__init__": "config_set_log",
    "EventKind": "event_kind_text event_kind_name",
    "Down": "down_text down_name",
    "Event.uncertain": "certainty_text",
    "Event.restarted": "event_restarted",
    "Engine.poll": "engine_poll batch_enable_details",
    "Group.poll": "group_poll",
    "Engine.__iter__": "engine_break_poll",  # `break`
    "Group.__iter__": "group_break_poll",
    "Engine.peers": "engine_peer_count",
    "Engine.reload": "engine_reload_file",
    "Peer.send_pieces": "peer_send_pieces",
    "Peer.send_many": "peer_send_batch",
    "Publisher.send_many": "publisher_send_batch",
    "Peer.send_now": "peer_send_now",
    "Sender.send": "sender_send sender_send_keyed",
    "Fragment.remaining": "message_fragment",
    # A Message owns its bytes.
    "Message.data": "message_hold held_message_release held_message_data held_message_length",
    "Message.number": "held_message_number",
    "Message.peer": "held_message_peer",
    "TopicMessage.topic": "message_topic held_message_topic",
    "TopicMessage.epoch": "message_epoch held_message_epoch",
    "TopicMessage.key": "message_key held_message_key",
    "TopicMessage.is_initial_value": "message_is_initial_value held_message_is_initial_value",
    "TopicMessage.retires_key": "message_retires_key held_message_retires_key",
    "TopicMessage.send_time_ns": "message_send_time held_message_send_time",
    "TopicMessage.submitter": "message_submitter held_message_submitter",
    "TopicMessage.submission_time_ns": "message_submission_time held_message_submission_time",
    "Message.arrival_time_ns": "message_arrival_time held_message_arrival_time",
    "SubscriberStatus.missed": "subscriber_missed",
    "TopicEvent.topic": "event_topic",
    "Publisher.__repr__": "publisher_name",  # and the attribute `name`
    "GapCause": "gap_cause_name",
    "JournalState": "journal_state_name",
    # Cancelling the task cancels the request.
    "Peer.request": "requests_create requests_destroy requests_send requests_cancel requests_on_message "
                    "requests_on_event requests_expire requests_time_left",
    "RequestFailed": "requests_certainty",
    "Request.of": "message_request",
}

# Those that the extension module calls.
NATIVE = set(re.findall(r"\bF\((\w+)\)", (ROOT / "python/native/library.hpp").read_text()))

# By the table in docs/reference/LANGUAGES.md.
LACKING = {it for it in runpy.run_path(str(ROOT / "tests/bindings/left_out.py"))["left_out"]("Python") if ":" not in it}


def header(name):
    return re.sub(r"/\*.*?\*/", "", (ROOT / "include/bowline" / name).read_text(), flags=re.DOTALL)


HEADERS = header("bowline.h") + header("topic.h") + header("batch.h") + header("journal.h") + header("topic_list.h")


def enumerators(prefix):
    return {name: int(value) for name, value in re.findall(rf"\b{prefix}(\w+) = (\d+)", HEADERS)}


class Surface(unittest.TestCase):
    def test_every_function_is_called_or_has_a_twin(self):
        declared = set(re.findall(r"\bbowline_(\w+)\(", HEADERS))
        self.assertGreater(len(declared), 90)
        self.assertEqual(declared - LACKING, {*SIGNATURES, *NATIVE, *" ".join(TWINS.values()).split()},
                         "give a new function its Python in python/bowline/, or name its twin in this file")
        for twin in TWINS:
            functools.reduce(getattr, twin.split("."), bowline)

    def test_what_is_declared_is_called(self):
        code = "".join(path.read_text() for path in (ROOT / "python/bowline").glob("*.py"))
        of_lanes = [f"{kind}_{name}" for kind in ("engine", "group") for name in ("descriptor", "open_waker")]
        self.assertEqual([name for name in SIGNATURES if name not in of_lanes
                          and not re.search(rf'\.bowline_{name}\b|new_handle\("{name}"\)', code)], [])
        code = "".join(path.read_text() for path in (ROOT / "python/native").glob("*.?pp"))
        self.assertEqual([name for name in NATIVE if not re.search(rf"library(_|\(\))?\.{name}\b", code)], [])

    def test_the_declarations_have_as_many_arguments_as_the_headers(self):
        declarations = re.findall(r"\bbowline_(\w+)\((.*?)\);", HEADERS, re.S)
        self.assertTrue(SIGNATURES.keys() & dict(declarations))
        for name, arguments in declarations:
            if name in SIGNATURES:
                count = 0 if arguments == "void" else arguments.count(",") + 1
                self.assertEqual(len(SIGNATURES[name]) - 1, count, name)

    def test_the_simulated_world_agrees_with_its_header(self):
        text = re.sub("//.*", "", header("testing.h"))
        declared = {name: it.count(",") + 1 for name, it in re.findall(r"\bbowline_(\w+)\((.*?)\);", text, re.S)}
        del declared["world_partition"]  # a partition between two lists is one fault
        self.assertEqual({name: len(it) - 1 for name, it in testing._SIGNATURES.items()}, declared)
        kinds = [(name, it.value) for enum in (testing.Fault, testing.ExtendedFault)
                 for name, it in enum.__members__.items()]
        kinds[-1] = "EXTENDED", testing.Fault.ALL.value + testing.ExtendedFault.ALL.value
        self.assertEqual(kinds, [(name, int(it)) for name, it in re.findall(r"BOWLINE_FAULT_(\w+) = (\d+)", text)])
        for name, struct in [("fault_spec", FaultSpecStruct), ("open_fault", OpenFaultStruct),
                             ("random_faults", RandomFaultsStruct)]:
            fields = re.search(rf"struct bowline_{name} {{(.*?)}}", text, re.S)[1]
            self.assertEqual([field for field, _ in struct._fields_], re.findall(r"(\w+);", fields))

    def test_the_enumerations_agree(self):
        self.assertEqual({kind.name: kind.value for kind in bowline.EventKind},
                         {**enumerators("BOWLINE_EVENT_"), "UNKNOWN": -1})
        self.assertEqual({down.name: down.value for down in bowline.Down}, enumerators("BOWLINE_DOWN_"))
        self.assertEqual({cause.name: cause.value for cause in bowline.GapCause}, enumerators("BOWLINE_CAUSE_"))
        self.assertEqual({it.name: it.value for it in bowline.JournalState}, enumerators("BOWLINE_JOURNAL_STATE_"))
        self.assertEqual({it.name: it.value for it in bowline.ListedState}, enumerators("BOWLINE_LISTED_STATE_"))
        self.assertEqual({it.name: it.value for it in bowline.ListedJournal}, enumerators("BOWLINE_LISTED_JOURNAL_"))
        self.assertEqual({it.name: it.value for it in bowline.ListedRole}, enumerators("BOWLINE_LISTED_ROLE_"))
        self.assertIs(BY_STATUS[enumerators("BOWLINE_")["TOO_MANY_KEYS"]], bowline.TooManyKeys)
        self.assertIs(BY_STATUS[enumerators("BOWLINE_")["JOURNAL_FAILED"]], bowline.JournalFailed)

    def test_the_options_have_the_fields_of_the_headers(self):
        for name, struct in [("publish_options", PublishOptions), ("subscribe_options", SubscribeOptions),
                             ("topic_position", PositionStruct), ("publisher_status", StatusStruct),
                             ("subscription_status", SubscriptionStatusStruct),
                             ("journal_entry", EntryStruct), ("journal_log", LogStruct),
                             ("journal_batch", BatchStruct), ("submitter_status", SubmitterStatusStruct),
                             ("listed_node", ListedNodeStruct), ("listed_topic", ListedTopicStruct),
                             ("listed_subscriber", ListedSubscriberStruct), ("snapshot", SnapshotStruct)]:
            fields = re.search(rf"struct bowline_{name} {{(.*?)}}", HEADERS, re.S)[1]
            self.assertEqual([field for field, _ in struct._fields_], re.findall(r"(\w+);", fields))


if __name__ == "__main__":
    unittest.main()
