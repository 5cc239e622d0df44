use std::fmt;
use std::rc::Rc;
use std::time::SystemTime;

use crate::convert::{self, create, system_time};
use crate::error::Result;
use crate::node::Node;
use crate::{Peer, SubscriptionId, sys};

/// A received message, read in place. Copy its bytes or [`hold`](Self::hold) it to use it after the handler.
#[derive(Clone, Copy)]
pub struct Message<'a> {
    pub(crate) node: &'a Rc<Node>,
    pub(crate) raw: &'a sys::bowline_message,
}

/// Who has submitted a message of a replicated topic.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Submission {
    name: [u8; 64],
    number: u64,
}

impl Submission {
    /// Nothing if the name is empty.
    pub(crate) fn named(submitter: &[u8], number: u64) -> Option<Self> {
        let mut name = [0; 64];
        name[..63].iter_mut().zip(submitter).for_each(|(to, from)| *to = *from);
        (!submitter.is_empty()).then_some(Self { name, number })
    }

    /// The name of the submitting node, or `service`, a space and the name of a service.
    pub fn submitter(&self) -> &str {
        // SAFETY: the library has ended the name with a NUL.
        unsafe { convert::name(self.name.as_ptr().cast()) }
    }

    /// The number that the submitter has given the message.
    pub fn number(&self) -> u64 {
        self.number
    }
}

impl fmt::Debug for Submission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Submission").field("submitter", &self.submitter()).field("number", &self.number).finish()
    }
}

/// Calls a function that returns whether it has stored a value.
#[inline]
fn optional<T: Default>(call: impl FnOnce(*mut T) -> i32) -> Option<T> {
    let mut value = T::default();
    (call(&mut value) != 0).then_some(value)
}

/// What [`Message`] and [`HeldMessage`] get from functions of the same form. `self.raw` is valid while `self` exists.
macro_rules! properties {
    (
        $subscription:ident, $epoch:ident, $key:ident, $initial:ident, $retires:ident, $sent:ident, $arrived:ident,
        $submitter:ident, $submitted:ident
    ) => {
        /// The subscription that the message belongs to. If several match its topic, that is the earliest one.
        #[inline]
        pub fn subscription(&self) -> Option<SubscriptionId> {
            // SAFETY: the message is valid.
            SubscriptionId::new(unsafe { sys::$subscription(self.raw) })
        }

        /// The epoch of the publisher's topic log, or 0 for a unicast message.
        #[inline]
        pub fn epoch(&self) -> u64 {
            // SAFETY: the message is valid.
            unsafe { sys::$epoch(self.raw) }
        }

        /// The message key.
        #[inline]
        pub fn key(&self) -> Option<u64> {
            // SAFETY: the message is valid.
            optional(|out| unsafe { sys::$key(self.raw, out) })
        }

        /// Whether this is the newest message of its key from before this node began to read that key. Its number may
        /// then be lower than that of the previous message.
        #[inline]
        pub fn is_initial_value(&self) -> bool {
            // SAFETY: the message is valid.
            unsafe { sys::$initial(self.raw) != 0 }
        }

        /// Whether this is the last message of its key. See [`Publisher::retire_key`](crate::Publisher::retire_key).
        #[inline]
        pub fn retires_key(&self) -> bool {
            // SAFETY: the message is valid.
            unsafe { sys::$retires(self.raw) != 0 }
        }

        /// When the message was sent, by the publisher's clock, if its topic has timestamps.
        pub fn send_time(&self) -> Option<SystemTime> {
            // SAFETY: the message is valid.
            optional(|out| unsafe { sys::$sent(self.raw, out) }).map(system_time)
        }

        /// When the message arrived, with the setting `arrival_times`.
        pub fn arrival_time(&self) -> Option<SystemTime> {
            // SAFETY: the message is valid.
            optional(|out| unsafe { sys::$arrived(self.raw, out) }).map(system_time)
        }

        /// Who has submitted the message, if its topic is replicated.
        pub fn submission(&self) -> Option<Submission> {
            let mut name = [0; 64];
            // SAFETY: the message is valid, and the library writes at most 64 bytes.
            let number = unsafe { sys::$submitter(self.raw, name.as_mut_ptr().cast()) };
            (number != 0).then_some(Submission { name, number })
        }

        /// When the submitter has sent the message, by its own clock, if it has `timestamps` or `expire_after`.
        pub fn submission_time(&self) -> Option<SystemTime> {
            // SAFETY: the message is valid.
            optional(|out| unsafe { sys::$submitted(self.raw, out) }).map(system_time)
        }
    };
}

impl<'a> Message<'a> {
    /// The payload.
    #[inline]
    pub fn bytes(&self) -> &'a [u8] {
        // SAFETY: the bytes are valid until the handler returns.
        unsafe { convert::bytes(self.raw.data, self.raw.length) }
    }

    /// The sender or publisher.
    #[inline]
    pub fn peer(&self) -> Peer {
        Peer::new(self.node, self.raw.peer)
    }

    /// The message's number in the sender's stream or in the topic, from 1.
    #[inline]
    pub fn number(&self) -> u64 {
        self.raw.number
    }

    /// The name of the message's topic, or `None` for a unicast message.
    #[inline]
    pub fn topic(&self) -> Option<&'a str> {
        // SAFETY: the name lives as long as the node.
        unsafe { convert::optional_name(sys::bowline_message_topic(self.raw)) }
    }

    properties!(
        bowline_message_subscription,
        bowline_message_epoch,
        bowline_message_key,
        bowline_message_is_initial_value,
        bowline_message_retires_key,
        bowline_message_send_time,
        bowline_message_arrival_time,
        bowline_message_submitter,
        bowline_message_submission_time
    );

    /// Retains the message after the handler. Up to `held_max` messages can be retained.
    pub fn hold(&self) -> Result<HeldMessage> {
        // SAFETY: the message is valid.
        let raw = create(|out| unsafe { sys::bowline_message_hold(self.raw, out) })?;
        Ok(HeldMessage { raw, peer: self.peer() })
    }
}

impl fmt::Debug for Message<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut out = f.debug_struct("Message");
        out.field("peer", &self.peer()).field("topic", &self.topic()).field("number", &self.number());
        out.field("length", &self.bytes().len()).finish_non_exhaustive()
    }
}

/// A message that outlives its handler. The engine cannot begin to stop until it has been dropped. One that
/// [`Engine::stop`](crate::Engine::stop) has delivered is a copy, and stays valid.
#[derive(Debug)]
pub struct HeldMessage {
    raw: *mut sys::bowline_held_message,
    peer: Peer,
}

impl HeldMessage {
    /// The payload.
    pub fn bytes(&self) -> &[u8] {
        // SAFETY: the bytes are valid until the message is released.
        unsafe { convert::bytes(sys::bowline_held_message_data(self.raw), sys::bowline_held_message_length(self.raw)) }
    }

    /// The sender or publisher.
    pub fn peer(&self) -> Peer {
        self.peer.clone()
    }

    /// The message's number in the sender's stream or in the topic, from 1.
    pub fn number(&self) -> u64 {
        // SAFETY: the message is valid.
        unsafe { sys::bowline_held_message_number(self.raw) }
    }

    /// The name of the message's topic, or `None` for a unicast message.
    pub fn topic(&self) -> Option<&str> {
        // SAFETY: the name lives as long as the node.
        unsafe { convert::optional_name(sys::bowline_held_message_topic(self.raw)) }
    }

    properties!(
        bowline_held_message_subscription,
        bowline_held_message_epoch,
        bowline_held_message_key,
        bowline_held_message_is_initial_value,
        bowline_held_message_retires_key,
        bowline_held_message_send_time,
        bowline_held_message_arrival_time,
        bowline_held_message_submitter,
        bowline_held_message_submission_time
    );
}

impl Drop for HeldMessage {
    fn drop(&mut self) {
        // SAFETY: `peer` still keeps the node, and this is its thread.
        unsafe { sys::bowline_held_message_release(self.raw) };
    }
}
