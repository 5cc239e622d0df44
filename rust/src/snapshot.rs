use std::ffi::c_void;
use std::slice;

use crate::convert::{self, c_string};
use crate::error::{Result, check};
use crate::node::Node;
use crate::subscription::{Position, with_raw_positions};
use crate::sys;

/// A program's state, and the position to which it belongs.
/// See [`Engine::load_snapshot`](crate::Engine::load_snapshot).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Snapshot {
    /// Where to subscribe. Its `next` is 1 if there is no snapshot.
    pub position: Position,
    /// As it was saved. It is empty if there is no snapshot.
    pub state: Vec<u8>,
}

pub(crate) fn save(node: &Node, position: &Position, state: &[u8]) -> Result<()> {
    node.check_no_claim()?;
    // SAFETY: the library copies the position and the state.
    with_raw_positions(slice::from_ref(position), |raw| unsafe {
        check(sys::bowline_engine_save_snapshot(node.raw, raw.as_ptr(), state.as_ptr().cast(), state.len()))
    })
}

pub(crate) fn save_without_copy(node: &Node, position: &Position, state: Vec<u8>) -> Result<()> {
    unsafe extern "C" fn release(owner: *mut c_void) {
        // SAFETY: it is the box from below.
        drop(unsafe { Box::from_raw(owner.cast::<Vec<u8>>()) });
    }
    node.check_no_claim()?;
    // SAFETY: nothing changes the boxed vector, and the library calls `release` exactly once, also if it fails.
    with_raw_positions(slice::from_ref(position), |raw| unsafe {
        let owner = Box::into_raw(Box::new(state));
        let (bytes, length) = ((*owner).as_ptr().cast(), (*owner).len());
        let at = raw.as_ptr();
        check(sys::bowline_engine_save_snapshot_without_copy(node.raw, at, bytes, length, release, owner.cast()))
    })
}

pub(crate) fn report(node: &Node, topic: &str) -> Result<()> {
    let topic = c_string("the topic", topic)?;
    // SAFETY: the engine is alive, and the string outlives the call.
    check(unsafe { sys::bowline_engine_report_snapshots(node.raw, topic.as_ptr()) })
}

pub(crate) fn load(node: &Node, topic: &str) -> Result<Option<Snapshot>> {
    node.check_no_claim()?;
    let topic = c_string("the topic", topic)?;
    // SAFETY: the strings and the state are copied during the callback. The move fills `length` bytes.
    let mut found = unsafe {
        convert::list(
            |on_each, context| sys::bowline_engine_load_snapshot(node.raw, topic.as_ptr(), on_each, context),
            |it| {
                let mut state = Vec::<u8>::with_capacity(it.length);
                check(sys::bowline_snapshot_move_state(it, state.as_mut_ptr().cast()))?;
                state.set_len(it.length);
                Ok(Snapshot { position: Position::from_raw(&it.position), state })
            },
        )
    }?;
    found.pop().transpose()
}
