use std::slice;

use crate::convert::{self, c_string};
use crate::error::{check, Result};
use crate::node::Node;
use crate::subscription::{with_raw_positions, Position};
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

pub(crate) fn load(node: &Node, topic: &str) -> Result<Option<Snapshot>> {
    node.check_no_claim()?;
    let topic = c_string("the topic", topic)?;
    // SAFETY: the strings and the state are copied during the callback.
    let mut found = unsafe {
        convert::list(
            |on_each, context| sys::bowline_engine_load_snapshot(node.raw, topic.as_ptr(), on_each, context),
            |it| Snapshot {
                position: Position::from_raw(&it.position),
                state: convert::bytes(it.state, it.length).to_vec(),
            },
        )
    }?;
    Ok(found.pop())
}
