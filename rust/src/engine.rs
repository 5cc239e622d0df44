use std::collections::BTreeMap;
use std::os::unix::io::BorrowedFd;
use std::rc::Rc;
use std::time::Duration;
use std::{fmt, ptr};

use crate::convert::{self, CStrings, c_string, create, nanoseconds};
use crate::error::{Error, ErrorKind, Result, check};
use crate::node::Node;
use crate::poll::{Item, with_handler};
use crate::{
    Config, Peer, Position, PublishOptions, Publisher, Snapshot, SubscribeOptions, Subscription, SubscriptionId, Waker,
    snapshot, sys,
};

/// A running node. It belongs to the thread that has started it, and so do its handles.
///
/// Dropping the engine stops it without reading any more messages, which their senders then report as undelivered.
/// Call [`stop`](Self::stop) to read them. Handles may outlive the engine: their calls return [`ErrorKind::Closed`].
/// If a [`HeldMessage`](crate::HeldMessage) exists, the stop is put off until all handles have been dropped.
pub struct Engine {
    pub(crate) node: Rc<Node>,
}

impl Engine {
    /// Starts a node. A process can run one engine at a time on DPDK, and any number on `host` and `udp`.
    pub fn start(config: &Config) -> Result<Self> {
        Node::start(config).map(|node| Self { node: Rc::new(node) })
    }

    /// Looks up a peer, or this node, by name.
    pub fn peer(&self, name: &str) -> Result<Peer> {
        let name = c_string("the name", name)?;
        // SAFETY: the string outlives the call.
        let raw = create(|out| unsafe { sys::bowline_engine_peer(self.node.raw, name.as_ptr(), out) })?;
        Ok(Peer::new(&self.node, raw))
    }

    /// The peers that are configured or have been discovered, without this node.
    pub fn peers(&self) -> Vec<Peer> {
        // SAFETY: the function takes any index.
        let peers = (0..).map(|index| unsafe { sys::bowline_engine_peer_at(self.node.raw, index) });
        peers.take_while(|raw| !raw.is_null()).map(|raw| Peer::new(&self.node, raw)).collect()
    }

    /// Opens a topic for publishing, with the default options.
    pub fn publish(&self, topic: &str) -> Result<Publisher> {
        self.publish_with(topic, &PublishOptions::new())
    }

    /// Opens a topic for publishing. It exists until [`Publisher::close`] or the stop, even without a handle.
    pub fn publish_with(&self, topic: &str, options: &PublishOptions) -> Result<Publisher> {
        Publisher::open(&self.node, topic, options)
    }

    /// A new handle of the topic that this node has last opened under that name.
    pub fn publisher(&self, topic: &str) -> Option<Publisher> {
        self.node.publishers.borrow().get(topic).map(|&raw| Publisher::new(&self.node, raw))
    }

    /// Subscribes with the default options.
    pub fn subscribe(&self, pattern: &str) -> Result<Subscription> {
        self.subscribe_with(pattern, &SubscribeOptions::new())
    }

    /// Subscribes to every topic that matches `pattern`, in which `*` matches one part of a name, and a final `>` one or
    /// more. The subscription lasts until [`Subscription::cancel`] or the stop, even without a handle.
    pub fn subscribe_with(&self, pattern: &str, options: &SubscribeOptions) -> Result<Subscription> {
        Subscription::open(&self.node, pattern, options)
    }

    /// A new handle of a subscription, unless that has been cancelled.
    pub fn subscription(&self, id: SubscriptionId) -> Option<Subscription> {
        self.node.subscriptions.borrow().contains_key(&id).then(|| Subscription::new(&self.node, id))
    }

    /// Hands this node's replica the program's state after all messages before `position`, whose `publisher` is
    /// ignored. The call copies the state and does not wait for the disk, so a handler may make it.
    pub fn save_snapshot(&self, position: &Position, state: impl AsRef<[u8]>) -> Result<()> {
        snapshot::save(&self.node, position, state.as_ref())
    }

    /// The same without the copy, during which the node's replicas commit nothing. Use it for a large state.
    pub fn save_snapshot_without_copy(&self, position: &Position, state: Vec<u8>) -> Result<()> {
        snapshot::save_without_copy(&self.node, position, state)
    }

    /// From now on, each saved snapshot of the topic gets the event `SnapshotStored` or `SnapshotDiscarded`.
    pub fn report_snapshots(&self, topic: &str) -> Result<()> {
        snapshot::report(&self.node, topic)
    }

    /// The newest undamaged snapshot of a replicated topic. Until this node's replica has caught up and has that, the
    /// call returns `None`: poll, and call it again.
    pub fn load_snapshot(&self, topic: &str) -> Result<Option<Snapshot>> {
        snapshot::load(&self.node, topic)
    }

    /// Runs the engine once, and passes up to 256 messages and events to `handler`, in order. Returns their number.
    ///
    /// The handler may send, publish and subscribe. If it polls, waits or stops, it gets [`ErrorKind::WrongState`].
    ///
    /// # Panics
    /// A panic of the handler ends the poll, and continues in the caller. Its item counts as delivered, and the next
    /// poll continues with the following one.
    #[inline]
    pub fn poll(&self, handler: impl FnMut(Item<'_>)) -> Result<usize> {
        self.poll_at_most(256, handler)
    }

    /// Like [`poll`](Self::poll), with another limit.
    #[inline]
    pub fn poll_at_most(&self, limit: usize, handler: impl FnMut(Item<'_>)) -> Result<usize> {
        let mut count = 0;
        // SAFETY: the handler outlives the call.
        with_handler(&self.node, handler, |raw| unsafe {
            sys::bowline_engine_poll(self.node.raw, raw, limit, &mut count)
        })?;
        Ok(count)
    }

    /// Call this from a handler to end the poll after the current item. The other items are kept for the next poll.
    pub fn break_poll(&self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_engine_break_poll(self.node.raw) })
    }

    /// Sleeps until a poll has work, a [`Waker`] is used, or a signal arrives.
    pub fn wait(&self) -> Result<()> {
        self.wait_ns(-1).map(drop)
    }

    /// Like [`wait`](Self::wait), with a timeout. Returns whether a poll has work.
    pub fn wait_for(&self, timeout: Duration) -> Result<bool> {
        self.wait_ns(nanoseconds(timeout))
    }

    fn wait_ns(&self, timeout_ns: i64) -> Result<bool> {
        self.node.check_no_claim()?;
        let mut ready = 0;
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_engine_wait(self.node.raw, timeout_ns, &mut ready) }).map(|()| ready != 0)
    }

    /// A file descriptor for an event loop. Poll the engine whenever it is readable, and do not read from it.
    ///
    /// It is level-triggered. An edge-triggered loop, such as Tokio or mio, must therefore keep polling until
    /// `wait_for(Duration::ZERO)` returns `false`.
    pub fn descriptor(&self) -> Result<BorrowedFd<'_>> {
        self.node.check_no_claim()?;
        let mut fd = -1;
        // SAFETY: the descriptor stays open until the engine is destroyed.
        unsafe { check(sys::bowline_engine_descriptor(self.node.raw, &mut fd)).map(|()| BorrowedFd::borrow_raw(fd)) }
    }

    /// Creates a handle with which other threads can end a wait, or ask for a stop.
    pub fn waker(&self) -> Result<Waker> {
        // SAFETY: the handle is valid.
        create(|out| unsafe { sys::bowline_engine_open_waker(self.node.raw, out) }).map(Waker::new)
    }

    /// Whether `bowline ctl stop` or [`Waker::request_stop`] has asked the program to stop. The engine rejects that
    /// command until the program has called this function.
    pub fn stop_requested(&self) -> bool {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_engine_stop_requested(self.node.raw) != 0 }
    }

    /// Shuts the engine down. It waits up to `linger` for the peers to handle its messages. It then passes to `handler`
    /// all messages that it has acknowledged, and the reports of its own lost ones. A second stop does nothing.
    ///
    /// # Panics
    /// If the handler panics, it is still given the other items. The first panic continues after the stop.
    pub fn stop(&self, linger: Duration, handler: impl FnMut(Item<'_>)) -> Result<()> {
        // SAFETY: the handler outlives the call. The library refuses it while any message is borrowed.
        with_handler(&self.node, handler, |raw| unsafe {
            sys::bowline_engine_stop(self.node.raw, raw, nanoseconds(linger))
        })
    }

    /// Prepares the engine to move to another thread. An engine in inline mode does not run until it is attached, so do
    /// that within `suspect_after`.
    ///
    /// Handles cannot move, so drop them first. Otherwise the call fails, and gives the engine back. The other thread
    /// gets new ones from [`peer`](Self::peer), [`publisher`](Self::publisher) and [`subscription`](Self::subscription).
    /// Senders and wakers stay valid.
    pub fn detach(self) -> Result<Detached, (Self, Error)> {
        if self.node.is_simulated {
            let text = "an engine of a world cannot move to another thread: poll it in its program's step";
            return Err((self, Error::new(ErrorKind::WrongState, text)));
        }
        let handles = Rc::strong_count(&self.node) - 1;
        if handles > 0 {
            let text = format!(
                "the engine has {handles} peers, publishers, subscriptions, requests or held messages: drop them first"
            );
            return Err((self, Error::new(ErrorKind::WrongState, text)));
        }
        // SAFETY: nothing else on this thread refers to the engine.
        match check(unsafe { sys::bowline_engine_detach(self.node.raw) }) {
            Ok(()) => Ok(Detached(self)),
            Err(error) => Err((self, error)),
        }
    }

    /// Sets the view to the named peers and this node. Requires `views = "external"`.
    /// [`EventKind::ViewChanged`](crate::EventKind::ViewChanged) says when that has taken effect.
    pub fn install_view(&self, names: &[&str]) -> Result<()> {
        let names = CStrings::new("a name", names)?;
        // SAFETY: the strings outlive the call.
        check(unsafe { sys::bowline_engine_install_view(self.node.raw, names.pointers.as_ptr(), names.pointers.len()) })
    }

    /// The engine's counters, for diagnostics and tests. The call is expensive.
    pub fn counters(&self) -> Result<BTreeMap<String, u64>> {
        self.node.check_no_claim()?;
        // SAFETY: the names are copied before they are freed.
        unsafe {
            let raw = create(|out| sys::bowline_engine_counters(self.node.raw, out))?;
            let counter = |at| {
                (convert::name(sys::bowline_counters_name(raw, at)).to_owned(), sys::bowline_counters_value(raw, at))
            };
            let all = (0..sys::bowline_counters_count(raw)).map(counter).collect();
            sys::bowline_counters_free(raw);
            Ok(all)
        }
    }

    /// A one-line description of the device.
    pub fn describe(&self) -> String {
        // SAFETY: the string lives as long as the engine.
        unsafe { convert::owned_text(sys::bowline_engine_describe(self.node.raw)) }.unwrap_or_default()
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        // If this is refused or left out, dropping the last handle stops the engine.
        if self.node.check_no_claim().is_ok() {
            // SAFETY: the library refuses the call while any message is borrowed, and while the engine is detached.
            unsafe { sys::bowline_engine_stop(self.node.raw, ptr::null(), nanoseconds(Duration::from_secs(1))) };
        }
    }
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Engine").field(&self.describe()).finish()
    }
}

/// An engine on its way to another thread: see [`Engine::detach`]. Dropping it is like dropping the engine.
#[derive(Debug)]
pub struct Detached(Engine);

// SAFETY: it has the only `Rc` of the node, and the library lets any thread attach a detached engine.
unsafe impl Send for Detached {}

impl Detached {
    /// Makes the calling thread the engine's owner.
    pub fn attach(self) -> Result<Engine> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_engine_attach(self.0.node.raw) }).map(|()| self.0)
    }
}
