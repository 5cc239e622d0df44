use std::borrow::Cow;
use std::fmt;

use crate::{convert, sys};

/// The result of a call. A call that fails changes nothing.
pub type Result<T, E = Error> = std::result::Result<T, E>;

library_enum! {
    /// Why a call has failed.
    ErrorKind, sys::bowline_status_text, {
        /// The queue, window or packet pool is full. Poll, and then try again.
        BackPressured = 1,
        /// The peer is not in the view.
        Excluded = 2,
        /// The engine is stopping or has stopped, or the topic or subscription has ended.
        Closed = 3,
        /// The message exceeds a limit of its size.
        TooLarge = 4,
        /// The calling thread does not own the engine.
        WrongThread = 5,
        /// A file, setting, option or name is wrong.
        Configuration = 6,
        /// Privileges, memory or a device are missing.
        System = 7,
        /// An invalid call that no other kind covers.
        Misuse = 8,
        /// An argument cannot be passed to the library.
        InvalidArgument = 9,
        /// The call is not allowed inside a handler, during a claim, or while messages are retained.
        WrongState = 10,
        /// `held_max` messages are already retained.
        LimitReached = 11,
        /// An allocation in the library has failed.
        NoMemory = 12,
        /// A fault in the library.
        Internal = 13,
        /// The engine belongs to the parent of this forked process.
        WrongProcess = 15,
        /// The message key is new, and the topic already has `keys_max` message keys.
        TooManyKeys = 16,
        /// The topic's journal has failed, and the topic may not continue without it.
        JournalFailed = 17,
    }
}

/// A failure, with the library's text: what went wrong, where, and what to do. Back-pressure allocates no memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    kind: ErrorKind,
    text: Cow<'static, str>,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, text: impl Into<Cow<'static, str>>) -> Self {
        Self { kind, text: text.into() }
    }

    #[cold]
    fn latest(status: u32) -> Self {
        // SAFETY: the first string is static, and the second is valid until the next failure on this thread.
        let text = unsafe {
            let (plain, latest) = (sys::bowline_status_text(status), sys::bowline_last_error());
            if convert::os_text(plain) == convert::os_text(latest) {
                Cow::Borrowed(convert::name(plain))
            } else {
                Cow::Owned(convert::owned_text(latest).unwrap_or_default())
            }
        };
        Self { kind: ErrorKind::from_raw(status), text }
    }

    /// Why the call has failed.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

impl std::error::Error for Error {}

/// Call this right after the function that has returned `status`.
#[inline]
pub(crate) fn check(status: u32) -> Result<()> {
    match status {
        0 => Ok(()),
        _ => Err(Error::latest(status)),
    }
}
