use std::fmt;
use std::path::Path;
use std::sync::Arc;

use crate::convert::{self, c_string, create};
use crate::error::{Result, check};
use crate::log::{self, LogLines, LogWriter};
use crate::sys;

/// The settings of a node. The manual's page "Configuration" lists them.
pub struct Config {
    pub(crate) raw: *mut sys::bowline_config,
    pub(crate) log: Option<Arc<LogWriter>>,
}

// SAFETY: any thread may use a configuration, one at a time.
unsafe impl Send for Config {}

impl Config {
    fn create(call: impl FnOnce(*mut *mut sys::bowline_config) -> u32) -> Result<Self> {
        create(call).map(|raw| Self { raw, log: None })
    }

    /// The default settings.
    pub fn new() -> Result<Self> {
        // SAFETY: `out` is valid.
        Self::create(|out| unsafe { sys::bowline_config_create(out) })
    }

    /// Reads a TOML file.
    pub fn load(path: impl AsRef<Path>) -> Result<Self> {
        let path = c_string("the path", path.as_ref())?;
        // SAFETY: the string outlives the call.
        Self::create(|out| unsafe { sys::bowline_config_load(path.as_ptr(), out) })
    }

    /// Reads TOML text. Errors use `source` as the file name.
    pub fn parse(text: &str, source: &str) -> Result<Self> {
        let (text, source) = (c_string("the text", text)?, c_string("the source", source)?);
        // SAFETY: the strings outlive the call.
        Self::create(|out| unsafe { sys::bowline_config_parse(text.as_ptr(), source.as_ptr(), out) })
    }

    /// Changes one setting, as `-o KEY=VALUE` does. Write durations as `10us` and sizes as `64KiB`. The key `peer` adds
    /// a peer, and takes a value of the form `NAME=ADDRESS`.
    pub fn set(&mut self, key: &str, value: impl fmt::Display) -> Result<&mut Self> {
        let (key, value) = (c_string("the key", key)?, c_string("the value", value.to_string())?);
        // SAFETY: the strings outlive the call.
        check(unsafe { sys::bowline_config_set(self.raw, key.as_ptr(), value.as_ptr()) }).map(|()| self)
    }

    /// The value of a setting, in the syntax of [`set`](Self::set).
    pub fn get(&self, key: &str) -> Result<String> {
        let key = c_string("the key", key)?;
        // SAFETY: `buffer` has `size` bytes.
        convert::read_text(|buffer, size, out| unsafe {
            sys::bowline_config_get(self.raw, key.as_ptr(), buffer, size, out)
        })
    }

    /// Checks the settings as a whole. Starting an engine also does this.
    pub fn validate(&self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_config_validate(self.raw) })
    }

    /// Sends the diagnostic log of the engines that are started from now on to an iterator, instead of standard error.
    /// Read it on a thread of its own.
    pub fn log_lines(&mut self) -> Result<LogLines> {
        // SAFETY: both handles are valid.
        let (writer, lines) = log::open(|queue| unsafe { sys::bowline_config_set_log_queue(self.raw, queue) })?;
        self.log = Some(Arc::new(writer));
        Ok(lines)
    }
}

impl Drop for Config {
    fn drop(&mut self) {
        // SAFETY: engines have their own copies.
        unsafe { sys::bowline_config_destroy(self.raw) }
    }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config").field("name", &self.get("name").unwrap_or_default()).finish_non_exhaustive()
    }
}
