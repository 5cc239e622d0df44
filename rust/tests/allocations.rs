//! A program of its own, since it replaces the allocator.

mod common;

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

use bowline::{ErrorKind, Item};
use common::{Folder, until};

thread_local! {
    static ALLOCATIONS: Cell<usize> = const { Cell::new(0) };
}

struct Counting;

// SAFETY: it only forwards.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        ALLOCATIONS.with(|count| count.set(count.get() + 1));
        unsafe { System.alloc(layout) }
    }
    unsafe fn dealloc(&self, at: *mut u8, layout: Layout) {
        unsafe { System.dealloc(at, layout) }
    }
}

#[global_allocator]
static ALLOCATOR: Counting = Counting;

#[test]
fn sending_receiving_and_back_pressure_allocate_nothing() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    engine.subscribe("t").unwrap();
    let (own, topic) = (engine.peer("a").unwrap(), engine.publish("t").unwrap());
    let before = ALLOCATIONS.with(Cell::get);
    assert!(before > 0);

    topic.send_with(Some(7), 1, |bytes| bytes.fill(0)).unwrap();
    until(|| matches!(own.send([0; 1000]), Err(error) if error.kind() == ErrorKind::BackPressured));
    let (mut left, mut keyed) = (own.status().unwrap().sent + 1, 0);
    until(|| {
        let read = |item: Item<'_>| {
            if let Item::Message(message) = item {
                assert!(message.peer().name() == "a" && !message.bytes().is_empty());
                keyed += u32::from(message.topic() == Some("t") && message.key() == Some(7));
                left -= 1;
            }
        };
        engine.poll(read).is_ok() && left == 0
    });
    assert_eq!((keyed, ALLOCATIONS.with(Cell::get)), (1, before));
}
