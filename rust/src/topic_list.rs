//! Lists the topics of all nodes without subscribing to them.

use std::time::Duration;

use crate::convert::{c_string, copy_each, list, text};
use crate::error::{Result, check};
use crate::{Engine, sys};

library_enum! {
    /// The state of a listed topic's journal.
    ListedJournal, {
        /// The topic has no journal.
        None = 0,
        /// The journal works.
        Writing = 1,
        /// The disk refuses messages for now.
        Full = 2,
        /// The journal has failed, and `synced` never advances again.
        Failed = 3,
    }
}

library_enum! {
    /// What a node is to a listed topic. Each replica of a replicated topic lists it.
    ListedRole, {
        /// The topic is an ordinary one.
        Publisher = 0,
        /// A replica that does not lead, or one of version 0.4.0, which does not say.
        Replica = 1,
        /// The replica that leads.
        Leader = 2,
    }
}

library_enum! {
    /// How far a node has answered.
    ListedState, {
        /// Its list is complete.
        Answered = 0,
        /// The node is up, but its answer has not arrived, or only a part of it has.
        Pending = 1,
        /// The node is not up, and has not answered completely.
        Down = 2,
        /// The node runs version 0.3.0, which cannot be asked.
        TooOld = 3,
        /// Its answer was malformed or too long, and was discarded.
        Invalid = 4,
    }
}

/// A subscriber of a listed topic, as the publisher sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedSubscriber {
    /// The name of the subscribing node.
    pub name: String,
    /// It has received every message up to this one, or a gap event for it.
    pub handled: u64,
    /// How many messages have been published after `handled`.
    pub lag: u64,
    /// Whether it responds.
    pub up: bool,
    /// Whether it applies back-pressure instead of missing messages.
    pub holds: bool,
    /// Whether the publisher is waiting for it now.
    pub blocks: bool,
    /// Whether it is being served from the journal.
    pub replays: bool,
    /// How many messages it has missed in gaps since it began to read the topic.
    pub missed: u64,
}

/// One topic of one publisher. For a rate, divide the difference of `sent` in two lists by that of `age`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedTopic {
    /// The topic's name.
    pub name: String,
    /// See [`Publisher::epoch`](crate::Publisher::epoch).
    pub epoch: u64,
    /// The number of the oldest message that is still kept.
    pub oldest: u64,
    /// The number of the last message, or 0.
    pub sent: u64,
    /// How long the publisher's process had had the topic when it read `sent`.
    pub age: Duration,
    /// What the node is to the topic.
    pub role: ListedRole,
    /// The state of its journal.
    pub journal: ListedJournal,
    /// The disk has confirmed all messages up to this one.
    pub synced: u64,
    /// The size of the topic's journal files.
    pub journal_bytes: u64,
    /// Sorted by name.
    pub subscribers: Vec<ListedSubscriber>,
}

/// What one node has answered to [`Engine::request_topic_list`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedNode {
    /// The node's name.
    pub name: String,
    /// The last known incarnation of a peer's process, otherwise 0.
    pub incarnation: u64,
    /// How far it has answered.
    pub state: ListedState,
    /// Sorted by name.
    pub topics: Vec<ListedTopic>,
}

unsafe fn copy_subscriber(raw: *const sys::bowline_listed_subscriber) -> ListedSubscriber {
    // SAFETY: the caller is the callback that has been given the struct.
    unsafe {
        let it = &*raw;
        ListedSubscriber {
            name: text(it.name),
            handled: it.handled,
            lag: it.lag,
            up: it.up != 0,
            holds: it.holds != 0,
            blocks: it.blocks != 0,
            replays: it.replays != 0,
            missed: it.missed,
        }
    }
}

unsafe fn copy_topic(raw: *const sys::bowline_listed_topic) -> ListedTopic {
    // SAFETY: the caller is the callback that has been given the struct.
    unsafe {
        let it = &*raw;
        ListedTopic {
            name: text(it.name),
            epoch: it.epoch,
            oldest: it.oldest,
            sent: it.sent,
            age: Duration::from_nanos(it.age_ns.try_into().unwrap_or(0)),
            role: ListedRole::from_raw(it.role as u32),
            journal: ListedJournal::from_raw(it.journal),
            synced: it.synced,
            journal_bytes: it.journal_bytes,
            subscribers: copy_each(it.subscribers, it.subscriber_count, copy_subscriber),
        }
    }
}

impl Engine {
    /// Asks every peer, and this node, for its topics that match `pattern`; `>` matches all. Later polls collect the
    /// answers, and also ask the peers that come up later. The answers to the previous request are discarded.
    pub fn request_topic_list(&self, pattern: &str) -> Result<()> {
        self.node.check_no_claim()?;
        let pattern = c_string("the pattern", pattern)?;
        // SAFETY: the string outlives the call.
        check(unsafe { sys::bowline_engine_request_topic_list(self.node.raw, pattern.as_ptr()) })
    }

    /// Whether a list has been requested, and no node that is up still has to answer. No peer is up right after the start.
    pub fn is_topic_list_complete(&self) -> bool {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_engine_is_topic_list_complete(self.node.raw) != 0 }
    }

    /// The answers so far: one for each peer and one for this node, sorted by name.
    pub fn topic_list(&self) -> Result<Vec<ListedNode>> {
        // SAFETY: everything is copied during the callback.
        unsafe {
            list(
                |on_each, context| sys::bowline_engine_topic_list(self.node.raw, on_each, context),
                |it| ListedNode {
                    name: text(it.name),
                    incarnation: it.incarnation,
                    state: ListedState::from_raw(it.state),
                    topics: copy_each(it.topics, it.topic_count, copy_topic),
                },
            )
        }
    }
}
