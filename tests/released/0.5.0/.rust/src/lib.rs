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
mod message;
mod node;
mod options;
mod peer;
mod poll;
mod publisher;
mod sender;
mod snapshot;
mod subscription;
mod sys;
mod waker;

#[cfg(doctest)]
mod rejected;

pub use config::Config;
pub use engine::{Detached, Engine};
pub use error::{Error, ErrorKind, Result};
pub use event::{Certainty, Down, Event, EventKind};
pub use journal::{
    list_journal, Entry, GapCause, JournalLog, JournalMessage, JournalReader, JournalState, MergedJournalReader,
};
pub use log::{LogLevel, LogLines};
pub use message::{HeldMessage, Message, Submission};
pub use options::{Behind, Deliver, PublishOptions, Start, SubscribeOptions};
pub use peer::{Peer, PeerStatus};
pub use poll::Item;
pub use publisher::{Publisher, PublisherStatus, SubmitterStatus, SubscriberStatus};
pub use sender::{Report, Sender};
pub use snapshot::Snapshot;
pub use subscription::{Position, Subscription, SubscriptionId, SubscriptionStatus};
pub use waker::Waker;

/// The version of the library that the program is running with.
pub fn version() -> &'static str {
    // SAFETY: the string is static.
    unsafe { convert::name(sys::bowline_version()) }
}

/// The message key of a symbol, as the `bowline` command and the other languages compute it.
pub fn symbol_key(symbol: impl AsRef<[u8]>) -> u64 {
    let symbol = symbol.as_ref();
    // SAFETY: the library reads only that many bytes.
    unsafe { sys::bowline_symbol_key(symbol.as_ptr().cast(), symbol.len()) }
}
