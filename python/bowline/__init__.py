"""Reliable, ordered, exactly-once messages between nodes. See docs/learn/PYTHON.md."""

from ._claim import Claim
from ._config import Change, Config
from ._engine import Engine
from ._errors import (BackPressured, Closed, ConfigurationError, Error, Excluded, RequestFailed, RequestTimedOut,
                      TooLarge)
from ._group import Group
from ._items import Down, Event, EventKind, Fragment, Item, Message, Request
from ._library import library_path, version
from ._members import Member, View, ViewMember
from ._peer import Peer
from ._sender import Report, Sender
from ._status import PeerStatus

__all__ = ["BackPressured", "Change", "Claim", "Closed", "Config", "ConfigurationError", "Down", "Engine", "Error",
           "Event", "EventKind", "Excluded", "Fragment", "Group", "Item", "Member", "Message", "Peer", "PeerStatus",
           "Report", "Request", "RequestFailed", "RequestTimedOut", "Sender", "TooLarge", "View", "ViewMember",
           "library_path", "version"]
