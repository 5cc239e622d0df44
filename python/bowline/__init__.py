"""Reliable, ordered, exactly-once messages between nodes. See docs/learn/PYTHON.md."""

from ._engine import Down, Engine, Event, EventKind, Message, Peer, PeerStatus
from ._errors import BackPressured, Closed, ConfigurationError, Error, Excluded, TooLarge

__all__ = ["BackPressured", "Closed", "ConfigurationError", "Down", "Engine", "Error", "Event", "EventKind", "Excluded",
           "Message", "Peer", "PeerStatus", "TooLarge"]
