//! Reads a journal's directory without an engine, even while a node is writing to it.

use std::ops::RangeInclusive;
use std::os::raw::c_void;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{mem, ptr};

use crate::convert::{self, OnEach, c_string, create, nanoseconds, system_time, unix_ns};
use crate::error::{Error, ErrorKind, Result, check};
use crate::reader_handle::ReaderHandle;
use crate::{Submission, sys};

library_enum! {
    /// The state of a journal log.
    JournalState, sys::bowline_journal_state_name, {
        /// Its last writer has shut down cleanly.
        Closed = 0,
        /// A process is writing it.
        Writing = 1,
        /// Its writer has ended without closing it. The next writer recovers it.
        Crashed = 2,
        /// It cannot be read. Only its path and its error are known.
        Unreadable = 3,
    }
}

library_enum! {
    /// Why messages of a journal cannot be read.
    GapCause, sys::bowline_gap_cause_name, {
        /// They are older than the oldest one that is kept.
        Expired = 1,
        /// The disk was full, or a recorder has missed them.
        NotRecorded = 2,
        /// The stored bytes differ from those that were written.
        Damaged = 3,
        /// Their file is truncated.
        Truncated = 4,
        /// Their file is missing.
        Missing = 5,
        /// Their file has been replaced by an unrelated one.
        Foreign = 6,
    }
}

/// The messages that a journal stores for one topic of one publisher.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct JournalLog {
    /// The name of the publishing node.
    pub publisher: String,
    /// The topic's name.
    pub topic: String,
    /// Tells logs with the same names apart.
    pub id: u64,
    /// The oldest stored message.
    pub oldest: u64,
    /// The last message. It is below `oldest` if the log is empty.
    pub newest: u64,
    /// The messages up to this one survive a power failure.
    pub synced: u64,
    /// When the oldest and the newest message were journaled, unless the log is empty.
    pub times: Option<RangeInclusive<SystemTime>>,
    /// The size of its files.
    pub bytes: u64,
    /// The directory of its files.
    pub path: PathBuf,
    /// Whether it is being written.
    pub state: JournalState,
    /// What is wrong with it, and what to do.
    pub error: Option<String>,
}

fn list_logs(call: impl FnOnce(OnEach<sys::bowline_journal_log>, *mut c_void) -> u32) -> Result<Vec<JournalLog>> {
    // SAFETY: the strings are copied during the callback.
    convert::list(call, |raw| unsafe {
        JournalLog {
            publisher: convert::name(raw.publisher).to_owned(),
            topic: convert::name(raw.topic).to_owned(),
            id: raw.id,
            oldest: raw.oldest,
            newest: raw.newest,
            synced: raw.synced,
            times: (raw.newest_time_ns != 0).then(|| system_time(raw.oldest_time_ns)..=system_time(raw.newest_time_ns)),
            bytes: raw.bytes,
            path: convert::os_text(raw.path).unwrap_or_default().into(),
            state: JournalState::from_raw(raw.state),
            error: convert::owned_text(raw.error),
        }
    })
}

/// The logs in a journal's directory, sorted by topic, publisher and age.
pub fn list_journal(folder: impl AsRef<Path>) -> Result<Vec<JournalLog>> {
    let folder = c_string("the directory", folder.as_ref())?;
    // SAFETY: the string outlives the call.
    list_logs(|on_each, context| unsafe { sys::bowline_journal_list(folder.as_ptr(), on_each, context) })
}

/// A stored message, whose checksum has been verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct JournalMessage<'a> {
    /// The payload.
    pub bytes: &'a [u8],
    /// Its number in the topic.
    pub number: u64,
    /// The epoch to which that number belongs.
    pub epoch: u64,
    /// The message key.
    pub key: Option<u64>,
    /// When it was journaled.
    pub time: SystemTime,
    /// When it was sent, if its topic has timestamps.
    pub send_time: Option<SystemTime>,
    /// Who has submitted it, if its topic is replicated.
    pub submission: Option<Submission>,
    /// Whether it is the last message of its key.
    pub retires_key: bool,
    /// When its submitter has sent it. See [`Message::submission_time`](crate::Message::submission_time).
    pub submission_time: Option<SystemTime>,
}

/// What a reader finds. It borrows from the reader until the next call.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Entry<'a> {
    /// The next message.
    Message(JournalMessage<'a>),
    /// Messages that cannot be read.
    #[non_exhaustive]
    Gap {
        /// Their numbers.
        numbers: RangeInclusive<u64>,
        /// Why they cannot be read.
        cause: GapCause,
        /// The file that is at fault.
        file: Option<&'a Path>,
    },
    /// A crash has rolled back messages that you have read.
    #[non_exhaustive]
    Rewound {
        /// Their numbers, which will be reused.
        numbers: RangeInclusive<u64>,
    },
    /// The publisher's numbers have started over, and the reader continues in the recorder's next log.
    #[non_exhaustive]
    Restarted {
        /// The last message of the log that has ended.
        last: u64,
        /// The first message of the next log.
        next: u64,
    },
    /// The topic's ingest has missed some of the exchange's numbers. See [`JournalReader::report_ingest_events`].
    #[non_exhaustive]
    IngestGap {
        /// The exchange's numbers.
        numbers: RangeInclusive<u64>,
    },
    /// The exchange's numbers begin anew. See [`JournalReader::report_ingest_events`].
    #[non_exhaustive]
    IngestRestarted {
        /// The last of the old numbers.
        last: u64,
        /// The first of the new ones.
        next: u64,
    },
    /// The topic's ingest has begun. See [`JournalReader::report_feed_events`].
    #[non_exhaustive]
    FeedStarted {
        /// The exchange's first number that the topic has.
        first: u64,
    },
    /// The next message begins with some that are not new. See [`JournalReader::report_feed_events`].
    #[non_exhaustive]
    FeedOverlap {
        /// The exchange's numbers of those.
        numbers: RangeInclusive<u64>,
    },
    /// Datagrams whose numbers are unknown may be missing. See [`JournalReader::report_feed_events`].
    #[non_exhaustive]
    FeedIncomplete {
        /// The first number that may be missing before the restart that follows, or 0.
        first: u64,
        /// If `first` is 0: how many datagrams the ingest's node has dropped.
        dropped: u64,
    },
    /// The log ends here, and the capture that its ingest has played was incomplete. See
    /// [`JournalReader::report_feed_events`].
    IngestFailed,
}

/// Returns the entry that `call` reads, and the index of its log.
///
/// # Safety
/// What the entry points to lives for `'a`.
unsafe fn read_entry<'a>(
    call: impl FnOnce(*mut sys::bowline_journal_entry) -> u32,
) -> Result<Option<(usize, Entry<'a>)>> {
    // SAFETY: the struct has only numbers and raw pointers.
    let mut raw: sys::bowline_journal_entry = unsafe { mem::zeroed() };
    raw.size = mem::size_of_val(&raw);
    check(call(&mut raw))?;
    // SAFETY: the caller promises it.
    let (bytes, file) = unsafe { (convert::bytes(raw.data, raw.length), convert::os_text(raw.file).map(Path::new)) };
    // SAFETY: likewise.
    let submitter = unsafe { convert::bytes(raw.submitter.cast(), raw.submitter_length) };
    let entry = match raw.kind {
        0 => return Ok(None),
        1 => Entry::Message(JournalMessage {
            bytes,
            number: raw.number,
            epoch: raw.epoch,
            key: (raw.has_key != 0).then_some(raw.key),
            time: system_time(raw.time_ns),
            send_time: (raw.has_send_time != 0).then(|| system_time(raw.send_time_ns)),
            submission: Submission::named(submitter, raw.submission_number),
            retires_key: raw.retires_key != 0,
            submission_time: (raw.has_submission_time != 0).then(|| system_time(raw.submission_time_ns)),
        }),
        2 => Entry::Gap { numbers: raw.number..=raw.last, cause: GapCause::from_raw(raw.cause), file },
        3 => Entry::Rewound { numbers: raw.number..=raw.last },
        4 => Entry::Restarted { last: raw.last, next: raw.number },
        5 => Entry::IngestGap { numbers: raw.number..=raw.last },
        6 => Entry::IngestRestarted { last: raw.last, next: raw.number },
        7 => Entry::FeedStarted { first: raw.number },
        8 => Entry::FeedOverlap { numbers: raw.number..=raw.last },
        9 => Entry::FeedIncomplete { first: raw.number, dropped: raw.last },
        10 => Entry::IngestFailed,
        kind => {
            return Err(Error::new(
                ErrorKind::Internal,
                format!("an entry has the unknown kind {kind}: upgrade this crate"),
            ));
        }
    };
    Ok(Some((raw.log_index as usize, entry)))
}

/// Reads one journal log in order.
#[derive(Debug)]
pub struct JournalReader {
    raw: ReaderHandle<sys::bowline_journal_reader>,
}

// SAFETY: any thread may use a reader, one at a time.
unsafe impl Send for JournalReader {}

impl JournalReader {
    /// Opens a topic's newest log, at its oldest message. `publisher` is needed if there are several.
    pub fn open(folder: impl AsRef<Path>, topic: &str, publisher: Option<&str>) -> Result<Self> {
        let (folder, topic) = (c_string("the directory", folder.as_ref())?, c_string("the topic", topic)?);
        let publisher = publisher.map(|name| c_string("the publisher", name)).transpose()?;
        let publisher = publisher.as_ref().map_or(ptr::null(), |name| name.as_ptr());
        // SAFETY: the strings outlive the call.
        let raw =
            create(|out| unsafe { sys::bowline_journal_reader_open(folder.as_ptr(), topic.as_ptr(), publisher, out) })?;
        Ok(Self { raw: ReaderHandle::new(raw) })
    }

    /// Opens the log with this [`JournalLog::path`]. The reader stays in that log.
    pub fn open_log(path: impl AsRef<Path>) -> Result<Self> {
        let path = c_string("the path", path.as_ref())?;
        // SAFETY: the string outlives the call.
        create(|out| unsafe { sys::bowline_journal_reader_open_log(path.as_ptr(), out) })
            .map(|raw| Self { raw: ReaderHandle::new(raw) })
    }

    /// The next entry, or `None` if there is none for now. Call it again to follow a log that is growing.
    pub fn read(&mut self) -> Result<Option<Entry<'_>>> {
        self.read_within(Duration::ZERO)
    }

    /// Like [`read`](Self::read), but waits for an entry until `timeout` has passed or a signal arrives.
    pub fn read_within(&mut self, timeout: Duration) -> Result<Option<Entry<'_>>> {
        // SAFETY: the entry is valid until the next call, which the borrow prevents.
        let found =
            unsafe { read_entry(|out| sys::bowline_journal_reader_next(self.raw.get(), nanoseconds(timeout), out)) }?;
        Ok(found.map(|(_, entry)| entry))
    }

    /// Moves to a message. If that is no longer kept, the next entry is a gap.
    pub fn seek(&mut self, number: u64) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_journal_reader_seek(self.raw.get(), number) })
    }

    /// Moves to the first message that was sent, or else journaled, at or after `time`.
    pub fn seek_time(&mut self, time: SystemTime) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_journal_reader_seek_time(self.raw.get(), unix_ns(time)) })
    }

    /// From now on, it also reads [`Entry::IngestGap`] and [`Entry::IngestRestarted`]. Call this for an exchange's feed.
    pub fn report_ingest_events(&mut self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_journal_reader_report_ingest_events(self.raw.get()) })
    }

    /// Like [`Self::report_ingest_events`], and it also reads [`Entry::FeedStarted`], [`Entry::FeedOverlap`],
    /// [`Entry::FeedIncomplete`] and [`Entry::IngestFailed`].
    pub fn report_feed_events(&mut self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_journal_reader_report_feed_events(self.raw.get()) })
    }

    /// The current log, as it was when the reader opened it.
    pub fn log(&self) -> Result<JournalLog> {
        // SAFETY: the handle is valid.
        Ok(list_logs(|on_each, context| unsafe { sys::bowline_journal_reader_log(self.raw.get(), on_each, context) })?
            .remove(0))
    }
}

impl Drop for JournalReader {
    fn drop(&mut self) {
        if self.raw.is_usable() {
            // SAFETY: the handle is not used again.
            unsafe { sys::bowline_journal_reader_close(self.raw.get()) }
        }
    }
}

/// Reads many journal logs in the order of time, which is the same in every run.
#[derive(Debug)]
pub struct MergedJournalReader {
    raw: ReaderHandle<sys::bowline_merged_reader>,
}

// SAFETY: any thread may use a reader, one at a time.
unsafe impl Send for MergedJournalReader {}

impl MergedJournalReader {
    /// Opens all logs whose topic matches `pattern`. With `keys`, it passes over the messages that have another key.
    pub fn open(folder: impl AsRef<Path>, pattern: &str, keys: Option<&[u64]>) -> Result<Self> {
        let (folder, pattern) = (c_string("the directory", folder.as_ref())?, c_string("the pattern", pattern)?);
        let (keys, count) = keys.map_or((ptr::null(), 0), |keys| (keys.as_ptr(), keys.len()));
        // SAFETY: the library copies the strings and the keys.
        let raw = create(|out| unsafe {
            sys::bowline_merged_reader_open(folder.as_ptr(), pattern.as_ptr(), keys, count, out)
        })?;
        Ok(Self { raw: ReaderHandle::new(raw) })
    }

    /// The next entry, with the index of its log in [`logs`](Self::logs). Returns `None` where the logs ended when they
    /// were opened.
    pub fn read(&mut self) -> Result<Option<(usize, Entry<'_>)>> {
        // SAFETY: the entry is valid until the next call, which the borrow prevents.
        unsafe { read_entry(|out| sys::bowline_merged_reader_next(self.raw.get(), out)) }
    }

    /// Moves every log to its message with that number.
    pub fn seek(&mut self, number: u64) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_merged_reader_seek(self.raw.get(), number) })
    }

    /// Moves every log to its first message that was sent, or else journaled, at or after `time`.
    pub fn seek_time(&mut self, time: SystemTime) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_merged_reader_seek_time(self.raw.get(), unix_ns(time)) })
    }

    /// From now on, it also reads [`Entry::IngestGap`] and [`Entry::IngestRestarted`]. Call this for an exchange's feed.
    pub fn report_ingest_events(&mut self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_merged_reader_report_ingest_events(self.raw.get()) })
    }

    /// Like [`Self::report_ingest_events`], and it also reads [`Entry::FeedStarted`], [`Entry::FeedOverlap`],
    /// [`Entry::FeedIncomplete`] and [`Entry::IngestFailed`].
    pub fn report_feed_events(&mut self) -> Result<()> {
        // SAFETY: the handle is valid.
        check(unsafe { sys::bowline_merged_reader_report_feed_events(self.raw.get()) })
    }

    /// The logs that are being read.
    pub fn logs(&self) -> Result<Vec<JournalLog>> {
        // SAFETY: the handle is valid.
        list_logs(|on_each, context| unsafe { sys::bowline_merged_reader_logs(self.raw.get(), on_each, context) })
    }
}

impl Drop for MergedJournalReader {
    fn drop(&mut self) {
        if self.raw.is_usable() {
            // SAFETY: the handle is not used again.
            unsafe { sys::bowline_merged_reader_close(self.raw.get()) }
        }
    }
}
