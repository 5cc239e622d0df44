"""Reliable, ordered, exactly-once messages between nodes. See docs/learn/PYTHON.md."""

from ._claim import Claim
from ._config import Change, Config
from ._engine import Engine
from ._errors import (BackPressured, Closed, ConfigurationError, Error, Excluded, JournalFailed, RequestFailed,
                      RequestTimedOut, TooLarge, TooManyKeys)
from ._group import Group
from ._health import Health
from ._items import Down, Event, EventKind, Fragment, Item, Message, Request, TopicEvent, TopicMessage
from ._journal_batch import JournalBatch
from ._journal_items import (GapCause, JournalFeedEvent, JournalGap, JournalIngestGap, JournalIngestRestarted,
                             JournalItem, JournalMessage, JournalRestarted, JournalRewound)
from ._journal_logs import JournalEpoch, JournalLog, JournalState, list_journal
from ._journal_merge import MergedGap, MergedJournalReader, MergedMessage, MergedRewound
from ._journal_reader import JournalReader
from ._journal_table import journal_to_arrow, journal_to_pandas
from ._library import library_path, steady_time_ns, system_time_ns, version
from ._members import Member, View, ViewMember
from ._peer import Peer
from ._positions import TopicPosition
from ._publisher import Publisher, SubscriberStatus
from ._sender import Report, Sender
from ._snapshots import Snapshot
from ._status import PeerStatus
from ._subscription import Subscription
from ._subscription_status import SubscriptionStatus
from ._symbols import symbol_key
from ._topic_list import ListedJournal, ListedNode, ListedRole, ListedState, ListedSubscriber, ListedTopic
from ._topic_names import check_topic_name, check_topic_pattern, topic_matches
from ._waker import Waker
from ._watermarks import PublisherStatus, SubmitterStatus

__all__ = ["BackPressured", "Change", "Claim", "Closed", "Config", "ConfigurationError", "Down", "Engine", "Error",
           "Event", "EventKind", "Excluded", "Fragment", "GapCause", "Group", "Health",
           "Item", "JournalEpoch", "JournalFailed", "JournalFeedEvent", "JournalIngestGap", "JournalIngestRestarted",
           "JournalBatch", "MergedGap", "MergedJournalReader", "MergedMessage", "MergedRewound",
           "JournalGap", "JournalItem", "JournalLog", "JournalMessage", "JournalReader", "JournalRestarted",
           "JournalRewound", "ListedJournal", "ListedNode", "ListedRole", "ListedState", "ListedSubscriber",
           "ListedTopic", "JournalState", "Member", "Message", "Peer", "PeerStatus", "Publisher", "PublisherStatus",
           "Report", "Request", "RequestFailed", "RequestTimedOut", "Sender", "SubscriberStatus", "Subscription",
           "TooLarge", "TooManyKeys", "TopicEvent", "TopicMessage", "TopicPosition", "View", "ViewMember", "Waker",
           "library_path", "Snapshot", "SubmitterStatus", "SubscriptionStatus", "symbol_key",
           "steady_time_ns", "system_time_ns", "journal_to_arrow", "journal_to_pandas",
           "check_topic_name", "check_topic_pattern", "list_journal", "topic_matches", "version"]
