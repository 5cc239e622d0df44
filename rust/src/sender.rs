use std::ops::RangeInclusive;
use std::time::Duration;

use crate::convert::{create, nanoseconds, numbered};
use crate::error::{Result, check};
use crate::{Certainty, sys};

/// A queue through which another thread sends to a peer or publishes on a topic. The engine's polls empty it.
///
/// A sender numbers its own messages from 1. It may outlive the engine. After it is dropped, its messages are still sent.
#[derive(Debug)]
pub struct Sender {
    raw: *mut sys::bowline_sender,
}

// SAFETY: any thread may use a sender, one at a time.
unsafe impl Send for Sender {}

/// Messages of a [`Sender`] that the engine has given up.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// Their numbers.
    pub numbers: RangeInclusive<u64>,
    /// Whether they may have been received.
    pub certainty: Certainty,
}

impl Sender {
    pub(crate) fn open(call: impl FnOnce(*mut *mut sys::bowline_sender) -> u32) -> Result<Self> {
        create(call).map(|raw| Self { raw })
    }

    /// Queues a message and returns its number. The call never blocks.
    #[inline]
    pub fn send(&mut self, message: impl AsRef<[u8]>) -> Result<u64> {
        self.send_within(message, Duration::ZERO)
    }

    /// Like [`send`](Self::send), but sleeps for up to `timeout` while the queue is full. On the engine's own thread,
    /// it does not sleep.
    #[inline]
    pub fn send_within(&mut self, message: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        let (bytes, timeout) = (message.as_ref(), nanoseconds(timeout));
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe {
            sys::bowline_sender_send_within(self.raw, bytes.as_ptr().cast(), bytes.len(), timeout, out)
        })
    }

    /// Like [`send`](Self::send), with a message key. Only topics have those.
    #[inline]
    pub fn send_keyed(&mut self, key: u64, message: impl AsRef<[u8]>) -> Result<u64> {
        self.send_keyed_within(key, message, Duration::ZERO)
    }

    /// Like [`send_within`](Self::send_within), with a message key.
    #[inline]
    pub fn send_keyed_within(&mut self, key: u64, message: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        let (bytes, timeout) = (message.as_ref(), nanoseconds(timeout));
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe {
            sys::bowline_sender_send_keyed_within(self.raw, key, bytes.as_ptr().cast(), bytes.len(), timeout, out)
        })
    }

    /// Like [`send_keyed_within`](Self::send_keyed_within), for the last message of a key. See
    /// [`Publisher::retire_key`](crate::Publisher::retire_key).
    pub fn retire_key(&mut self, key: u64, last_message: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        let (bytes, timeout) = (last_message.as_ref(), nanoseconds(timeout));
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe {
            sys::bowline_sender_retire_key(self.raw, key, bytes.as_ptr().cast(), bytes.len(), timeout, out)
        })
    }

    /// Takes the next report, if there is one.
    pub fn take_report(&mut self) -> Result<Option<Report>> {
        let (mut first, mut last, mut certainty) = (0, 0, 0);
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_sender_take_report(self.raw, &mut first, &mut last, &mut certainty) })?;
        Ok((first != 0).then(|| Report { numbers: first..=last, certainty: Certainty::from_raw(certainty) }))
    }

    /// Like [`PeerStatus::acknowledged`](crate::PeerStatus::acknowledged). It passes a lost message only after
    /// [`take_report`](Self::take_report) has returned it.
    pub fn acknowledged(&self) -> u64 {
        // SAFETY: the handle is valid, and the type is not Sync.
        unsafe { sys::bowline_sender_acknowledged(self.raw) }
    }

    /// Like [`acknowledged`](Self::acknowledged), for the messages that the receiving application has had.
    pub fn handled(&self) -> u64 {
        // SAFETY: the handle is valid, and the type is not Sync.
        unsafe { sys::bowline_sender_handled(self.raw) }
    }
}

impl Drop for Sender {
    fn drop(&mut self) {
        // SAFETY: the handle is not used again.
        unsafe { sys::bowline_sender_close(self.raw) }
    }
}
