use std::num::NonZeroU64;
use std::rc::Rc;
use std::{fmt, mem};

use crate::convert::{self, CStrings, c_string, create, numbered};
use crate::error::{Error, ErrorKind, Result, check};
use crate::node::Node;
use crate::{SubscribeOptions, sys};

/// Tells the subscriptions of one engine apart: see [`Message::subscription`](crate::Message::subscription).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SubscriptionId(NonZeroU64);

impl SubscriptionId {
    #[inline]
    pub(crate) fn new(raw: u64) -> Option<Self> {
        NonZeroU64::new(raw).map(Self)
    }
}

/// A position in one publisher's topic, from which a subscriber can resume after a restart.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Position {
    /// The name of the publishing node.
    pub publisher: String,
    /// The topic's name.
    pub topic: String,
    /// The epoch of `next`. A topic that never had this epoch is read from its beginning.
    pub epoch: u64,
    /// The number of the first message to deliver.
    pub next: u64,
}

impl Position {
    /// # Safety
    /// The struct's pointers are C strings.
    pub(crate) unsafe fn from_raw(raw: &sys::bowline_topic_position) -> Self {
        // SAFETY: the caller promises it.
        let (publisher, topic) = unsafe { (convert::name(raw.publisher), convert::name(raw.topic)) };
        Self { publisher: publisher.to_owned(), topic: topic.to_owned(), epoch: raw.epoch, next: raw.next }
    }
}

/// The structs' pointers are valid during `call`.
pub(crate) fn with_raw_positions<T>(
    positions: &[Position],
    call: impl FnOnce(&[sys::bowline_topic_position]) -> Result<T>,
) -> Result<T> {
    let names = CStrings::new("a position", positions.iter().flat_map(|it| [&it.publisher, &it.topic]))?;
    let raw = |(it, names): (&Position, &[_])| sys::bowline_topic_position {
        publisher: names[0],
        topic: names[1],
        epoch: it.epoch,
        next: it.next,
    };
    call(&positions.iter().zip(names.pointers.chunks(2)).map(raw).collect::<Vec<_>>())
}

/// What a subscription has left out because it was asked to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SubscriptionStatus {
    /// How many message keys it has now.
    pub keys: u64,
    /// Messages that had another key.
    pub filtered: u64,
    /// Messages that a newer one with the same key has replaced.
    pub conflated: u64,
}

/// A handle of a subscription. It is cheap to clone, and dropping it does not cancel the subscription.
#[derive(Clone)]
pub struct Subscription {
    node: Rc<Node>,
    id: SubscriptionId,
}

impl Subscription {
    pub(crate) fn new(node: &Rc<Node>, id: SubscriptionId) -> Self {
        Self { node: Rc::clone(node), id }
    }

    pub(crate) fn open(node: &Rc<Node>, pattern: &str, options: &SubscribeOptions) -> Result<Self> {
        node.check_no_claim()?;
        let pattern = c_string("the pattern", pattern)?;
        // SAFETY: the library copies the pattern and the options.
        let raw = options.with_raw(|options| {
            create(|out| unsafe { sys::bowline_engine_subscribe(node.raw, pattern.as_ptr(), options, out) })
        })?;
        // SAFETY: the handle is valid.
        let id = SubscriptionId::new(unsafe { sys::bowline_subscription_id(raw) }).expect("ids are not 0");
        node.subscriptions.borrow_mut().insert(id, raw);
        Ok(Self::new(node, id))
    }

    /// Valid until the subscription is cancelled.
    fn raw(&self) -> Result<*mut sys::bowline_subscription> {
        self.node.check_no_claim()?;
        let raw = self.node.subscriptions.borrow().get(&self.id).copied();
        raw.ok_or_else(|| Error::new(ErrorKind::Closed, "the subscription has been cancelled: subscribe again"))
    }

    /// The value that the subscription's messages have.
    pub fn id(&self) -> SubscriptionId {
        self.id
    }

    /// Ends the subscription. If a handler does that, the current poll may still deliver some of its messages.
    pub fn cancel(&self) -> Result<()> {
        // SAFETY: the pointer is forgotten once it has been freed.
        check(unsafe { sys::bowline_subscription_cancel(self.raw()?) })?;
        self.node.subscriptions.borrow_mut().remove(&self.id);
        Ok(())
    }

    /// The application's position in each topic, as of the end of the last poll. The call also works after the stop.
    pub fn positions(&self) -> Result<Vec<Position>> {
        let raw = self.raw()?;
        // SAFETY: the strings are copied during the callback.
        unsafe {
            convert::list(
                |on_each, context| sys::bowline_subscription_positions(raw, on_each, context),
                |it| Position::from_raw(it),
            )
        }
    }

    /// From now on, a message counts as handled only after [`mark_stored`](Self::mark_stored) has covered it. Call this
    /// right after subscribing, if you store your results later than in the handler.
    pub fn hold_until_stored(&self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_subscription_hold_until_stored(self.raw()?) })
    }

    /// Declares that the application has stored these positions, and will not ask for earlier messages after a restart.
    pub fn mark_stored(&self, positions: &[Position]) -> Result<()> {
        let raw = self.raw()?;
        // SAFETY: the library copies the positions.
        with_raw_positions(positions, |all| {
            check(unsafe { sys::bowline_subscription_mark_stored(raw, all.as_ptr(), all.len()) })
        })
    }

    /// Adds keys to a subscription that selects by key. Returns the number of this call, which
    /// [`EventKind::TopicKeysAdded`](crate::EventKind::TopicKeysAdded) repeats.
    pub fn add_keys(&self, keys: &[u64]) -> Result<u64> {
        let raw = self.raw()?;
        // SAFETY: the library copies the keys.
        numbered(|out| unsafe { sys::bowline_subscription_add_keys(raw, keys.as_ptr(), keys.len(), out) })
    }

    /// Removes keys. Messages that were already waiting for a poll are still delivered.
    pub fn remove_keys(&self, keys: &[u64]) -> Result<()> {
        // SAFETY: the library copies the keys.
        check(unsafe { sys::bowline_subscription_remove_keys(self.raw()?, keys.as_ptr(), keys.len()) })
    }

    /// Asks for [`EventKind::InitialValuesComplete`](crate::EventKind::InitialValuesComplete). Call this right after
    /// subscribing.
    pub fn report_initial_values(&self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_subscription_report_initial_values(self.raw()?) })
    }

    /// Asks for the matching topics that were closed before this subscription was made, and that are still in a
    /// publisher's journal. It fails if the subscription starts now.
    pub fn include_closed_topics(&self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_subscription_include_closed_topics(self.raw()?) })
    }

    /// Whether a publisher that is up has yet to say which closed topics this gets, or to serve them.
    pub fn awaits_closed_topics(&self) -> Result<bool> {
        // SAFETY: the handle is valid.
        Ok(unsafe { sys::bowline_subscription_awaits_closed_topics(self.raw()?) } != 0)
    }

    /// What the subscription has left out. The call also works after the stop.
    pub fn status(&self) -> Result<SubscriptionStatus> {
        let mut raw = sys::bowline_subscription_status {
            size: mem::size_of::<sys::bowline_subscription_status>(),
            ..Default::default()
        };
        // SAFETY: `size` is set.
        check(unsafe { sys::bowline_subscription_get_status(self.raw()?, &mut raw) })?;
        Ok(SubscriptionStatus { keys: raw.keys, filtered: raw.filtered, conflated: raw.conflated })
    }
}

impl fmt::Debug for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Subscription").field(&self.id.0).finish()
    }
}
