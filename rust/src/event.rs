use std::fmt;
use std::ops::RangeInclusive;
use std::rc::Rc;

use crate::node::Node;
use crate::{Peer, convert, sys};

library_enum! {
    /// The type of an event. It determines the meaning of [`Event::first`] and [`Event::last`].
    EventKind, sys::bowline_event_kind_name, {
        /// Messages can flow. `first` is the incarnation of the peer's process.
        PeerUp = 0,
        /// The peer is down, and [`Event::down`] says why. Your messages from `first` on were sent after that.
        PeerDown = 1,
        /// Your messages `first` to `last` to this peer were given up or withdrawn. See [`Event::certainty`].
        Undelivered = 2,
        /// The peer has given up or withdrawn its messages `first` to `last`.
        Gap = 3,
        /// A new view has taken effect. `first` is its id.
        ViewChanged = 4,
        /// This node starts to read the peer's topic at message `first`. `last` is the epoch.
        TopicStarted = 5,
        /// This node has missed messages `first` to `last` of the peer's topic.
        TopicGap = 6,
        /// The peer's topic already has `subscribers_max` subscribers. This node starts to read when one leaves.
        TopicRefused = 7,
        /// The peer has subscribed to this node's topic, starting at message `first`.
        SubscriberJoined = 8,
        /// A subscriber has cancelled, stopped or gone down. It had handled all messages up to `last`.
        SubscriberLeft = 9,
        /// A subscriber has blocked this node's topic for `hold_limit`, and no longer applies back-pressure.
        HoldExpired = 10,
        /// A crash has rolled back messages `first` to `last`. Their numbers will be reused.
        TopicRewound = 11,
        /// The publisher has stopped. Messages `first` to `last` will come from its journal when it is back.
        TopicDeferred = 12,
        /// The disk has no room for message `first` of this node's topic.
        JournalFull = 13,
        /// Messages `first` to `last` of this node's topic were left out of the journal, because the disk was full.
        JournalGap = 14,
        /// The journal of this node's topic has failed. Message `first` and all later ones will not be synced.
        JournalFailed = 15,
        /// This node may not read the peer's topic. `first` is the first message that is not delivered, or 0.
        SubscriptionDenied = 16,
        /// The peer may not publish this topic, so this node does not read it.
        PublisherDenied = 17,
        /// The peer wants to read this node's topic, and may not.
        SubscriberDenied = 18,
        /// The peer's rules do not let this node publish the topic.
        PublicationDenied = 19,
        /// The peer has closed its topic, whose last message was `last`.
        TopicEnded = 20,
        /// This node's topic is closed, and its name and memory are free. Its last message was `last`.
        TopicClosed = 21,
        /// The keys of the call of [`add_keys`](crate::Subscription::add_keys) with the number `last` are delivered from
        /// message `first` on.
        TopicKeysAdded = 22,
        /// This node now leads the replicated topic, in the epoch `last`. All messages before `first` are committed.
        LeadershipGained = 23,
        /// This node has stopped leading the replicated topic, which it led in the epoch `last`.
        LeadershipLost = 24,
        /// This node can now submit to the replicated topic. Its next message gets the number `first`. If the event is
        /// uncertain, the topic may have forgotten this node's earlier messages.
        SubmitterReady = 25,
        /// This node's submissions `first` to `last` may be missing from the replicated topic, and are not repeated.
        SubmissionsUncertain = 26,
        /// This node has reached no leader of the replicated topic for a second.
        LeaderDown = 27,
        /// The replicated topic has a leader again, which is the peer.
        LeaderUp = 28,
        /// The initial values have been delivered, and `first` is the topic's next number. If the event is uncertain,
        /// some may be missing. See [`report_initial_values`](crate::Subscription::report_initial_values).
        InitialValuesComplete = 29,
        /// No line of the ingest for the topic has brought the exchange's numbers `first` to `last`.
        IngestGap = 30,
        /// The exchange has begun a new session, or its numbers have restarted, in the ingest for the topic.
        /// `first` is the first of the new numbers, and `last` the last of the old ones.
        IngestRestarted = 31,
        /// This node's submissions `first` to `last` have expired or were withdrawn, and are not in the topic.
        SubmissionsDropped = 32,
        /// The topic may lack results of this node's service for the causes `first` to `last`, and this instance will
        /// not send them. That can happen after a leader has been forced.
        ResultsMissing = 33,
        /// Two instances of this node's service have sent different results for the cause `first`. The topic keeps the
        /// result that came first.
        ResultsDiffer = 34,
        /// The capture that the ingest for the topic has played is incomplete. The publisher's diagnostic log says why.
        IngestFailed = 35,
        /// This node will not get the end of a topic: messages `first` to `last`, or if it is uncertain, any from
        /// `first` on. If `first` is 0, the topic is a subscription's pattern, and whole topics may be missing.
        TopicIncomplete = 36,
        /// This node's replica has stored the snapshot whose position has the number `first` and the epoch `last`.
        SnapshotStored = 37,
        /// Such a snapshot is not going to be stored. If it is uncertain, the engine is stopping while it writes it.
        SnapshotDiscarded = 38,
        /// The topic's ingest begins with the exchange's number `first`, and reports no gap for earlier ones.
        FeedStarted = 39,
        /// The topic's next message begins with the exchange's messages `first` to `last`, which are not new.
        FeedOverlap = 40,
        /// The exchange's numbers from `first` on may be missing before the restart that follows. If `first` is 0, the
        /// ingest's node has lately dropped `last` datagrams, which may have had no number.
        FeedIncomplete = 41,
        /// The lines of the topic's ingest have fallen silent. `first` is the exchange's next number, or 0.
        FeedSilent = 42,
    }
}

library_enum! {
    /// Why a peer is down.
    Down, sys::bowline_down_name, {
        /// The peer has shut down cleanly.
        Stopped = 1,
        /// Nothing was received from the peer for `suspect_after`.
        Silent = 2,
        /// A new process has replaced the peer.
        Restarted = 3,
        /// The peer has acknowledged nothing for `give_up`.
        GaveUp = 4,
        /// The peer is not in the view.
        Excluded = 5,
    }
}

/// What the sender knows about a message that was reported to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Certainty {
    /// The peer's application has not received the message, and never will.
    Undelivered,
    /// The message was transmitted, but the peer has not confirmed that it was handled.
    Uncertain,
}

impl Certainty {
    pub(crate) fn from_raw(value: u32) -> Self {
        match value {
            0 => Self::Undelivered,
            _ => Self::Uncertain,
        }
    }
}

impl fmt::Display for Certainty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Undelivered => "undelivered",
            Self::Uncertain => "uncertain",
        })
    }
}

/// Something that has happened to a peer or a topic, or a report of lost messages.
#[derive(Clone, Copy)]
pub struct Event<'a> {
    pub(crate) node: &'a Rc<Node>,
    pub(crate) raw: &'a sys::bowline_event,
}

impl<'a> Event<'a> {
    /// What has happened.
    pub fn kind(&self) -> EventKind {
        EventKind::from_raw(self.raw.kind)
    }

    /// The peer that the event is about. It may be this node.
    pub fn peer(&self) -> Peer {
        Peer::new(self.node, self.raw.peer)
    }

    /// The topic that the event is about.
    pub fn topic(&self) -> Option<&'a str> {
        // SAFETY: the name lives as long as the node.
        unsafe { convert::optional_name(sys::bowline_event_topic(self.raw)) }
    }

    /// See [`EventKind`].
    pub fn first(&self) -> u64 {
        self.raw.first
    }

    /// See [`EventKind`].
    pub fn last(&self) -> u64 {
        self.raw.last
    }

    /// `first..=last`, for the events that are about a range of messages.
    pub fn numbers(&self) -> RangeInclusive<u64> {
        self.raw.first..=self.raw.last
    }

    /// For [`EventKind::Undelivered`], whether the peer may have received the messages.
    pub fn certainty(&self) -> Certainty {
        Certainty::from_raw(self.raw.certainty)
    }

    /// For [`EventKind::PeerDown`], the reason.
    pub fn down(&self) -> Option<Down> {
        (self.raw.down != 0).then(|| Down::from_raw(self.raw.down))
    }

    /// Whether this is [`EventKind::PeerUp`] for a peer that now runs as a new process.
    pub fn restarted(&self) -> bool {
        // SAFETY: the event is valid.
        unsafe { sys::bowline_event_restarted(self.raw) != 0 }
    }
}

impl fmt::Debug for Event<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut out = f.debug_struct("Event");
        out.field("kind", &self.kind()).field("peer", &self.peer()).field("topic", &self.topic());
        out.field("first", &self.first()).field("last", &self.last());
        out.field("certainty", &self.certainty()).field("down", &self.down()).finish()
    }
}
