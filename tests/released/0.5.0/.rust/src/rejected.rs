//! Programs that the compiler must reject, each for the reason that its error code gives.
//!
//! A message cannot leave its handler:
//! ```compile_fail,E0521
//! fn keep(engine: &bowline::Engine) {
//!     let mut kept = Vec::new();
//!     engine.poll(|item| kept.push(item)).unwrap();
//! }
//! ```
//! Nor can its bytes, even in a stop:
//! ```compile_fail,E0521
//! fn keep(engine: &bowline::Engine) {
//!     let mut kept: &[u8] = &[];
//!     let _ = engine.stop(Default::default(), |item| {
//!         if let bowline::Item::Message(message) = item {
//!             kept = message.bytes();
//!         }
//!     });
//! }
//! ```
//! The bytes of a claim cannot leave the function that fills it:
//! ```compile_fail,E0521
//! fn keep(peer: &bowline::Peer) {
//!     let mut kept = None;
//!     peer.send_with(8, |bytes| kept = Some(bytes)).unwrap();
//! }
//! ```
//! ```compile_fail,E0521
//! fn keep(publisher: &bowline::Publisher) {
//!     let mut kept = None;
//!     publisher.send_with(None, 8, |bytes| kept = Some(bytes)).unwrap();
//! }
//! ```
//! The bytes of a retained message end with it:
//! ```compile_fail,E0505
//! fn keep(held: bowline::HeldMessage) -> u8 {
//!     let bytes = held.bytes();
//!     drop(held);
//!     bytes[0]
//! }
//! ```
//! An entry of a journal ends with the next call on its reader:
//! ```compile_fail,E0499
//! fn keep(mut reader: bowline::JournalReader) -> bool {
//!     let first = reader.read();
//!     first == reader.read()
//! }
//! ```
//! The descriptor ends with the engine:
//! ```compile_fail,E0515
//! fn keep(engine: bowline::Engine) -> std::os::unix::io::BorrowedFd<'static> {
//!     engine.descriptor().unwrap()
//! }
//! ```
//! A handler cannot drop its engine:
//! ```compile_fail,E0505
//! fn end(engine: bowline::Engine) {
//!     let mut slot = None;
//!     let _ = engine.poll({
//!         slot = Some(engine);
//!         |_| drop(slot.take())
//!     });
//! }
//! ```
//! An engine does not move to another thread without being detached. `tests/threads.rs` checks the other types.
//! ```compile_fail,E0277
//! fn give(engine: bowline::Engine) {
//!     std::thread::spawn(move || engine.wait());
//! }
//! ```
