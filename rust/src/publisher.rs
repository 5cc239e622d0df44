use std::ops::RangeInclusive;
use std::rc::Rc;
use std::{fmt, mem, ptr};

use crate::convert::{self, c_string, create, numbered};
use crate::error::{Error, Result, check};
use crate::node::Node;
use crate::{EventKind, Peer, PublishOptions, Sender, sys};

/// A handle of one of this node's topics. It is cheap to clone, and dropping it does not close the topic.
///
/// Keep polling the engine: polls admit new subscribers, and track the progress of those that apply back-pressure.
#[derive(Clone)]
pub struct Publisher {
    node: Rc<Node>,
    raw: *mut sys::bowline_publisher,
}

/// The range of messages that a topic has, and how many of them are durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PublisherStatus {
    /// The oldest message that is still kept.
    pub oldest: u64,
    /// The last message, or 0.
    pub sent: u64,
    /// All messages up to this one survive a crash of the process.
    pub written: u64,
    /// All messages up to this one survive a power failure.
    pub synced: u64,
    /// Whether the topic has a journal. Otherwise `written` and `synced` stay 0.
    pub is_journaled: bool,
    /// Whether the journal has failed, so that `synced` will never advance again.
    pub has_journal_failed: bool,
}

/// How far this node has got with submitting to a replicated topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SubmitterStatus<'a> {
    /// The number of this process's first message, or 0 until the submitter is ready.
    pub first: u64,
    /// All messages up to this one are committed, or have been reported.
    pub committed: u64,
    /// The leader's name, if one is up.
    pub leader: Option<&'a str>,
    /// Whether the topic may have forgotten this node, so that `first` does not tell what earlier processes submitted.
    pub is_first_uncertain: bool,
}

/// A subscriber as its publisher sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SubscriberStatus {
    /// The name of the subscribing node.
    pub name: String,
    /// It has received every message up to this one, or a gap event for it.
    pub handled: u64,
    /// Whether it responds.
    pub up: bool,
    /// Whether it applies back-pressure.
    pub holds: bool,
    /// Whether it reads the topic log directly from this process's memory.
    pub shares_log: bool,
    /// How many messages it has missed in gaps since it began to read the topic.
    pub missed: u64,
}

impl Publisher {
    pub(crate) fn new(node: &Rc<Node>, raw: *mut sys::bowline_publisher) -> Self {
        Self { node: Rc::clone(node), raw }
    }

    pub(crate) fn open(node: &Rc<Node>, topic: &str, options: &PublishOptions) -> Result<Self> {
        node.check_no_claim()?;
        let name = c_string("the topic", topic)?;
        // SAFETY: the library copies the name and the options.
        let raw = options.with_raw(|options| {
            create(|out| unsafe { sys::bowline_engine_publish(node.raw, name.as_ptr(), options, out) })
        })?;
        node.publishers.borrow_mut().insert(topic.to_owned(), raw);
        Ok(Self::new(node, raw))
    }

    /// The topic's name.
    pub fn name(&self) -> &str {
        // SAFETY: the name lives as long as the node.
        unsafe { convert::name(sys::bowline_publisher_name(self.raw)) }
    }

    /// Tells this topic log from those that other runs of the node have published under the same name.
    pub fn epoch(&self) -> u64 {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_publisher_epoch(self.raw) }
    }

    /// The maximum size of a message without a key.
    pub fn message_max(&self) -> usize {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_publisher_message_max(self.raw) }
    }

    /// Publishes a message and returns its number. It fails like [`Peer::send`], but only the journal, the replicas or a
    /// subscriber that the topic holds for can cause back-pressure.
    #[inline]
    pub fn send(&self, message: impl AsRef<[u8]>) -> Result<u64> {
        let bytes = message.as_ref();
        self.node.check_no_claim()?;
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe { sys::bowline_publisher_send(self.raw, bytes.as_ptr().cast(), bytes.len(), out) })
    }

    /// Like [`send`](Self::send), with a message key, such as a [`symbol_key`](crate::symbol_key).
    #[inline]
    pub fn send_keyed(&self, key: u64, message: impl AsRef<[u8]>) -> Result<u64> {
        let bytes = message.as_ref();
        self.node.check_no_claim()?;
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe {
            sys::bowline_publisher_send_keyed(self.raw, key, bytes.as_ptr().cast(), bytes.len(), out)
        })
    }

    /// Like [`send_keyed`](Self::send_keyed), for the last message of a key. That frees the key's place among
    /// `keys_max`, and leaves it without an initial value.
    pub fn retire_key(&self, key: u64, last_message: impl AsRef<[u8]>) -> Result<u64> {
        let bytes = last_message.as_ref();
        self.node.check_no_claim()?;
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe {
            sys::bowline_publisher_retire_key(self.raw, key, bytes.as_ptr().cast(), bytes.len(), out)
        })
    }

    /// Like [`send`](Self::send), to relay an exchange's feed. Every reader gets `events` right before this message.
    ///
    /// Each is the `kind`, `first` and `last` of an [`Event`](crate::Event). There must be one to four of `IngestGap`,
    /// `IngestRestarted`, `FeedStarted`, `FeedOverlap` and `FeedIncomplete`. The topic must have timestamps, and must
    /// not be replicated.
    pub fn send_with_ingest_events(&self, message: impl AsRef<[u8]>, events: &[(EventKind, u64, u64)]) -> Result<u64> {
        let bytes = message.as_ref();
        self.node.check_no_claim()?;
        let to_struct = |&(kind, first, last): &(EventKind, u64, u64)| {
            // SAFETY: the struct has only numbers and a raw pointer.
            let empty: sys::bowline_event = unsafe { mem::zeroed() };
            sys::bowline_event { kind: kind.to_raw(), first, last, ..empty }
        };
        let raw: Vec<_> = events.iter().map(to_struct).collect();
        let pointers: Vec<*const sys::bowline_event> = raw.iter().map(|it| it as *const _).collect();
        // SAFETY: the library copies the bytes and the events.
        numbered(|out| unsafe {
            let (data, events) = (bytes.as_ptr().cast(), pointers.as_ptr());
            sys::bowline_publisher_send_with_ingest_events(self.raw, data, bytes.len(), events, pointers.len(), out)
        })
    }

    /// Publishes without a copy. `fill` writes the message into the topic log, by the rules of [`Peer::send_with`].
    #[inline]
    pub fn send_with(&self, key: Option<u64>, length: usize, fill: impl FnOnce(&mut [u8])) -> Result<u64> {
        self.try_send_with(key, length, |bytes| {
            fill(bytes);
            Ok(())
        })
    }

    /// Like [`send_with`](Self::send_with), but publishes nothing if `fill` returns an error.
    #[inline]
    pub fn try_send_with<E: From<Error>>(
        &self,
        key: Option<u64>,
        length: usize,
        fill: impl FnOnce(&mut [u8]) -> Result<(), E>,
    ) -> Result<u64, E> {
        // SAFETY: the claim has `length` bytes.
        unsafe {
            let claim = |data| match key {
                Some(key) => sys::bowline_publisher_try_claim_keyed(self.raw, key, length, data),
                None => sys::bowline_publisher_try_claim(self.raw, length, data),
            };
            let commit = |out| sys::bowline_publisher_commit(self.raw, out);
            self.node.send_claimed(length, claim, fill, commit, || sys::bowline_publisher_abandon(self.raw))
        }
    }

    /// In inline mode, passes the published messages to the device now, instead of at the next poll.
    #[inline]
    pub fn transmit(&self) -> Result<()> {
        self.node.check_no_claim()?;
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_publisher_transmit(self.raw) })
    }

    /// Asks the journal to sync all messages now. [`status`](Self::status) tells when that is done.
    pub fn request_sync(&self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_publisher_request_sync(self.raw) })
    }

    /// Ends the topic. Keep polling until [`EventKind::TopicClosed`](crate::EventKind::TopicClosed), so that the
    /// subscribers get the remaining messages.
    pub fn close(&self) -> Result<()> {
        self.node.check_no_claim()?;
        // SAFETY: the handle stays valid.
        check(unsafe { sys::bowline_publisher_close(self.raw) })
    }

    /// Opens a queue through which another thread can publish on this topic, like [`Peer::open_sender`].
    pub fn open_sender(&self, queue_bytes: usize) -> Result<Sender> {
        self.node.check_no_claim()?;
        // SAFETY: the handle is valid.
        Sender::open(|out| unsafe { sys::bowline_publisher_open_sender(self.raw, queue_bytes, out) })
    }

    /// Which messages the topic has. The call also works after the stop.
    pub fn status(&self) -> Result<PublisherStatus> {
        let mut raw = sys::bowline_publisher_status {
            size: mem::size_of::<sys::bowline_publisher_status>(),
            ..Default::default()
        };
        // SAFETY: `size` is set.
        check(unsafe { sys::bowline_publisher_get_status(self.raw, &mut raw) })?;
        Ok(PublisherStatus {
            oldest: raw.oldest,
            sent: raw.sent,
            written: raw.written,
            synced: raw.synced,
            is_journaled: raw.is_journaled != 0,
            has_journal_failed: raw.has_journal_failed != 0,
        })
    }

    /// With [`PublishOptions::submit`], which messages are committed. The call also works after the stop.
    pub fn submitter_status(&self) -> Result<SubmitterStatus<'_>> {
        let size = mem::size_of::<sys::bowline_submitter_status>();
        let mut raw = sys::bowline_submitter_status {
            size,
            first: 0,
            committed: 0,
            leader: ptr::null(),
            is_first_uncertain: 0,
            reserved: 0,
        };
        // SAFETY: `size` is set.
        check(unsafe { sys::bowline_publisher_get_submitter_status(self.raw, &mut raw) })?;
        // SAFETY: the name lives as long as the node.
        let leader = unsafe { convert::optional_name(raw.leader) };
        Ok(SubmitterStatus {
            first: raw.first,
            committed: raw.committed,
            leader,
            is_first_uncertain: raw.is_first_uncertain != 0,
        })
    }

    /// Whether this process has submitted that message, and knows it to be committed. It also works after the stop.
    pub fn is_committed(&self, number: u64) -> bool {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_publisher_is_committed(self.raw, number) != 0 }
    }

    /// Withdraws submitted messages, unless a leader has already put them in order. Each is later either committed, or
    /// reported by [`EventKind::SubmissionsDropped`](crate::EventKind::SubmissionsDropped).
    pub fn withdraw(&self, numbers: RangeInclusive<u64>) -> Result<()> {
        self.node.check_no_claim()?;
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_publisher_withdraw(self.raw, *numbers.start(), *numbers.end()) })
    }

    /// With [`PublishOptions::service`], says that the following messages are the results of `cause`, which is usually
    /// the number of the message that is being handled. Causes never decrease.
    pub fn set_cause(&self, cause: u64) -> Result<()> {
        self.node.check_no_claim()?;
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_publisher_set_cause(self.raw, cause) })
    }

    /// With [`PublishOptions::service`], names the replicated topic whose message numbers are the causes. Call it
    /// before the first [`set_cause`](Self::set_cause). You need it only if this node reads several replicated topics
    /// besides that of the results, and has not loaded the snapshot of exactly one.
    pub fn set_input(&self, topic: &str) -> Result<()> {
        self.node.check_no_claim()?;
        let topic = c_string("the topic", topic)?;
        // SAFETY: the handle is valid, and the string outlives the call.
        check(unsafe { sys::bowline_publisher_set_input(self.raw, topic.as_ptr()) })
    }

    /// Why the journal is not accepting messages, unless it works.
    pub fn journal_error(&self) -> Result<Option<String>> {
        // SAFETY: `buffer` has `size` bytes.
        let text = convert::read_text(|buffer, size, out| unsafe {
            sys::bowline_publisher_journal_error(self.raw, buffer, size, out)
        })?;
        Ok(Some(text).filter(|text| !text.is_empty()))
    }

    /// The topic's subscribers, as of the last poll.
    pub fn subscribers(&self) -> Result<Vec<SubscriberStatus>> {
        let copy = |it: &sys::bowline_subscriber_status| SubscriberStatus {
            name: Peer::new(&self.node, it.peer).name().to_owned(),
            handled: it.handled,
            up: it.up != 0,
            holds: it.holds != 0,
            shares_log: it.shares_log != 0,
            // SAFETY: `it` is the library's own struct.
            missed: unsafe { sys::bowline_subscriber_missed(it) },
        };
        // SAFETY: the handle is valid.
        convert::list(
            |on_each, context| unsafe { sys::bowline_publisher_subscribers(self.raw, on_each, context) },
            copy,
        )
    }
}

impl fmt::Debug for Publisher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Publisher").field(&self.name()).finish()
    }
}
