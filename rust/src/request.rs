use std::cell::{Cell, RefCell};
use std::collections::{HashMap, VecDeque};
use std::os::raw::c_void;
use std::rc::Rc;
use std::time::Duration;
use std::{fmt, ptr};

use crate::convert::{self, create, nanoseconds, numbered};
use crate::error::{Error, ErrorKind, Result, check};
use crate::node::Node;
use crate::{Certainty, Engine, Item, Message, Peer, sys};

/// A request as the server sees it: see [`Message::request`]. Keep it to answer after the handler has returned.
#[derive(Clone, Debug)]
pub struct Request {
    peer: Peer,
    id: u64,
}

impl<'a> Message<'a> {
    /// The request and its body, if this message is a request.
    pub fn request(&self) -> Option<(Request, &'a [u8])> {
        let (mut id, mut body) = (0, sys::bowline_piece { data: ptr::null(), length: 0 });
        // SAFETY: the message is valid, and the body is a part of its bytes.
        unsafe {
            sys::bowline_message_request(self.raw, &mut id, &mut body);
            (id != 0).then(|| (Request { peer: self.peer(), id }, convert::bytes(body.data, body.length)))
        }
    }
}

impl Request {
    /// The client.
    pub fn peer(&self) -> Peer {
        self.peer.clone()
    }

    /// Sends the reply. If there is no room now, the engine keeps a copy for a later poll, up to 64 MiB for each peer.
    pub fn answer(&self, body: impl AsRef<[u8]>) -> Result<()> {
        let bytes = body.as_ref();
        self.peer.node.check_no_claim()?;
        // SAFETY: the library copies the bytes.
        check(unsafe { sys::bowline_peer_answer(self.peer.raw, self.id, bytes.as_ptr().cast(), bytes.len()) })
    }
}

library_enum! {
    /// How a request has ended.
    Outcome, {
        /// The reply has arrived.
        Answered = 0,
        /// The request's deadline has passed.
        TimedOut = 1,
        /// [`Requests::cancel`] was called.
        Cancelled = 2,
        /// The peer has stopped, restarted or left, or the request's delivery is uncertain.
        PeerDown = 3,
        /// The request was reported as undelivered.
        Undelivered = 4,
    }
}

/// The end of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reply {
    /// What [`Requests::send`] has returned.
    pub id: u64,
    /// How the request has ended.
    pub outcome: Outcome,
    /// The body of the reply. It is empty unless the request was answered.
    pub bytes: Vec<u8>,
    /// For a request that was not answered. After [`Certainty::Undelivered`], it is safe to send it again.
    pub certainty: Certainty,
}

/// The context of one request's callback.
struct Open {
    id: Cell<u64>,
    table: *const sys::bowline_requests,
    replies: Rc<RefCell<VecDeque<Reply>>>,
}

unsafe extern "C" fn on_reply(context: *mut c_void, outcome: u32, data: *const c_void, length: usize) {
    // SAFETY: `Requests` keeps the context until this reply is taken, and the bytes are valid until this returns.
    unsafe {
        let open = &*context.cast::<Open>();
        open.replies.borrow_mut().push_back(Reply {
            id: open.id.get(),
            outcome: Outcome::from_raw(outcome),
            bytes: convert::bytes(data, length).to_vec(),
            certainty: Certainty::from_raw(sys::bowline_requests_certainty(open.table)),
        });
    }
}

/// A client's open requests to any peers of one engine. Each request that is accepted ends in exactly one [`Reply`].
///
/// Pass every item of a poll to [`on_item`](Self::on_item). After each poll, call [`take_reply`](Self::take_reply) until
/// it returns `None`.
pub struct Requests {
    node: Rc<Node>,
    raw: *mut sys::bowline_requests,
    open: HashMap<u64, Rc<Open>>,
    replies: Rc<RefCell<VecDeque<Reply>>>,
}

impl Requests {
    /// Allows up to `open_max` open requests. At that limit, a send returns [`ErrorKind::BackPressured`].
    pub fn new(engine: &Engine, open_max: usize) -> Result<Self> {
        // SAFETY: `out` is valid.
        let raw = create(|out| unsafe { sys::bowline_requests_create(open_max, out) })?;
        Ok(Self { node: Rc::clone(&engine.node), raw, open: HashMap::new(), replies: Rc::default() })
    }

    /// Sends a request like [`Peer::send`], and returns its id. With `Duration::MAX`, it does not time out.
    pub fn send(&mut self, peer: &Peer, body: impl AsRef<[u8]>, timeout: Duration) -> Result<u64> {
        let bytes = body.as_ref();
        self.node.check_no_claim()?;
        if !Rc::ptr_eq(&peer.node, &self.node) {
            let text = format!("peer '{}' belongs to another engine: give each engine its own Requests", peer.name());
            return Err(Error::new(ErrorKind::Misuse, text));
        }
        let open = Rc::new(Open { id: Cell::new(0), table: self.raw, replies: Rc::clone(&self.replies) });
        let (data, timeout, context) = (bytes.as_ptr().cast(), nanoseconds(timeout), Rc::as_ptr(&open) as *mut c_void);
        // SAFETY: the library copies the bytes, and uses the context only in a later call.
        let id = numbered(|out| unsafe {
            sys::bowline_requests_send(self.raw, peer.raw, data, bytes.len(), timeout, on_reply, context, out)
        })?;
        open.id.set(id);
        self.open.insert(id, open);
        Ok(id)
    }

    /// Ends a request with [`Outcome::Cancelled`]. Returns [`ErrorKind::WrongState`] if it has ended already.
    pub fn cancel(&mut self, id: u64) -> Result<()> {
        self.node.check_no_claim()?;
        // SAFETY: the table is valid.
        check(unsafe { sys::bowline_requests_cancel(self.raw, id) })
    }

    /// Ends the requests that the item concerns. Returns whether it is a reply, even one that has come too late.
    ///
    /// # Panics
    /// If it is called while a claim is being filled, or if the library runs out of memory.
    pub fn on_item(&mut self, item: Item<'_>) -> bool {
        let mut is_reply = 0;
        // SAFETY: the item is valid, and no claim is open that a withdrawal could end.
        let pass_on = |()| unsafe {
            check(match item {
                Item::Message(it) => sys::bowline_requests_on_message(self.raw, it.raw, &mut is_reply),
                Item::Event(it) => sys::bowline_requests_on_event(self.raw, it.raw),
            })
        };
        self.node.check_no_claim().and_then(pass_on).expect("Requests::on_item");
        is_reply != 0
    }

    /// The next request that has ended, which includes those whose deadline has passed.
    pub fn take_reply(&mut self) -> Result<Option<Reply>> {
        self.node.check_no_claim()?;
        // SAFETY: the table is valid.
        check(unsafe { sys::bowline_requests_expire(self.raw) })?;
        let reply = self.replies.borrow_mut().pop_front();
        if let Some(reply) = &reply {
            self.open.remove(&reply.id);
        }
        Ok(reply)
    }

    /// How long [`Engine::wait_for`] may sleep before [`take_reply`](Self::take_reply) has work.
    pub fn time_left(&self) -> Duration {
        if !self.replies.borrow().is_empty() {
            return Duration::ZERO;
        }
        // SAFETY: the table is valid.
        u64::try_from(unsafe { sys::bowline_requests_time_left(self.raw) }).map_or(Duration::MAX, Duration::from_nanos)
    }

    /// The number of requests whose [`Reply`] has not been taken.
    pub fn open(&self) -> usize {
        self.open.len()
    }
}

impl Drop for Requests {
    fn drop(&mut self) {
        // SAFETY: this makes no callback, and does not touch the engine.
        unsafe { sys::bowline_requests_destroy(self.raw) }
    }
}

impl fmt::Debug for Requests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Requests").field("open", &self.open()).finish_non_exhaustive()
    }
}
