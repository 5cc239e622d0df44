//! A program's own state in a world.

use std::cell::Cell;
use std::ffi::CString;
use std::{io, ptr};

use super::require;
use crate::convert::{self, c_string};
use crate::error::check;
use crate::reader_handle::WORLD;
use crate::sys::testing as sys;

const ENOSPC: i32 = 28;

/// Values by key on a node's disk, which stand in for a program's own files or database. It comes from
/// [`World::store`](super::World::store), and a clone has the same values.
///
/// A crash keeps all that was written before it. After a power cut, each key has any one of the values that it has had
/// since the last [`sync`](Self::sync), whatever the other keys have.
///
/// # Panics
/// A call panics if the world has no such node, or has ended.
#[derive(Clone, Debug)]
pub struct WorldStore {
    world: *mut sys::bowline_world,
    world_number: u64,
    node: CString,
}

impl WorldStore {
    pub(super) fn new(world: *mut sys::bowline_world, node: CString) -> Self {
        Self { world, world_number: WORLD.with(Cell::get), node }
    }

    /// Replaces a value. Fails if the node's disk is full.
    #[track_caller]
    pub fn write(&self, key: &str, value: impl AsRef<[u8]>) -> io::Result<()> {
        let (key, value, mut is_written) = (require(c_string("the key", key)), value.as_ref(), 0);
        let (world, node, data) = (self.world(), self.node.as_ptr(), value.as_ptr().cast());
        // SAFETY: the world is valid, and the library copies the strings and the bytes.
        require(check(unsafe {
            sys::bowline_world_store_write(world, node, key.as_ptr(), data, value.len(), &mut is_written)
        }));
        match is_written {
            0 => Err(io::Error::from_raw_os_error(ENOSPC)),
            _ => Ok(()),
        }
    }

    /// Makes all values safe from a power cut. On a slow disk, the node's program waits for that.
    #[track_caller]
    pub fn sync(&self) {
        // SAFETY: the world and the name are valid.
        require(check(unsafe { sys::bowline_world_store_sync(self.world(), self.node.as_ptr()) }));
    }

    /// A value, which is empty if there is none.
    #[track_caller]
    pub fn read(&self, key: &str) -> Vec<u8> {
        let (key, mut data, mut size) = (require(c_string("the key", key)), ptr::null(), 0);
        let (world, node) = (self.world(), self.node.as_ptr());
        // SAFETY: the world and the strings are valid, and the bytes are copied before the next call.
        unsafe {
            require(check(sys::bowline_world_store_read(world, node, key.as_ptr(), &mut data, &mut size)));
            convert::bytes(data, size).to_vec()
        }
    }

    #[track_caller]
    fn world(&self) -> *mut sys::bowline_world {
        assert!(self.world_number == WORLD.with(Cell::get), "the world of this store has ended: use it before that");
        self.world
    }
}
