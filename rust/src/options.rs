//! The options of publishers and subscriptions. The library checks them, and supplies the defaults.

use std::time::{Duration, SystemTime};
use std::{mem, ptr};

use crate::convert::{CStrings, nanoseconds, unix_ns};
use crate::error::Result;
use crate::subscription::{Position, with_raw_positions};
use crate::sys;

/// Declares a builder's methods, each of which sets the field of its name.
macro_rules! setters {
    ($($(#[$text:meta])* $field:ident: $type:ty,)*) => {$(
        $(#[$text])*
        pub fn $field(mut self, value: $type) -> Self {
            self.$field = value;
            self
        }
    )*};
}

/// When subscribers get a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Deliver {
    /// Without waiting for the journal.
    #[default]
    AtOnce = 0,
    /// After the journal has synced it, so that a crash cannot roll back a delivered message.
    Synced = 1,
}

/// The options of [`Engine::publish_with`](crate::Engine::publish_with). A size, count or time of 0 means the default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct PublishOptions {
    history_bytes: usize,
    hold_for: Vec<String>,
    hold_for_all: bool,
    hold_limit: Duration,
    keys_max: u32,
    keyed_message_max: u32,
    subscribers_max: u32,
    deliver: Deliver,
    timestamps: bool,
    restore_latest: bool,
    submit: bool,
    expire_after: Duration,
    service: Option<String>,
}

impl PublishOptions {
    /// The defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// The subscribers that apply back-pressure instead of missing messages.
    pub fn hold_for<T: Into<String>>(mut self, nodes: impl IntoIterator<Item = T>) -> Self {
        self.hold_for = nodes.into_iter().map(Into::into).collect();
        self
    }

    /// With `submit`: the messages are the results of this service, and the topic takes each only once, from whichever
    /// instance is first. See [`Publisher::set_cause`](crate::Publisher::set_cause).
    pub fn service(mut self, name: impl Into<String>) -> Self {
        self.service = Some(name.into());
        self
    }

    setters! {
        /// The size of the topic log: a power of two from 64 KiB to 1 GiB. The default is 16 MiB.
        history_bytes: usize,
        /// Whether every subscriber applies back-pressure.
        hold_for_all: bool,
        /// How long such a subscriber may block the publisher, or be down. The default is 10 s.
        hold_limit: Duration,
        /// The maximum number of distinct message keys. The default is 4,096.
        keys_max: u32,
        /// The maximum size of a message with a key. The default is 1,024 bytes.
        keyed_message_max: u32,
        /// The maximum number of subscribers. The default is 1,024.
        subscribers_max: u32,
        /// When subscribers get a message. [`Deliver::Synced`] requires the setting `journal`.
        deliver: Deliver,
        /// Whether each message carries the time at which it was sent.
        timestamps: bool,
        /// Whether to read the whole journal for the newest message of each key.
        restore_latest: bool,
        /// Whether to submit to the replicated topic of that name, instead of publishing one's own.
        submit: bool,
        /// With `submit`: no leader puts a message in order later than this after it was sent. The default is no limit.
        expire_after: Duration,
    }

    /// The struct's pointers are valid during `call`.
    pub(crate) fn with_raw<T>(&self, call: impl FnOnce(&sys::bowline_publish_options) -> Result<T>) -> Result<T> {
        let hold_for = CStrings::new("a name in hold_for", &self.hold_for)?;
        let service = CStrings::new("the service", &self.service)?;
        call(&sys::bowline_publish_options {
            size: mem::size_of::<sys::bowline_publish_options>(),
            history_bytes: self.history_bytes,
            hold_for: hold_for.pointers.as_ptr(),
            hold_for_count: hold_for.pointers.len(),
            hold_limit_ns: nanoseconds(self.hold_limit),
            hold_for_all: self.hold_for_all.into(),
            keys_max: self.keys_max,
            keyed_message_max: self.keyed_message_max,
            subscribers_max: self.subscribers_max,
            deliver: self.deliver as u32,
            reserved: 0,
            timestamps: self.timestamps.into(),
            restore_latest: self.restore_latest.into(),
            submit: self.submit.into(),
            reserved_2: 0,
            expire_after_ns: nanoseconds(self.expire_after),
            service: service.pointers.first().copied().unwrap_or(ptr::null()),
        })
    }
}

/// Where a subscriber starts in a topic that is older than the subscription. A newer one is read from its beginning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Start {
    /// At the next message to be published.
    #[default]
    Now,
    /// At the oldest message that is still kept.
    First,
    /// At the first message that was sent, or else journaled, at or after this time. Without a journal, this is `First`.
    Since(SystemTime),
}

/// What happens to a subscriber whose next message is no longer in the publisher's memory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Behind {
    /// It is served from the journal. Without a journal, this is `Gap`.
    #[default]
    Replay = 0,
    /// It gets a gap event, and continues with the next message to be published.
    Gap = 1,
    /// Like `Gap`, but it also gets the newest missed message of each key. It gets those when it joins, too.
    Latest = 2,
}

/// The options of [`Engine::subscribe_with`](crate::Engine::subscribe_with).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct SubscribeOptions {
    start: Start,
    when_behind: Behind,
    positions: Vec<Position>,
    keys: Option<Vec<u64>>,
    initial_values: bool,
    conflate_after: Duration,
}

impl SubscribeOptions {
    /// The defaults.
    pub fn new() -> Self {
        Self::default()
    }

    /// Where to resume, as [`Subscription::positions`](crate::Subscription::positions) has reported it.
    pub fn positions(mut self, positions: impl IntoIterator<Item = Position>) -> Self {
        self.positions = positions.into_iter().collect();
        self
    }

    /// Delivers only the messages with one of these keys, and those without a key. The list may be empty at first.
    pub fn keys(mut self, keys: impl IntoIterator<Item = u64>) -> Self {
        self.keys = Some(keys.into_iter().collect());
        self
    }

    setters! {
        /// Where to start in a topic for which there is no position.
        start: Start,
        /// What happens when the subscriber falls behind.
        when_behind: Behind,
        /// Whether each of the keys, also one that is added later, begins with its newest earlier message.
        initial_values: bool,
        /// Once a message has waited this long, waiting messages are dropped if a newer one has the same key.
        conflate_after: Duration,
    }

    /// The struct's pointers are valid during `call`.
    pub(crate) fn with_raw<T>(&self, call: impl FnOnce(&sys::bowline_subscribe_options) -> Result<T>) -> Result<T> {
        let (from, since_ns) = match self.start {
            Start::Now => (0, 0),
            Start::First => (1, 0),
            Start::Since(time) => (2, unix_ns(time)),
        };
        with_raw_positions(&self.positions, |positions| {
            call(&sys::bowline_subscribe_options {
                size: mem::size_of::<sys::bowline_subscribe_options>(),
                from,
                when_behind: self.when_behind as u32,
                positions: positions.as_ptr(),
                position_count: positions.len(),
                since_ns,
                keys: self.keys.as_deref().map_or(ptr::null(), <[u64]>::as_ptr),
                key_count: self.keys.as_ref().map_or(0, Vec::len),
                select_by_key: self.keys.is_some().into(),
                initial_values: self.initial_values.into(),
                conflate_after_ns: nanoseconds(self.conflate_after),
            })
        })
    }
}
