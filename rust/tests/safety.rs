//! What safe code can try that the compiler cannot rule out: panics, calls at the wrong time, and any order of drops.

mod common;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use bowline::{Config, ErrorKind, Item};
use common::{Folder, kind, receive, text, until};

#[test]
fn a_panic_ends_the_poll_and_loses_no_message() {
    for (mode, has_topic) in [("inline", false), ("inline", true), ("dedicated", false), ("dedicated", true)] {
        let folder = Folder::new();
        let engine = folder.start("a", &[("mode", mode)]);
        engine.subscribe("t").unwrap();
        let (own, topic) = (engine.peer("a").unwrap(), engine.publish("t").unwrap());
        for _ in 0..5 {
            if has_topic { topic.send("x") } else { own.send("x") }.unwrap();
        }
        let (mut seen, mut caught) = (Vec::new(), Vec::new());
        until(|| {
            let handler = |item: Item<'_>| {
                if let Item::Message(message) = item {
                    seen.push(message.number());
                    std::panic::resume_unwind(Box::new(message.number()));
                }
            };
            if let Err(payload) = catch_unwind(AssertUnwindSafe(|| engine.poll(handler).unwrap())) {
                caught.push(*payload.downcast::<u64>().unwrap());
            }
            seen.len() >= 5
        });
        assert_eq!(seen, [1, 2, 3, 4, 5]);
        assert_eq!(caught, seen);
    }
}

#[test]
fn a_stop_delivers_everything_before_it_resumes_the_first_panic() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let own = engine.peer("a").unwrap();
    for _ in 0..4 {
        own.send("x").unwrap();
    }
    let mut seen = Vec::new();
    let handler = |item: Item<'_>| {
        if let Item::Message(message) = item {
            seen.push(message.number());
            std::panic::resume_unwind(Box::new(message.number()));
        }
    };
    let payload = catch_unwind(AssertUnwindSafe(|| engine.stop(Duration::from_secs(60), handler))).unwrap_err();
    assert_eq!(payload.downcast_ref(), Some(&1_u64));
    assert_eq!(seen, [1, 2, 3, 4]);
    assert_eq!(kind(own.send("x")), ErrorKind::Closed);
}

#[test]
fn a_handler_cannot_poll_wait_or_stop() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    engine.peer("a").unwrap().send("intact").unwrap();
    let texts = receive(&engine, 1, |message| {
        assert_eq!(kind(engine.poll(|_| {})), ErrorKind::WrongState);
        assert_eq!(kind(engine.wait()), ErrorKind::WrongState);
        assert_eq!(kind(engine.stop(Duration::ZERO, |_| {})), ErrorKind::WrongState);
        engine.break_poll().unwrap();
        text(message)
    });
    assert_eq!(texts, ["intact"]);
    assert_eq!(kind(engine.break_poll()), ErrorKind::WrongState);
}

#[test]
fn nothing_takes_the_bytes_of_a_claim_away() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let (own, topic) = (engine.peer("a").unwrap(), engine.publish("t").unwrap());
    let meddle = |bytes: &mut [u8]| {
        let calls = [
            own.send("x").map(drop),
            own.send_now("x").map(drop),
            own.send_with(1, |_| {}).map(drop),
            own.transmit(),
            topic.send("x").map(drop),
            topic.send_keyed(1, "x").map(drop),
            topic.close(),
            engine.poll(|_| {}).map(drop),
            engine.wait(),
            engine.stop(Duration::ZERO, |_| {}),
        ];
        assert_eq!(calls.map(kind), [ErrorKind::WrongState; 10]);
        bytes.copy_from_slice(b"ok");
    };
    assert_eq!(own.send_with(2, meddle), Ok(1));
    assert_eq!(topic.send_with(None, 2, meddle), Ok(1));
    assert_eq!(receive(&engine, 1, text), ["ok"]);

    let drop_engine = |bytes: &mut [u8]| {
        drop(engine);
        bytes.fill(0);
    };
    assert_eq!(own.send_with(2, drop_engine), Ok(2));
}

#[test]
fn a_claim_that_fails_or_panics_sends_nothing() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let (own, topic) = (engine.peer("a").unwrap(), engine.publish("t").unwrap());
    let fail = |_: &mut [u8]| Err::<(), Box<dyn std::error::Error>>("no".into());
    assert_eq!(own.try_send_with(8, fail).unwrap_err().to_string(), "no");
    assert_eq!(topic.try_send_with(Some(1), 8, fail).unwrap_err().to_string(), "no");
    assert!(catch_unwind(AssertUnwindSafe(|| own.send_with(8, |_| std::panic::resume_unwind(Box::new(()))))).is_err());
    assert_eq!(kind(topic.send_with(None, usize::MAX, |_| unreachable!())), ErrorKind::TooLarge);
    assert_eq!(kind(own.send_with(usize::MAX, |_| unreachable!())), ErrorKind::TooLarge);
    assert_eq!(own.send_with(0, |bytes| assert!(bytes.is_empty())), Ok(1));
    assert_eq!(topic.send("x"), Ok(1));
    assert_eq!(receive(&engine, 1, text), [""]);
}

#[test]
fn handles_outlive_the_engine() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let (own, topic, subscription) =
        (engine.peer("a").unwrap(), engine.publish("t").unwrap(), engine.subscribe("t").unwrap());
    let (mut sender, waker) = (own.open_sender(4096).unwrap(), engine.waker().unwrap());
    drop(engine);
    assert_eq!((own.name(), topic.name()), ("a", "t"));
    assert_eq!([own.send("x"), topic.send("x"), sender.send("x")].map(kind), [ErrorKind::Closed; 3]);
    assert_eq!(kind(subscription.cancel()), ErrorKind::Closed);
    folder.start("a", &[]); // the name is free
    drop((own, topic, subscription));
    assert_eq!(kind(sender.send("x")), ErrorKind::Closed);
    waker.request_stop();
}

#[test]
fn a_retained_message_puts_off_the_stop() {
    let folder = Folder::new();
    let engine = folder.start("a", &[("held_max", "1")]);
    let own = engine.peer("a").unwrap();
    own.send("one").unwrap();
    own.send("two").unwrap();
    let mut held = receive(&engine, 2, |message| message.hold());
    assert_eq!(kind(held.pop().unwrap()), ErrorKind::LimitReached);
    let held = held.pop().unwrap().unwrap();
    assert_eq!(held.peer(), own);
    assert_eq!(kind(engine.stop(Duration::ZERO, |_| {})), ErrorKind::WrongState);
    drop((engine, own));
    assert_eq!((held.bytes(), held.number(), held.topic()), (&b"one"[..], 1, None));
    drop(held);
    folder.start("a", &[]); // the name is free
}

#[test]
fn a_message_that_the_stop_delivers_can_be_held() {
    for mode in ["inline", "dedicated"] {
        let folder = Folder::new();
        let engine = folder.start("a", &[("mode", mode)]);
        engine.peer("a").unwrap().send("order").unwrap();
        let mut held = Vec::new();
        let hold = |item: Item<'_>| {
            if let Item::Message(message) = item {
                held.push(message.hold().unwrap());
            }
        };
        engine.stop(Duration::from_secs(60), hold).unwrap();
        engine.stop(Duration::ZERO, |_| {}).unwrap();
        drop(engine);
        assert_eq!(held.iter().map(|it| it.bytes()).collect::<Vec<_>>(), [b"order"]);
    }
}

#[test]
fn requests_stay_with_their_engine_and_may_outlive_it() {
    let folder = Folder::new();
    let (a, b) = (folder.start("a", &[]), folder.start("b", &[]));
    let (own, mut requests) = (a.peer("a").unwrap(), bowline::Requests::new(&a, 2).unwrap());
    assert_eq!(requests.time_left(), Duration::MAX);
    assert_eq!(kind(requests.send(&b.peer("a").unwrap(), "", Duration::MAX)), ErrorKind::Misuse);
    let [first, _] = ["one", "two"].map(|body| requests.send(&own, body, Duration::MAX).unwrap());
    assert_eq!(kind(requests.send(&own, "", Duration::MAX)), ErrorKind::BackPressured);
    own.send_with(0, |_| assert_eq!(kind(requests.cancel(first)), ErrorKind::WrongState)).unwrap();
    let request = receive(&a, 1, |message| message.request().unwrap().0).remove(0);
    drop((a, own));
    assert_eq!(kind(request.answer("late")), ErrorKind::Closed);
    requests.cancel(first).unwrap();
    assert_eq!((kind(requests.cancel(first)), requests.time_left()), (ErrorKind::WrongState, Duration::ZERO));
    let reply = requests.take_reply().unwrap().unwrap();
    assert_eq!((reply.id, reply.outcome, requests.open()), (first, bowline::Outcome::Cancelled, 1));
}

#[test]
fn a_reload_keeps_the_log_of_the_start() {
    let folder = Folder::new();
    let file = folder.0.join("a.toml");
    let write = |level| {
        let text = format!("name = 'a'\ndevice = 'host:{}/host'\ncontrol_socket = 'none'", folder.0.display());
        std::fs::write(&file, format!("{text}\nlog_level = '{level}'")).unwrap();
        bowline::Config::load(&file).unwrap()
    };
    let mut config = write("error");
    let lines = config.log_lines().unwrap();
    let engine = bowline::Engine::start(&config).unwrap();
    config = write("warning");
    assert_eq!(engine.reload(&config).unwrap().len(), 1);
    config.log_lines().unwrap();
    assert_eq!(engine.reload(&config).unwrap(), []);
    drop((config, write("debug")));
    assert_eq!(engine.reload_file().unwrap()[0].what, "log_level: warning -> debug");
    let other = folder.start("b", &[("mode", "dedicated"), ("idle_sleep", "1ms")]);
    other.peer("a").unwrap().send("its arrival is logged").unwrap();
    receive(&engine, 1, |_| {});
    drop(engine);
    assert_ne!(lines.count(), 0);
}

#[test]
fn a_cancelled_subscription_is_closed_for_all_its_handles() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let first = engine.subscribe("t").unwrap();
    let second = engine.subscription(first.id()).unwrap();
    first.cancel().unwrap();
    assert_eq!([second.cancel(), second.positions().map(drop)].map(kind), [ErrorKind::Closed; 2]);
    assert!(engine.subscription(first.id()).is_none());
}

#[test]
fn bad_input_is_an_error_with_a_text() {
    let folder = Folder::new();
    let error = Config::load(folder.0.join("missing.toml")).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Configuration);
    assert!(error.to_string().contains("missing.toml"), "{error}");
    let error = Config::new().unwrap().set("name", "a\0b").unwrap_err();
    assert_eq!(error.to_string(), "the value contains a NUL character: remove it");
    assert_eq!(kind(Config::new().unwrap().validate()), ErrorKind::Configuration);
    assert_eq!(kind(Config::new().unwrap().get("windw")), ErrorKind::Configuration);

    let engine = folder.start("a", &[]);
    assert_eq!([engine.publish("a b").map(drop), engine.subscribe("a..b").map(drop)].map(kind), [ErrorKind::Misuse; 2]);
    assert!(engine.peer("a").unwrap().open_sender(1000).is_err());
    engine.waker().unwrap().wake();
    assert_eq!(engine.wait_for(Duration::MAX), Ok(true));
    engine.stop(Duration::MAX, |_| {}).unwrap();
}
