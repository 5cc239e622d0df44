//! The calls that the behaviours common to all languages leave out.

mod common;

use std::time::{Duration, SystemTime};

use bowline::*;
use common::{Folder, kind, pick, receive, text, until};

fn await_event(engine: &Engine, kind: EventKind) -> (u64, u64) {
    pick(engine, 1, |item| match item {
        Item::Event(event) if event.kind() == kind => Some((event.first(), event.last())),
        _ => None,
    })[0]
}

#[test]
fn the_crate_has_the_version_of_the_library() {
    assert_eq!(version(), env!("CARGO_PKG_VERSION"));
}

#[test]
fn settings_peers_and_counters() {
    let folder = Folder::new();
    let config = folder.config("a", &[("window", "64")]);
    assert_eq!(config.get("window").unwrap(), "64");
    let (a, b) = (Engine::start(&config).unwrap(), folder.start("b", &[]));
    let peer = a.peer("b").unwrap();
    until(|| a.poll(|_| {}).is_ok() && b.poll(|_| {}).is_ok() && peer.status().unwrap().up);
    assert_eq!(a.peers(), std::slice::from_ref(&peer));
    assert!(a.describe().contains("host") && a.counters().unwrap().contains_key("retransmits"));
    assert!(peer.claim_max() > 0);
    assert!(a.install_view(&["b"]).unwrap_err().to_string().contains("external"));

    peer.warm("dry").unwrap();
    assert_eq!(peer.send_now("now"), Ok(1));
    assert_eq!(receive(&b, 1, text), ["now"]);
    a.stop(Duration::ZERO, |_| {}).unwrap();
}

#[test]
fn lost_messages_are_reported_to_the_poll_and_to_senders() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let absent = engine.peer("b").unwrap();
    assert_eq!(absent.withdraw(absent.send("x").unwrap()), Ok(true));
    assert_eq!(await_event(&engine, EventKind::Undelivered), (1, 1));

    let mut sender = absent.open_sender(4096).unwrap();
    assert_eq!([sender.send("x"), sender.send("y")], [Ok(1), Ok(2)]);
    assert_eq!(sender.take_report(), Ok(None));
    engine.stop(Duration::ZERO, |_| {}).unwrap();
    let report = sender.take_report().unwrap().unwrap();
    assert_eq!((report.numbers, report.certainty), (1..=2, Certainty::Undelivered));
}

#[test]
fn a_message_knows_its_subscription_and_times() {
    let folder = Folder::new();
    let began = SystemTime::now();
    let engine = folder.start("a", &[("arrival_times", "on")]);
    let ids = ["x", "y"].map(|name| Some(engine.subscribe(name).unwrap().id()));
    let stamped = engine.publish_with("y", &PublishOptions::new().timestamps(true)).unwrap();
    stamped.send_with(Some(0), 1, |bytes| bytes[0] = b'y').unwrap();
    let held = receive(&engine, 1, |message| {
        assert_eq!((message.subscription(), message.key(), message.submission()), (ids[1], Some(0), None));
        assert!(began <= message.send_time().unwrap() && message.send_time() <= message.arrival_time());
        message.hold().unwrap()
    })
    .remove(0);
    assert_eq!(
        (held.subscription(), held.topic(), held.key(), held.epoch()),
        (ids[1], Some("y"), Some(0), stamped.epoch())
    );
    assert!(held.send_time().is_some() && held.arrival_time().is_some() && !held.is_initial_value());

    engine.publish("x").unwrap().send("x").unwrap();
    assert_eq!(receive(&engine, 1, |it| (it.subscription(), it.key(), it.send_time())), [(ids[0], None, None)]);
    engine.peer("a").unwrap().send("x").unwrap();
    assert_eq!(receive(&engine, 1, |it| (it.subscription(), it.topic().is_none())), [(None, true)]);
}

#[test]
fn an_ingest_reports_the_gap_of_the_exchange() {
    let folder = Folder::new();
    let capture = folder.0.join("gap.pcap"); // has the numbers 1, 2 and 5
    std::fs::copy(concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/bindings/gap.pcap"), &capture).unwrap();
    let ingest = format!("x format=custom number=0:2:big lines=233.1.1.1:5000 capture={}", capture.display());
    let journal = folder.0.join("feed");
    let engine = folder.start("a", &[("ingest", &ingest), ("journal", journal.to_str().unwrap())]);
    assert_eq!(await_event(&engine, EventKind::IngestGap), (3, 4));
    drop(engine);

    let mut reader = JournalReader::open(&journal, "x", None).unwrap();
    reader.seek(3).unwrap();
    reader.report_ingest_events().unwrap();
    assert!(matches!(reader.read(), Ok(Some(Entry::IngestGap { numbers, .. })) if numbers == (3..=4)));
    assert!(matches!(reader.read(), Ok(Some(Entry::Message(it))) if it.number == 3));
    let mut merged = MergedJournalReader::open(&journal, ">", None).unwrap();
    merged.seek(3).unwrap();
    merged.report_ingest_events().unwrap();
    assert!(matches!(merged.read(), Ok(Some((0, Entry::IngestGap { .. })))));

    reader.seek(1).unwrap();
    reader.report_feed_events().unwrap();
    assert!(matches!(reader.read(), Ok(Some(Entry::FeedStarted { first: 1, .. }))));
    merged.seek(1).unwrap();
    merged.report_feed_events().unwrap();
    assert!(matches!(merged.read(), Ok(Some((0, Entry::FeedStarted { first: 1, .. })))));
}

#[test]
fn a_program_relays_an_ingests_gap() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let topic = engine.publish_with("t", &PublishOptions::new().timestamps(true)).unwrap();
    let _subscription = engine.subscribe("t").unwrap();
    await_event(&engine, EventKind::TopicStarted);
    assert_eq!(kind(topic.send_with_ingest_events("", &[(EventKind::PeerUp, 3, 4)])), ErrorKind::Misuse);
    assert_eq!(topic.send_with_ingest_events("five", &[(EventKind::IngestGap, 3, 4)]), Ok(1));
    assert_eq!(await_event(&engine, EventKind::IngestGap), (3, 4));
}

#[test]
fn a_journal_keeps_that_its_capture_was_incomplete() {
    let folder = Folder::new();
    let capture = folder.0.join("cut.pcap");
    let whole = std::fs::read(concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/bindings/gap.pcap")).unwrap();
    std::fs::write(&capture, &whole[..whole.len() - 1]).unwrap();
    let ingest = format!("x format=custom number=0:2:big lines=233.1.1.1:5000 capture={}", capture.display());
    let journal = folder.0.join("feed");
    let engine = folder.start("a", &[("ingest", &ingest), ("journal", journal.to_str().unwrap())]);
    await_event(&engine, EventKind::IngestFailed);
    drop(engine);

    let mut reader = JournalReader::open(&journal, "x", None).unwrap();
    reader.seek(3).unwrap();
    reader.report_feed_events().unwrap();
    assert!(matches!(reader.read(), Ok(Some(Entry::IngestFailed))));
    assert!(matches!(reader.read(), Ok(None)));
}

#[test]
fn a_submitter_gives_its_time() {
    let folder = Folder::new();
    let start = |name| {
        let journal = folder.0.join(name);
        folder.start(name, &[("replicas", "t=r1,r2"), ("journal", journal.to_str().unwrap())])
    };
    let (began, r1, r2) = (SystemTime::now(), start("r1"), start("r2"));
    let topic = r2.publish_with("t", &PublishOptions::new().submit(true).timestamps(true)).unwrap();
    let _subscription = r1.subscribe("t").unwrap();
    until(|| r1.poll(|_| {}).is_ok() && r2.poll(|_| {}).is_ok() && topic.send("buy").is_ok());
    let mut times = None;
    until(|| {
        r2.poll(|_| {}).unwrap();
        r1.poll(|item| {
            if let Item::Message(it) = item {
                assert_eq!(it.hold().unwrap().submission_time(), it.submission_time());
                times = it.submission_time().zip(it.send_time());
            }
        })
        .unwrap();
        times.is_some()
    });
    let (submitted, ordered) = times.unwrap();
    assert!(began < submitted && submitted < ordered);
    drop((r1, r2));
    let mut reader = JournalReader::open(folder.0.join("r1"), "t", None).unwrap();
    assert!(matches!(reader.read(), Ok(Some(Entry::Message(it))) if it.submission_time == Some(submitted)));
}

#[test]
fn keys_come_and_go() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let topic = engine.publish_with("t", &PublishOptions::new().keys_max(2).keyed_message_max(8)).unwrap();
    let subscription = engine.subscribe_with("t", &SubscribeOptions::new().keys([]).initial_values(true)).unwrap();
    subscription.report_initial_values().unwrap();
    assert_eq!(kind(subscription.include_closed_topics()), ErrorKind::Misuse); // it starts now
    assert_eq!(subscription.awaits_closed_topics(), Ok(false));
    await_event(&engine, EventKind::InitialValuesComplete);
    assert_eq!(subscription.add_keys(&[1, 2]), Ok(1));
    assert_eq!(await_event(&engine, EventKind::TopicKeysAdded).1, 1);
    subscription.remove_keys(&[1]).unwrap();
    topic.send_keyed(1, "one").unwrap();
    topic.send_keyed(2, "two").unwrap();
    assert_eq!(kind(topic.send_keyed(3, "")), ErrorKind::TooManyKeys);
    assert_eq!(kind(topic.send_keyed(2, [0; 9])), ErrorKind::TooLarge);
    assert_eq!(receive(&engine, 1, text), ["two"]);
    assert_eq!(subscription.status().unwrap().keys, 1);
}

#[test]
fn a_retired_key_makes_room() {
    let folder = Folder::new();
    let journal = folder.0.join("journal");
    let engine = folder.start("a", &[("journal", journal.to_str().unwrap())]);
    engine.subscribe("t").unwrap();
    let topic = engine.publish_with("t", &PublishOptions::new().keys_max(1)).unwrap();
    topic.send_keyed(1, "quote").unwrap();
    topic.retire_key(1, "expired").unwrap();
    topic.send_keyed(2, "quote").unwrap();
    topic.open_sender(4096).unwrap().retire_key(2, "expired", Duration::ZERO).unwrap();
    let marks = receive(&engine, 4, |it| (it.retires_key(), it.hold().unwrap().retires_key()));
    assert_eq!(marks, [(false, false), (true, true), (false, false), (true, true)]);
    topic.request_sync().unwrap();
    until(|| engine.poll(|_| {}).is_ok() && topic.status().unwrap().synced == 4);
    let mut reader = JournalReader::open(&journal, "t", None).unwrap();
    for (mark, _) in marks {
        assert!(matches!(reader.read().unwrap(), Some(Entry::Message(it)) if it.retires_key == mark));
    }
}

#[test]
fn a_late_subscriber_gets_the_latest_values() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let topic = engine.publish("t").unwrap();
    topic.send_keyed(1, "old").unwrap();
    topic.send_keyed(1, "new").unwrap();
    engine.subscribe_with("t", &SubscribeOptions::new().when_behind(Behind::Latest)).unwrap();
    assert_eq!(receive(&engine, 1, text), ["new"]);
}

#[test]
fn the_publisher_sees_only_stored_positions() {
    let folder = Folder::new();
    let engine = folder.start("a", &[]);
    let subscription = engine.subscribe("t").unwrap();
    subscription.hold_until_stored().unwrap();
    let topic = engine.publish_with("t", &PublishOptions::new().hold_for(["a"])).unwrap();
    topic.send("1").unwrap();
    receive(&engine, 1, text);
    let stored = subscription.positions().unwrap();
    topic.send("2").unwrap();
    receive(&engine, 1, text);
    subscription.mark_stored(&stored).unwrap();
    until(|| engine.poll(|_| {}).is_ok() && topic.subscribers().unwrap()[0].handled != 0);
    let subscriber = &topic.subscribers().unwrap()[0];
    assert_eq!((&*subscriber.name, subscriber.handled, subscriber.holds), ("a", 1, true));
}

#[test]
fn readers_follow_seek_and_merge() {
    let folder = Folder::new();
    let journal = folder.0.join("journal");
    let engine = folder.start("a", &[("journal", journal.to_str().unwrap())]);
    let options = PublishOptions::new().deliver(Deliver::Synced).timestamps(true);
    let (x, y) = (engine.publish_with("md.x", &options).unwrap(), engine.publish_with("md.y", &options).unwrap());
    for (topic, key, text) in [(&x, 1, "x1"), (&y, 2, "y1"), (&x, 2, "x2")] {
        let number = topic.send_keyed(key, text).unwrap();
        topic.request_sync().unwrap();
        until(|| engine.poll(|_| {}).is_ok() && topic.status().unwrap().synced == number);
    }
    assert_eq!(x.journal_error(), Ok(None));
    let message = |entry: Option<Entry<'_>>| match entry {
        Some(Entry::Message(it)) => (String::from_utf8(it.bytes.to_vec()).unwrap(), it.send_time.unwrap()),
        other => panic!("{other:?}"),
    };

    let log = list_journal(&journal).unwrap().remove(0);
    assert_eq!((&*log.topic, log.state, log.times.is_some(), &log.error), ("md.x", JournalState::Writing, true, &None));
    let mut reader = JournalReader::open_log(&log.path).unwrap();
    assert_eq!(reader.log().unwrap().id, log.id);
    assert_eq!(message(reader.read_within(Duration::from_secs(60)).unwrap()).0, "x1");
    let (_, time) = message(reader.read_within(Duration::from_secs(60)).unwrap());
    assert_eq!(reader.read(), Ok(None));
    reader.seek_time(time).unwrap();
    assert_eq!(message(reader.read().unwrap()).0, "x2");
    engine.subscribe_with("md.x", &SubscribeOptions::new().start(Start::Since(time))).unwrap();
    assert_eq!(receive(&engine, 1, text), ["x2"]);
    drop(engine);

    let mut merged = MergedJournalReader::open(&journal, "md.*", Some(&[2])).unwrap();
    let logs = merged.logs().unwrap();
    let mut found = Vec::new();
    while let Some((index, entry)) = merged.read().unwrap() {
        found.push(format!("{} {}", logs[index].topic, message(Some(entry)).0));
    }
    assert_eq!(found, ["md.y y1", "md.x x2"]);
    merged.seek(2).unwrap();
    assert_eq!(message(merged.read().unwrap().map(|it| it.1)).0, "x2");
    merged.seek_time(SystemTime::UNIX_EPOCH).unwrap();
    assert_eq!(message(merged.read().unwrap().map(|it| it.1)).0, "y1");
    assert_eq!(kind(JournalReader::open(&journal, "md.x", Some("b"))), ErrorKind::Configuration);
}

#[test]
fn a_reader_reports_damage_as_a_gap() {
    let folder = Folder::new();
    let journal = folder.0.join("journal");
    folder.start("a", &[("journal", journal.to_str().unwrap())]).publish("t").unwrap().send("payload").unwrap();
    for file in list_journal(&journal).unwrap()[0].path.read_dir().unwrap().map(|it| it.unwrap().path()) {
        let mut bytes = std::fs::read(&file).unwrap();
        if let Some(at) = bytes.windows(7).position(|it| it == b"payload") {
            bytes[at] = b'P';
            std::fs::write(file, bytes).unwrap();
        }
    }
    match JournalReader::open(&journal, "t", None).unwrap().read().unwrap() {
        Some(Entry::Gap { numbers, cause, file, .. }) => {
            assert_eq!((numbers, cause), (1..=1, GapCause::Damaged));
            assert!(file.unwrap().starts_with(&journal));
        }
        other => panic!("{other:?}"),
    }
}
