use std::os::raw::{c_char, c_int, c_void};
use std::ptr;

use crate::convert::text;
use crate::error::{Result, check};
use crate::{Config, Engine, sys};

/// A difference between the running configuration and the one that [`Engine::reload`] was given.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Change {
    /// For example, `mtu: 1500 -> 9000`.
    pub what: String,
    /// If so, the change has not been applied.
    pub needs_restart: bool,
}

unsafe extern "C" fn on_change(context: *mut c_void, what: *const c_char, needs_restart: c_int) {
    // SAFETY: the context is the vector of `changes_of`, and the string is valid until this returns.
    unsafe { (*context.cast::<Vec<Change>>()).push(Change { what: text(what), needs_restart: needs_restart != 0 }) }
}

fn changes_of(reload: impl FnOnce(*mut c_void) -> u32) -> Result<Vec<Change>> {
    let mut changes = Vec::new();
    check(reload(ptr::addr_of_mut!(changes).cast()))?;
    Ok(changes)
}

impl Engine {
    /// Applies the changes that need no restart, such as peers, permissions and `log_level`. Returns every difference.
    pub fn reload(&self, config: &Config) -> Result<Vec<Change>> {
        self.node.check_no_claim()?;
        // SAFETY: the library copies the settings.
        changes_of(|context| unsafe { sys::bowline_engine_reload(self.node.raw, config.raw, on_change, context) })
    }

    /// Reads the file of [`Config::load`] again, and applies it, as `bowline ctl reload` does. The settings that the
    /// program has changed with [`Config::set`] are kept.
    pub fn reload_file(&self) -> Result<Vec<Change>> {
        self.node.check_no_claim()?;
        // SAFETY: the handle is valid.
        changes_of(|context| unsafe { sys::bowline_engine_reload_file(self.node.raw, on_change, context) })
    }
}
