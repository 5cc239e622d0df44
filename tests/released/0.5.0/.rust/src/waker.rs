use std::sync::Arc;

use crate::sys;

/// Ends an engine's wait from any thread. It may outlive the engine, and then has no effect.
#[derive(Clone, Debug)]
pub struct Waker {
    handle: Arc<Handle>,
}

#[derive(Debug)]
struct Handle(*mut sys::bowline_waker);

// SAFETY: any thread may use or close a waker.
unsafe impl Send for Handle {}
// SAFETY: several threads may wake at once.
unsafe impl Sync for Handle {}

impl Waker {
    pub(crate) fn new(raw: *mut sys::bowline_waker) -> Self {
        Self { handle: Arc::new(Handle(raw)) }
    }

    /// Ends the current wait, or else the next one. The engine's descriptor is readable until a poll has run.
    pub fn wake(&self) {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_waker_wake(self.handle.0) }
    }

    /// Makes [`Engine::stop_requested`](crate::Engine::stop_requested) true, and wakes the engine's thread.
    pub fn request_stop(&self) {
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_waker_request_stop(self.handle.0) }
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        // SAFETY: this was the last reference.
        unsafe { sys::bowline_waker_close(self.0) }
    }
}
