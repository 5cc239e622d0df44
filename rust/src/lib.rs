//! Reliable, ordered, exactly-once messaging between nodes: a safe interface to the Bowline library.
//!
//! An [`Engine`] is one node. It sends to a [`Peer`] or through a [`Publisher`], and [`Engine::poll`] delivers
//! messages and events. A message is delivered once and in order, or an [`Event`] reports its number.
//!
//! ```no_run
//! use bowline::{Config, Engine, Item};
//!
//! let engine = Engine::start(Config::new()?.set("name", "echo")?.set("device", "host")?)?;
//! while !engine.stop_requested() {
//!     engine.wait()?;
//!     engine.poll(|item| match item {
//!         Item::Message(message) => {
//!             if let Err(error) = message.peer().send(message.bytes()) {
//!                 eprintln!("no echo for message {}: {error}", message.number());
//!             }
//!         }
//!         Item::Event(event) => println!("{}: {}", event.peer().name(), event.kind()),
//!     })?;
//! }
//! # Ok::<(), bowline::Error>(())
//! ```
//!
//! # Threads
//!
//! | Types | `Send` | `Sync` |
//! |---|---|---|
//! | [`Engine`], [`Peer`], [`Publisher`], [`Subscription`], [`Message`], [`Event`], [`HeldMessage`] | no | no |
//! | [`Request`], [`Requests`] | no | no |
//! | [`Config`], [`Detached`], [`Sender`], [`JournalReader`], [`MergedJournalReader`] | yes | no |
//! | [`Waker`], [`LogLines`], [`Error`], options, positions and statuses | yes | yes |

#![warn(missing_docs, missing_debug_implementations, unsafe_op_in_unsafe_fn)]

#[macro_use]
mod convert;

mod config;
mod engine;
mod error;
mod event;
mod journal;
mod log;
mod members;
mod message;
mod node;
mod options;
mod peer;
mod poll;
mod publisher;
mod reader_handle;
mod reload;
mod request;
mod sender;
mod snapshot;
mod subscription;
mod sys;
mod topic_list;
mod waker;

#[cfg(feature = "testing")]
pub mod testing;

#[cfg(doctest)]
mod rejected;

pub use config::Config;
pub use engine::{Detached, Engine};
pub use error::{Error, ErrorKind, Result};
pub use event::{Certainty, Down, Event, EventKind};
pub use journal::{
    Entry, GapCause, JournalLog, JournalMessage, JournalReader, JournalState, MergedJournalReader, list_journal,
};
pub use log::{LogLevel, LogLines};
pub use members::{Health, Member, View, ViewMember};
pub use message::{HeldMessage, Message, Submission};
pub use options::{Behind, Deliver, PublishOptions, Start, SubscribeOptions};
pub use peer::{Peer, PeerStatus};
pub use poll::Item;
pub use publisher::{Publisher, PublisherStatus, SubmitterStatus, SubscriberStatus};
pub use reload::Change;
pub use request::{Outcome, Reply, Request, Requests};
pub use sender::{Report, Sender};
pub use snapshot::Snapshot;
pub use subscription::{Position, Subscription, SubscriptionId, SubscriptionStatus};
pub use topic_list::{ListedJournal, ListedNode, ListedRole, ListedState, ListedSubscriber, ListedTopic};
pub use waker::Waker;

/// The version of the library that the program is running with.
pub fn version() -> &'static str {
    // SAFETY: the string is static.
    unsafe { convert::name(sys::bowline_version()) }
}

/// The time of a clock that never jumps, since an arbitrary moment. Use it for timers in place of
/// [`Instant`](std::time::Instant): on a thread that has a `testing::World`, it is the simulated time.
pub fn steady_time() -> std::time::Duration {
    // SAFETY: any thread may call it.
    std::time::Duration::from_nanos(unsafe { sys::bowline_steady_time_ns() }.unsigned_abs())
}

/// The time of day. On a thread that has a `testing::World`, it is the simulated time.
pub fn system_time() -> std::time::SystemTime {
    // SAFETY: any thread may call it.
    convert::system_time(unsafe { sys::bowline_system_time_ns() })
}

/// The message key of a symbol, as the `bowline` command and the other languages compute it.
pub fn symbol_key(symbol: impl AsRef<[u8]>) -> u64 {
    let symbol = symbol.as_ref();
    // SAFETY: the library reads only that many bytes.
    unsafe { sys::bowline_symbol_key(symbol.as_ptr().cast(), symbol.len()) }
}
