//! What an engine's handles share.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::os::raw::c_void;
use std::sync::Arc;
use std::{mem, ptr, slice};

use crate::config::Config;
use crate::convert::{create, numbered};
use crate::error::{Error, ErrorKind, Result};
use crate::log::LogWriter;
use crate::reader_handle::WORLD;
use crate::subscription::SubscriptionId;
use crate::sys;

/// Owns the library's engine. Every handle has an `Rc` of it, so the pointers in handles are always valid, and only the
/// owner's thread can use them.
pub(crate) struct Node {
    pub(crate) raw: *mut sys::bowline_engine,
    pub(crate) publishers: RefCell<HashMap<String, *mut sys::bowline_publisher>>,
    /// The library frees a subscription when it is cancelled, so handles look theirs up.
    pub(crate) subscriptions: RefCell<HashMap<SubscriptionId, *mut sys::bowline_subscription>>,
    pub(crate) is_simulated: bool,
    has_claim: Cell<bool>,
    _log: Option<Arc<LogWriter>>,
}

impl Node {
    pub(crate) fn start(config: &Config) -> Result<Self> {
        Ok(Self {
            // SAFETY: the configuration is valid.
            raw: create(|out| unsafe { sys::bowline_engine_start(config.raw, out) })?,
            publishers: RefCell::default(),
            subscriptions: RefCell::default(),
            is_simulated: WORLD.with(Cell::get) != 0,
            has_claim: Cell::new(false),
            _log: config.log.clone(),
        })
    }

    /// Comes before each call that could end a claim, whose bytes the program is then still borrowing.
    #[inline]
    pub(crate) fn check_no_claim(&self) -> Result<()> {
        if self.has_claim.get() {
            return Err(Error::new(
                ErrorKind::WrongState,
                "called while a claim is being filled: return from that first",
            ));
        }
        Ok(())
    }

    /// Claims `length` bytes, has `fill` write them, and commits them unless it fails or panics.
    ///
    /// # Safety
    /// `claim` stores the address of that many bytes if it succeeds.
    #[inline]
    pub(crate) unsafe fn send_claimed<E: From<Error>>(
        &self,
        length: usize,
        claim: impl FnOnce(*mut *mut c_void) -> u32,
        fill: impl FnOnce(&mut [u8]) -> Result<(), E>,
        commit: impl FnOnce(*mut u64) -> u32,
        abandon: impl Fn() -> u32,
    ) -> Result<u64, E> {
        self.check_no_claim()?;
        let data = create(claim)?;
        let data = if length == 0 { ptr::NonNull::dangling().as_ptr() } else { data.cast::<u8>() };
        self.has_claim.set(true);
        let unless_filled = OnDrop(|| {
            self.has_claim.set(false);
            abandon();
        });
        // SAFETY: `has_claim` keeps out all calls that would take the bytes away.
        fill(unsafe { slice::from_raw_parts_mut(data, length) })?;
        mem::forget(unless_filled);
        self.has_claim.set(false);
        Ok(numbered(commit)?)
    }
}

struct OnDrop<F: Fn()>(F);

impl<F: Fn()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        self.0();
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // SAFETY: no handle is left. A detached engine can only be destroyed by its next owner.
        unsafe {
            sys::bowline_engine_attach(self.raw);
            sys::bowline_engine_destroy(self.raw);
        }
    }
}
