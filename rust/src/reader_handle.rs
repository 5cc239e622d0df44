//! A journal reader that was opened in a simulated world may use a disk of that world, which is not thread-safe.

use std::cell::Cell;

thread_local! {
    /// The number of this thread's world, or 0. No two worlds of a process have the same.
    pub(crate) static WORLD: Cell<u64> = const { Cell::new(0) };
}

#[derive(Debug)]
pub(crate) struct ReaderHandle<T> {
    raw: *mut T,
    world: u64,
}

impl<T> ReaderHandle<T> {
    pub(crate) fn new(raw: *mut T) -> Self {
        Self { raw, world: WORLD.with(Cell::get) }
    }

    /// Otherwise it cannot even be closed.
    pub(crate) fn is_usable(&self) -> bool {
        !cfg!(feature = "testing") || self.world == 0 || self.world == WORLD.with(Cell::get)
    }

    pub(crate) fn get(&self) -> *mut T {
        assert!(self.is_usable(), "this reader was opened in a world: use it on that thread, before the world ends");
        self.raw
    }
}
