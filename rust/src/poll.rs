//! Passes a closure to the library as a handler.

use std::any::Any;
use std::os::raw::c_void;
use std::panic::{self, AssertUnwindSafe};
use std::rc::Rc;
use std::{mem, ptr};

use crate::error::{Result, check};
use crate::event::Event;
use crate::message::Message;
use crate::node::Node;
use crate::sys;

/// What a poll delivers. It borrows from the poll, and so cannot outlive the call of the handler.
#[derive(Clone, Copy, Debug)]
pub enum Item<'a> {
    /// A message from a peer or of a topic.
    Message(Message<'a>),
    /// An event, in order with the related messages. Events are the only way to learn of lost messages.
    Event(Event<'a>),
}

type Panic = Box<dyn Any + Send>;

struct Context<'a, F> {
    node: &'a Rc<Node>,
    handler: F,
    /// A stop goes on after a panic, so there can be several. The box leaves each poll only one word to set.
    #[allow(clippy::box_collection)]
    panics: Option<Box<Vec<Panic>>>,
}

impl<F: FnMut(Item<'_>)> Context<'_, F> {
    /// A panic must not unwind through the library, so it ends the poll and is resumed afterwards.
    #[inline(always)]
    fn deliver(&mut self, item: Item<'_>) {
        if let Err(payload) = panic::catch_unwind(AssertUnwindSafe(|| (self.handler)(item))) {
            self.on_panic(payload);
        }
    }

    #[cold]
    fn on_panic(&mut self, payload: Panic) {
        self.panics.get_or_insert_with(Box::default).push(payload);
        // SAFETY: this is the engine's callback.
        unsafe { sys::bowline_engine_break_poll(self.node.raw) };
    }

    unsafe extern "C" fn on_message(context: *mut c_void, raw: *const sys::bowline_message) {
        // SAFETY: the library passes the context of `with_handler`, one call at a time, and a valid message.
        let (context, raw) = unsafe { (&mut *context.cast::<Self>(), &*raw) };
        context.deliver(Item::Message(Message { node: context.node, raw }));
    }

    unsafe extern "C" fn on_event(context: *mut c_void, raw: *const sys::bowline_event) {
        // SAFETY: as above.
        let (context, raw) = unsafe { (&mut *context.cast::<Self>(), &*raw) };
        context.deliver(Item::Event(Event { node: context.node, raw }));
    }
}

/// `call` polls or stops the engine.
#[inline]
pub(crate) fn with_handler<F: FnMut(Item<'_>)>(
    node: &Rc<Node>,
    handler: F,
    call: impl FnOnce(&sys::bowline_handler) -> u32,
) -> Result<()> {
    node.check_no_claim()?;
    let mut context = Context { node, handler, panics: None };
    let result = check(call(&sys::bowline_handler {
        size: mem::size_of::<sys::bowline_handler>(),
        context: ptr::addr_of_mut!(context).cast(),
        on_message: Context::<F>::on_message,
        on_event: Context::<F>::on_event,
    }));
    if let Some(mut panics) = context.panics {
        panic::resume_unwind(panics.swap_remove(0));
    }
    result
}
