//! The diagnostic log. It comes through a queue, so that no code of the program runs inside the engine.

use std::ptr;
use std::sync::Arc;

use crate::convert::{self, create};
use crate::error::{Result, check};
use crate::sys;

/// The severity of a line in the diagnostic log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LogLevel {
    /// Something has failed.
    Error,
    /// Something needs attention.
    Warning,
    /// Peers coming up or going down, and view changes.
    Info,
    /// Details.
    Debug,
}

#[derive(Debug)]
struct Queue(*mut sys::bowline_log_queue);

// SAFETY: any thread may destroy the queue.
unsafe impl Send for Queue {}
// SAFETY: any thread may close the queue, and only the one LogLines takes from it.
unsafe impl Sync for Queue {}

impl Drop for Queue {
    fn drop(&mut self) {
        // SAFETY: nobody is taking a line. An engine that uses the queue may keep running.
        unsafe { sys::bowline_log_queue_destroy(self.0) }
    }
}

/// A configuration shares this with the engines that it has started. The last of them closes the queue.
pub(crate) struct LogWriter(Arc<Queue>);

impl Drop for LogWriter {
    fn drop(&mut self) {
        let Queue(raw) = *self.0;
        // SAFETY: the handle is valid.
        unsafe { sys::bowline_log_queue_close(raw) }
    }
}

/// The lines of the diagnostic log: see [`Config::log_lines`](crate::Config::log_lines).
///
/// The iterator sleeps until there is a line. It ends once the configuration, its engines and their handles have been
/// dropped. If 4,096 lines are waiting, a warning replaces the later ones.
#[derive(Debug)]
pub struct LogLines {
    queue: Arc<Queue>,
}

/// `connect` gives the queue to a configuration.
pub(crate) fn open(connect: impl FnOnce(*mut sys::bowline_log_queue) -> u32) -> Result<(LogWriter, LogLines)> {
    // SAFETY: `out` is valid.
    let queue = Arc::new(Queue(create(|out| unsafe { sys::bowline_log_queue_create(out) })?));
    check(connect(queue.0))?;
    Ok((LogWriter(Arc::clone(&queue)), LogLines { queue }))
}

impl Iterator for LogLines {
    type Item = (LogLevel, String);

    fn next(&mut self) -> Option<Self::Item> {
        let (mut level, mut line) = (0, ptr::null());
        // SAFETY: the line is copied before the next call.
        let line = unsafe {
            check(sys::bowline_log_queue_take(self.queue.0, &mut level, &mut line)).ok()?;
            convert::owned_text(line)?
        };
        let level = match level {
            0 => LogLevel::Error,
            1 => LogLevel::Warning,
            2 => LogLevel::Info,
            _ => LogLevel::Debug,
        };
        Some((level, line))
    }
}
