mod common;

use std::thread;
use std::time::Duration;

use bowline::*;
use common::{Folder, receive, text, until};

/// Whether a type has a trait: the inherent constant exists only then, and hides that of `Lacks`.
macro_rules! has {
    ($type:ty: $bound:path) => {{
        #[allow(dead_code)]
        trait Lacks {
            const HAS: bool = false;
        }
        struct Probe<T>(std::marker::PhantomData<T>);
        impl<T> Lacks for Probe<T> {}
        #[allow(dead_code)]
        impl<T: $bound> Probe<T> {
            const HAS: bool = true;
        }
        Probe::<$type>::HAS
    }};
}

macro_rules! expect_send_and_sync {
    ($expected:expr; $($type:ty),*) => {
        $(assert_eq!((has!($type: Send), has!($type: Sync)), $expected, stringify!($type));)*
    };
}

#[test]
fn send_and_sync_are_as_documented() {
    expect_send_and_sync!((false, false); Engine, Peer, Publisher, Subscription, HeldMessage, Request, Requests);
    expect_send_and_sync!((false, false); Item<'static>, Message<'static>, Event<'static>);
    expect_send_and_sync!((true, false); Config, Detached, Sender, JournalReader, MergedJournalReader);
    expect_send_and_sync!((true, true); Waker, LogLines, Error, PublishOptions, SubscribeOptions, Position);
    expect_send_and_sync!((true, true); PeerStatus, PublisherStatus, SubscriberStatus, SubmitterStatus<'static>);
}

#[test]
fn an_engine_moves_with_its_topics_and_senders() {
    for mode in ["inline", "dedicated"] {
        let folder = Folder::new();
        let engine = folder.start("a", &[("mode", mode)]);
        let id = engine.subscribe("t").unwrap().id();
        let topic = engine.publish("t").unwrap();
        let mut sender = topic.open_sender(4096).unwrap();
        topic.send("before").unwrap();
        let (engine, error) = engine.detach().unwrap_err();
        assert_eq!(error.kind(), ErrorKind::WrongState);
        drop(topic);

        let detached = engine.detach().unwrap();
        let there = thread::spawn(move || {
            let engine = detached.attach().unwrap();
            assert_eq!(receive(&engine, 2, text), ["before", "queued"]);
            engine.publisher("t").unwrap().send("after").unwrap();
            engine.detach().unwrap()
        });
        sender.send_keyed(1, "queued").unwrap();
        let engine = there.join().unwrap().attach().unwrap();
        assert_eq!(receive(&engine, 1, text), ["after"]);
        assert_eq!(engine.subscription(id).unwrap().positions().unwrap()[0].next, 4);

        let detached = engine.detach().unwrap();
        thread::spawn(move || drop(detached)).join().unwrap();
        assert_eq!(sender.send("x").unwrap_err().kind(), ErrorKind::Closed);
    }
}

#[test]
fn another_thread_ends_a_wait_and_asks_for_a_stop() {
    let folder = Folder::new();
    let engine = folder.start("a", &[("mode", "dedicated")]);
    until(|| engine.poll(|_| {}) == Ok(0) && engine.wait_for(Duration::from_millis(10)) == Ok(false));
    let waker = engine.waker().unwrap();
    thread::scope(|scope| {
        scope.spawn(|| waker.wake());
        assert_eq!(engine.wait_for(Duration::from_secs(60)), Ok(true));
    });
    assert!(!engine.stop_requested());
    thread::spawn(move || waker.request_stop()).join().unwrap();
    assert!(engine.stop_requested());
}

#[test]
fn the_log_ends_with_the_engine() {
    let folder = Folder::new();
    let mut config = folder.config("a", &[("log_level", "info")]);
    let lines = config.log_lines().unwrap();
    let reader = thread::spawn(move || lines.collect::<Vec<_>>());
    let (a, b) = (Engine::start(&config).unwrap(), folder.start("other", &[]));
    drop(config);
    until(|| a.poll(|_| {}).is_ok() && b.poll(|_| {}).is_ok() && a.peer("other").unwrap().status().unwrap().up);
    drop(a);
    let lines = reader.join().unwrap();
    assert!(lines.iter().any(|(level, line)| *level == LogLevel::Info && line.contains("other")), "{lines:?}");
}
