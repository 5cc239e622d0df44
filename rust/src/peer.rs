use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::time::Duration;
use std::{fmt, mem};

use crate::convert::{self, numbered};
use crate::error::{Error, Result, check};
use crate::node::Node;
use crate::{Sender, sys};

/// Another node, or this one. The handle is cheap to clone.
#[derive(Clone)]
pub struct Peer {
    pub(crate) node: Rc<Node>,
    pub(crate) raw: *mut sys::bowline_peer,
}

/// A peer's status as of the last poll. In the numbers of messages, 0 means that there has been none.
///
/// `acknowledged` and `handled` also advance past lost messages, but only after a poll has reported them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PeerStatus {
    /// Whether the handshake is complete and the peer responds.
    pub up: bool,
    /// The last message that a send has accepted.
    pub sent: u64,
    /// All messages up to this one have reached the peer's process. They can still be reported.
    pub acknowledged: u64,
    /// All messages up to this one have reached the peer's application.
    pub handled: u64,
    /// The last message from the peer that this application has received.
    pub delivered: u64,
    /// Packets that are waiting to be sent.
    pub queued_packets: u64,
    /// Packets that were sent and are not yet acknowledged.
    pub in_flight_packets: u64,
    /// Data packets, including retransmissions.
    pub packets_sent: u64,
    /// Data packets that were retransmitted.
    pub retransmits: u64,
    /// Acknowledgements from the peer.
    pub acks_received: u64,
    /// The smoothed round-trip time, once it has been measured.
    pub srtt: Option<Duration>,
}

impl Peer {
    #[inline]
    pub(crate) fn new(node: &Rc<Node>, raw: *mut sys::bowline_peer) -> Self {
        Self { node: Rc::clone(node), raw }
    }

    /// The peer's name.
    pub fn name(&self) -> &str {
        // SAFETY: the name lives as long as the node.
        unsafe { convert::name(sys::bowline_peer_name(self.raw)) }
    }

    /// Queues a message, which the next poll transmits, and returns its number. The call never blocks.
    ///
    /// A rejected message gets no number. After [`BackPressured`](crate::ErrorKind::BackPressured), poll and try again.
    #[inline]
    pub fn send(&self, message: impl AsRef<[u8]>) -> Result<u64> {
        let bytes = message.as_ref();
        self.node.check_no_claim()?;
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe { sys::bowline_peer_send(self.raw, bytes.as_ptr().cast(), bytes.len(), out) })
    }

    /// Like [`send`](Self::send), but transmits the message without waiting for the next poll.
    #[inline]
    pub fn send_now(&self, message: impl AsRef<[u8]>) -> Result<u64> {
        let bytes = message.as_ref();
        self.node.check_no_claim()?;
        // SAFETY: the library copies the bytes.
        numbered(|out| unsafe { sys::bowline_peer_send_now(self.raw, bytes.as_ptr().cast(), bytes.len(), out) })
    }

    /// Sends without a copy: claims `length` bytes of the outgoing packet or log, and has `fill` write the message there.
    /// `length` is at most [`claim_max`](Self::claim_max).
    ///
    /// The bytes have old content, so write all of them. If `fill` panics, nothing is sent. While it runs, the calls of
    /// the engine and its handles that could end the claim return [`WrongState`](crate::ErrorKind::WrongState).
    #[inline]
    pub fn send_with(&self, length: usize, fill: impl FnOnce(&mut [u8])) -> Result<u64> {
        self.try_send_with(length, |bytes| {
            fill(bytes);
            Ok(())
        })
    }

    /// Like [`send_with`](Self::send_with), but sends nothing if `fill` returns an error.
    #[inline]
    pub fn try_send_with<E: From<Error>>(
        &self,
        length: usize,
        fill: impl FnOnce(&mut [u8]) -> Result<(), E>,
    ) -> Result<u64, E> {
        // SAFETY: the claim has `length` bytes.
        unsafe {
            let claim = |data| sys::bowline_peer_try_claim(self.raw, length, data);
            let commit = |out| sys::bowline_peer_commit(self.raw, out);
            self.node.send_claimed(length, claim, fill, commit, || sys::bowline_peer_abandon(self.raw))
        }
    }

    /// The largest length that [`send_with`](Self::send_with) accepts now. In inline mode, a claim must fit in a packet.
    pub fn claim_max(&self) -> usize {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_peer_claim_max(self.raw) }
    }

    /// Passes the queued messages to the device now, as far as the windows allow.
    #[inline]
    pub fn transmit(&self) -> Result<()> {
        self.node.check_no_claim()?;
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_peer_transmit(self.raw) })
    }

    /// Warms the CPU's caches with a dry run of sending `message`. Nothing is sent.
    pub fn warm(&self, message: impl AsRef<[u8]>) -> Result<()> {
        let bytes = message.as_ref();
        self.node.check_no_claim()?;
        // SAFETY: the library copies the bytes.
        check(unsafe { sys::bowline_peer_warm(self.raw, bytes.as_ptr().cast(), bytes.len()) })
    }

    /// Withdraws a message that has not been transmitted. Returns whether a poll is going to report it as undelivered.
    pub fn withdraw(&self, number: u64) -> Result<bool> {
        self.node.check_no_claim()?;
        let mut withdrawn = 0;
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_peer_withdraw(self.raw, number, &mut withdrawn) }).map(|()| withdrawn != 0)
    }

    /// Opens a queue through which another thread can send to this peer. `queue_bytes` is a power of two from 4 KiB to
    /// 1 GiB. One message can take up to a quarter of it.
    pub fn open_sender(&self, queue_bytes: usize) -> Result<Sender> {
        self.node.check_no_claim()?;
        // SAFETY: the handle is valid.
        Sender::open(|out| unsafe { sys::bowline_peer_open_sender(self.raw, queue_bytes, out) })
    }

    /// How far the messages to and from this peer have got.
    pub fn status(&self) -> Result<PeerStatus> {
        self.node.check_no_claim()?;
        let mut raw =
            sys::bowline_peer_status { size: mem::size_of::<sys::bowline_peer_status>(), ..Default::default() };
        // SAFETY: `size` is set.
        check(unsafe { sys::bowline_peer_get_status(self.raw, &mut raw) })?;
        Ok(PeerStatus {
            up: raw.up != 0,
            sent: raw.sent,
            acknowledged: raw.acknowledged,
            handled: raw.handled,
            delivered: raw.delivered,
            queued_packets: raw.queued_packets,
            in_flight_packets: raw.in_flight_packets,
            packets_sent: raw.packets_sent,
            retransmits: raw.retransmits,
            acks_received: raw.acks_received,
            srtt: (raw.srtt_ns > 0).then(|| Duration::from_nanos(raw.srtt_ns.unsigned_abs())),
        })
    }
}

impl PartialEq for Peer {
    fn eq(&self, other: &Self) -> bool {
        self.raw == other.raw
    }
}

impl Eq for Peer {}

impl Hash for Peer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.raw.hash(state);
    }
}

impl fmt::Debug for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Peer").field(&self.name()).finish()
    }
}
