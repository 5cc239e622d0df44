//! Rust's side of ../../behaviours.txt.

use std::collections::VecDeque;
use std::panic::{self, AssertUnwindSafe};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{env, fs, thread};

use bowline::*;

const LINGER: Duration = Duration::from_secs(1);

struct SeenMessage {
    peer: String,
    number: u64,
    text: String,
    key: Option<u64>,
    is_initial_value: bool,
    submission: Option<Submission>,
}

struct SeenEvent {
    kind: EventKind,
    numbers: Vec<u64>,
    certainty: Certainty,
    down: Option<Down>,
}

/// Copies of what an engine has delivered.
#[derive(Default)]
struct Seen {
    messages: Vec<SeenMessage>,
    events: Vec<SeenEvent>,
}

impl Seen {
    fn add(&mut self, item: Item<'_>) {
        match item {
            Item::Message(it) => self.messages.push(SeenMessage {
                peer: it.peer().name().to_owned(),
                number: it.number(),
                text: text(it.bytes()),
                key: it.key(),
                is_initial_value: it.is_initial_value(),
                submission: it.submission(),
            }),
            Item::Event(it) => self.events.push(SeenEvent {
                kind: it.kind(),
                numbers: if matches!(it.kind(), EventKind::Undelivered | EventKind::SubmissionsDropped) {
                    it.numbers().collect()
                } else {
                    Vec::new()
                },
                certainty: it.certainty(),
                down: it.down(),
            }),
        }
    }

    fn events(&self, kind: EventKind) -> Vec<&SeenEvent> {
        self.events.iter().filter(|it| it.kind == kind).collect()
    }

    fn has(&self, kind: EventKind) -> bool {
        !self.events(kind).is_empty()
    }

    fn texts(&self) -> String {
        self.messages.iter().map(|it| &*it.text).collect::<Vec<_>>().join(" ")
    }
}

struct Node {
    engine: Engine,
    seen: Seen,
}

impl Node {
    fn start(name: &str) -> Result<Self> {
        Ok(Self { engine: Engine::start(&Config::load(format!("{name}.toml"))?)?, seen: Seen::default() })
    }

    fn poll(&mut self, limit: usize) -> Result<usize> {
        self.engine.wait_for(Duration::from_millis(1))?;
        self.engine.poll_at_most(limit, |item| self.seen.add(item))
    }
}

/// Polls the nodes until the condition holds.
macro_rules! until {
    ($condition:expr, $($node:ident),+) => {
        loop {
            if $condition {
                break;
            }
            $($node.poll(256)?;)+
        }
    };
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn key_text(key: Option<u64>) -> String {
    key.map_or_else(|| "none".to_owned(), |key| key.to_string())
}

fn status_of<T>(result: Result<T>) -> String {
    result.map_or_else(|error| error.kind().to_string(), |_| "ok".to_owned())
}

fn from_first() -> SubscribeOptions {
    SubscribeOptions::new().start(Start::First)
}

fn connected() -> Result<(Node, Node, Peer)> {
    let (mut a, mut b) = (Node::start("a")?, Node::start("b")?);
    until!(a.seen.has(EventKind::PeerUp) && b.seen.has(EventKind::PeerUp), a, b);
    let peer = a.engine.peer("b")?;
    Ok((a, b, peer))
}

fn with_backlog(count: u64) -> Result<(Node, Node, Peer)> {
    let (mut a, mut b, peer) = connected()?;
    for number in 1..=count {
        peer.send(number.to_string())?;
    }
    while b.seen.messages.is_empty() {
        a.poll(256)?;
        b.poll(1)?;
    }
    while peer.status()?.acknowledged < count {
        a.poll(256)?;
        b.poll(0)?;
    }
    Ok((a, b, peer))
}

fn print_progress(a: &Node, peer: &Peer) -> Result<()> {
    println!("handled {}, reports {}", peer.status()?.handled, a.seen.events(EventKind::Undelivered).len());
    Ok(())
}

fn messages() -> Result<()> {
    let (mut a, mut b, peer) = connected()?;
    for message in ["hello", "", &"x".repeat(100_000)] {
        peer.send(message)?;
    }
    until!(peer.status()?.handled == peer.status()?.sent, a, b);
    for it in &b.seen.messages {
        println!("{} {} {} {}", it.peer, it.number, it.text.len(), it.text.matches('x').count());
    }
    println!("handled {}", peer.status()?.handled);
    Ok(())
}

fn claims() -> Result<()> {
    let (mut a, mut b, peer) = connected()?;
    peer.send_with(3, |bytes| bytes.copy_from_slice(b"one"))?;
    let abandon = |bytes: &mut [u8]| {
        bytes.copy_from_slice(b"two");
        Err(None::<Error>)
    };
    assert_eq!(peer.try_send_with(3, abandon), Err(None));
    peer.send_with(5, |bytes| bytes.copy_from_slice(b"three"))?;
    until!(b.seen.messages.len() == 2, a, b);
    b.seen.messages.iter().for_each(|it| println!("{} {}", it.number, it.text));
    Ok(())
}

fn rejections() -> Result<()> {
    let (mut a, mut b, peer) = connected()?;
    println!("{}", status_of(peer.send(vec![0; 262_145])));
    let rejection = (0..).map(|_| peer.send([0; 1000])).find(Result::is_err);
    println!("{}", status_of(rejection.unwrap()));
    until!(peer.status()?.handled == peer.status()?.sent, a, b);
    println!("the next number follows: {}", peer.send("")? == b.seen.messages.len() as u64 + 1);
    Ok(())
}

fn errors() -> Result<()> {
    println!("{}", Config::new()?.set("windw", 1).unwrap_err());
    Ok(())
}

fn handler_throws() -> Result<()> {
    let (mut a, mut b, peer) = with_backlog(10)?;
    let caught = panic::catch_unwind(AssertUnwindSafe(|| {
        loop {
            let handler = |item: Item<'_>| {
                b.seen.add(item);
                if matches!(item, Item::Message(it) if it.number() == 3) {
                    panic!("caught at 3");
                }
            };
            b.engine.poll(handler).unwrap();
        }
    }));
    println!("{}", caught.err().unwrap().downcast_ref::<&str>().unwrap());
    until!(peer.status()?.handled == 10, a, b);
    println!("{}", b.seen.texts());
    print_progress(&a, &peer)
}

fn stop_with_backlog() -> Result<()> {
    let (mut a, mut b, peer) = with_backlog(100)?;
    b.engine.stop(LINGER, |item| b.seen.add(item))?;
    let all = &b.seen.messages;
    println!("{} messages, {} to {}", all.len(), all[0].text, all[all.len() - 1].text);
    until!(a.seen.has(EventKind::PeerDown), a);
    println!("{}", a.seen.events(EventKind::PeerDown)[0].down.unwrap());
    print_progress(&a, &peer)
}

fn reports() -> Result<()> {
    let (mut a, mut b, peer) = with_backlog(10)?;
    while b.seen.messages.len() < 3 {
        b.poll(1)?;
    }
    drop(b);
    until!(peer.status()?.handled == 10, a);
    for certainty in [Certainty::Undelivered, Certainty::Uncertain] {
        print!("{certainty}");
        let reports = a.seen.events(EventKind::Undelivered).into_iter().filter(|it| it.certainty == certainty);
        reports.flat_map(|it| &it.numbers).for_each(|number| print!(" {number}"));
        println!();
    }
    Ok(())
}

fn use_after_close() -> Result<()> {
    let engine = Node::start("a")?.engine;
    let (peer, publisher) = (engine.peer("b")?, engine.publish("md")?);
    let mut sender = peer.open_sender(4096)?;
    engine.stop(LINGER, |_| {})?;
    println!("peer: {}", status_of(peer.send("x")));
    println!("publisher: {}", status_of(publisher.send("x")));
    println!("sender: {}", status_of(sender.send("x")));
    println!("poll: {}", status_of(engine.poll(|_| {})));
    engine.stop(LINGER, |_| {})
}

fn sender_on_another_thread() -> Result<()> {
    let (mut a, mut b, peer) = connected()?;
    let mut sender = peer.open_sender(4096)?;
    let thread = thread::spawn(move || -> Result<Sender> {
        for number in 1..=1000 {
            sender.send_within(number.to_string(), Duration::MAX)?;
        }
        Ok(sender)
    });
    until!(b.seen.messages.len() == 1000, a, b);
    let sender = thread.join().unwrap()?;
    println!("{} in order", b.seen.messages.iter().zip(1..).filter(|(it, at)| it.text.parse() == Ok(*at)).count());
    until!(sender.handled() == 1000, a, b);
    println!("handled {}", sender.handled());
    Ok(())
}

fn topics() -> Result<()> {
    let (mut a, b) = (Node::start("a")?, Node::start("b")?);
    b.engine.subscribe_with("md.*", &from_first())?;
    let publisher = a.engine.publish_with("md.x", &PublishOptions::new().hold_for_all(true))?;
    let mut has_ended = false;
    while !has_ended {
        a.poll(256)?;
        if a.seen.has(EventKind::SubscriberJoined) && publisher.status()?.sent == 0 {
            publisher.send("one")?;
            publisher.send_with(None, 3, |bytes| bytes.copy_from_slice(b"two"))?;
            publisher.close()?;
        }
        b.engine.poll(|item| match item {
            Item::Message(it) => {
                let (peer, is_same) = (it.peer(), it.epoch() == publisher.epoch());
                println!("{} {} {} {} {is_same}", peer.name(), it.topic().unwrap(), it.number(), text(it.bytes()));
            }
            Item::Event(it) => {
                if let Some(topic) = it.topic() {
                    has_ended = it.kind() == EventKind::TopicEnded;
                    println!("{} {topic} {}", it.kind(), if has_ended { it.last() } else { it.first() });
                }
            }
        })?;
    }
    Ok(())
}

fn keys() -> Result<()> {
    let (mut a, mut b) = (Node::start("a")?, Node::start("b")?);
    let subscription = b.engine.subscribe_with("md", &from_first().keys([symbol_key("ACME")]).initial_values(true))?;
    let publisher = a.engine.publish("md")?;
    until!(a.seen.has(EventKind::SubscriberJoined), a, b);
    publisher.send_keyed(symbol_key("ACME"), "a1")?;
    publisher.send_keyed(symbol_key("GLOBEX"), "g1")?;
    publisher.send("all")?;
    until!(b.seen.messages.len() == 2, a, b);
    subscription.add_keys(&[symbol_key("GLOBEX")])?;
    until!(b.seen.messages.len() == 3, a, b);
    for it in &b.seen.messages {
        println!("{} {} {} {}", it.number, it.text, key_text(it.key), it.is_initial_value);
    }
    Ok(())
}

fn positions() -> Result<()> {
    let (mut a, mut b) = (Node::start("a")?, Node::start("b")?);
    let publisher = a.engine.publish("md")?;
    ["1", "2", "3"].iter().try_for_each(|it| publisher.send(it).map(drop))?;
    let subscription = b.engine.subscribe_with("md", &from_first())?;
    until!(b.seen.messages.len() == 3, a, b);
    let positions = subscription.positions()?;
    for it in &positions {
        println!("{} {} {} {}", it.publisher, it.topic, it.epoch == publisher.epoch(), it.next);
    }
    b.engine.stop(LINGER, |_| {})?;
    ["4", "5"].iter().try_for_each(|it| publisher.send(it).map(drop))?;
    let mut c = Node::start("c")?;
    c.engine.subscribe_with("md", &SubscribeOptions::new().positions(positions))?;
    until!(c.seen.messages.len() >= 2, a, c);
    println!("{}", c.seen.texts());
    Ok(())
}

fn journal_reader() -> Result<()> {
    let engine = Node::start("c")?.engine;
    let publisher = engine.publish("orders")?;
    publisher.send("one")?;
    publisher.send_keyed(7, "two")?;
    publisher.send_keyed(7, "three")?;
    engine.stop(LINGER, |_| {})?;
    for log in list_journal("journal")? {
        println!("{} {} {} {}", log.publisher, log.topic, log.oldest, log.newest);
    }
    let mut reader = JournalReader::open("journal", "orders", None)?;
    for _ in 0..2 {
        while let Some(Entry::Message(it)) = reader.read()? {
            println!("{} {} {}", it.number, text(it.bytes), key_text(it.key));
        }
        reader.seek(3)?;
    }
    Ok(())
}

fn replicated_topic() -> Result<()> {
    let (mut a, mut b) = (Node::start("a")?, Node::start("b")?);
    let orders = a.engine.publish_with("orders", &PublishOptions::new().submit(true))?;
    until!(a.seen.has(EventKind::SubmitterReady), a, b);
    orders.send("buy")?;
    orders.send("sell")?;
    until!(orders.submitter_status()?.committed == 2, a, b);
    let status = orders.submitter_status()?;
    assert!(matches!(status.leader, Some("r1" | "r2")));
    println!("first {}, committed {}", status.first, status.committed);
    b.engine.subscribe_with("orders", &from_first())?;
    until!(b.seen.messages.len() == 2, a, b);
    for it in &b.seen.messages {
        let submission = it.submission.unwrap();
        println!("{} {} {} {}", it.number, it.text, submission.submitter(), submission.number());
    }
    Ok(())
}

fn load_beyond(node: &mut Node, next: u64) -> Result<Snapshot> {
    loop {
        match node.engine.load_snapshot("orders")? {
            Some(snapshot) if snapshot.position.next > next => return Ok(snapshot),
            _ => node.poll(256)?,
        };
    }
}

fn order_flow() -> Result<()> {
    let (mut a, mut r2) = (Node::start("a")?, Node::start("r2")?);
    let first = load_beyond(&mut r2, 0)?;
    println!("snapshot {} {}", first.position.next, first.state.len());
    let submit = PublishOptions::new().submit(true);
    let orders = a.engine.publish_with("orders", &submit.clone().expire_after(Duration::from_nanos(1)))?;
    until!(a.seen.has(EventKind::SubmitterReady), a, r2);
    let stale = orders.send("stale")?;
    orders.withdraw(stale..=stale)?;
    until!(a.seen.has(EventKind::SubmissionsDropped), a, r2);
    for it in a.seen.events(EventKind::SubmissionsDropped) {
        println!("dropped {} {} {}", it.numbers[0], it.numbers[it.numbers.len() - 1], orders.is_committed(stale));
    }
    let results = r2.engine.publish_with("orders", &submit.service("matcher"))?;
    results.set_cause(7)?;
    results.send("fill")?;
    r2.engine.subscribe_with("orders", &SubscribeOptions::new().positions(vec![first.position.clone()]))?;
    until!(results.is_committed(1) && !r2.seen.messages.is_empty(), a, r2);
    r2.engine.report_snapshots("orders")?;
    r2.engine.save_snapshot(&Position { next: 2, ..first.position }, "book")?;
    until!(r2.seen.has(EventKind::SnapshotStored), a, r2);
    let second = load_beyond(&mut r2, 1)?;
    println!("snapshot {} {}", second.position.next, text(&second.state));
    results.send("more")?;
    until!(results.is_committed(2) && r2.seen.messages.len() == 2, a, r2);
    r2.engine.save_snapshot_without_copy(&Position { next: 3, ..second.position }, vec![7; 5 << 20])?;
    let third = load_beyond(&mut r2, 2)?;
    let sum: u64 = third.state.iter().map(|&it| u64::from(it)).sum();
    println!("snapshot {} {} {sum}", third.position.next, third.state.len());
    let mut reader = JournalReader::open("r2", "orders", None)?;
    while let Some(Entry::Message(it)) = reader.read()? {
        let submission = it.submission.unwrap();
        println!("{} {} {}", text(it.bytes), submission.submitter(), submission.number());
    }
    let findings = r2.engine.publish_with("findings", &PublishOptions::new().submit(true).service("auditor"))?;
    for topic in ["orders.*", "orders"] {
        println!("input {topic} {}", findings.set_input(topic).is_ok());
    }
    Ok(())
}

fn error_texts() -> Result<()> {
    let engine = Node::start("a")?.engine;
    let peer = engine.peer("b")?;
    let topic = engine.publish_with("md", &PublishOptions::new().keys_max(1).keyed_message_max(8))?;
    let (mut to_peer, mut to_topic) = (peer.open_sender(4096)?, topic.open_sender(4096)?);
    let say = |sent: Result<u64>| println!("{}", sent.unwrap_err());
    say(peer.send(vec![0; 262_145]));
    say(to_peer.send([0; 2000]));
    say(to_peer.send_keyed(1, "x"));
    say(topic.send_keyed(1, [0; 9]));
    topic.send_keyed(1, "x")?;
    say(topic.send_keyed(2, "x"));
    topic.close()?;
    say(to_topic.send("x"));
    Ok(())
}

/// Polls the client, and lets the server take turns, until a request has ended.
fn next_reply(client: &Engine, requests: &mut Requests, mut server: impl FnMut() -> Result<()>) -> Result<Reply> {
    loop {
        client.wait_for(Duration::from_millis(1))?;
        client.poll(|item| _ = requests.on_item(item))?;
        match requests.take_reply()? {
            Some(reply) => return Ok(reply),
            None => server()?,
        }
    }
}

fn requests() -> Result<()> {
    let (a, mut b, peer) = connected()?;
    let mut requests = Requests::new(&a.engine, 8)?;
    peer.send("plain")?;
    let id = requests.send(&peer, "ping", Duration::MAX)?;
    let reply = next_reply(&a.engine, &mut requests, || {
        let mut kept = None;
        b.engine.poll(|item| {
            if let Item::Message(it) = item {
                kept = it.request().map(|(request, _)| request);
                println!("{} {}", kept.is_some(), text(it.request().map_or(it.bytes(), |(_, body)| body)));
            }
        })?;
        kept.map_or(Ok(()), |request| request.answer("pong"))
    })?;
    assert_eq!(reply.id, id);
    println!("{} {}", reply.outcome, text(&reply.bytes));
    requests.send(&peer, "ignored", Duration::from_millis(50))?;
    println!("{}", next_reply(&a.engine, &mut requests, || b.poll(256).map(drop))?.outcome);
    requests.send(&peer, "last", Duration::MAX)?;
    let reply = next_reply(&a.engine, &mut requests, || match b.seen.texts().ends_with("last") {
        true => b.engine.stop(LINGER, |_| {}),
        false => b.poll(256).map(drop),
    })?;
    println!("{} {}", reply.outcome, reply.certainty);
    Ok(())
}

fn topic_lists() -> Result<()> {
    let (mut a, mut b, _) = connected()?;
    b.engine.subscribe("md.x")?;
    let (topic, _) = (a.engine.publish("md.x")?, a.engine.publish("other")?);
    until!(a.seen.has(EventKind::SubscriberJoined), a, b);
    topic.send("one")?;
    topic.send("two")?;
    until!(b.seen.messages.len() == 2, a, b);
    b.engine.request_topic_list("md.*")?;
    until!(b.engine.is_topic_list_complete(), a, b);
    for node in b.engine.topic_list()? {
        println!("{} {} {}", node.name, node.state, node.topics.len());
        for it in node.topics {
            let names: Vec<_> = it.subscribers.into_iter().map(|subscriber| subscriber.name).collect();
            println!("{} {} {} {} {}", it.name, it.sent, it.role, it.journal, names.join(" "));
        }
    }
    Ok(())
}

fn health() -> Result<()> {
    let mut a = Node::start("a")?;
    let alone = a.engine.health()?;
    println!("{} {} {}", alone.has_seen_peer, alone.device_error.is_none(), alone.is_etcd_connected);
    let mut b = Node::start("b")?;
    until!(a.seen.has(EventKind::PeerUp), a, b);
    let later = a.engine.health()?;
    println!("{} {}", later.has_seen_peer, later.unseen_peers.len());
    Ok(())
}

fn view() -> Result<()> {
    let (mut a, mut b, _) = connected()?;
    until!(!a.engine.view()?.members.is_empty(), a, b);
    let view = a.engine.view()?;
    println!("{} {}", view.name, view.id > 0);
    view.members.iter().for_each(|it| println!("{} {} {}", it.name, it.up, it.incarnation != 0));
    for it in a.engine.members()?.iter().filter(|it| it.name == "b") {
        println!("{} {} {} {}", it.name, it.source, it.listed, it.answers);
    }
    Ok(())
}

fn reload() -> Result<()> {
    let engine = Node::start("a")?.engine;
    let mut changes = engine.reload(Config::load("a.toml")?.set("log_level", "error")?.set("held_max", 7)?)?;
    changes.sort_by_key(|it| it.what.clone());
    changes.iter().for_each(|it| println!("{} {}", it.what, it.needs_restart));
    Ok(())
}

fn waker() -> Result<()> {
    let engine = Node::start("a")?.engine;
    let (waker, flag) = (engine.waker()?, AtomicBool::new(false));
    let turn = || engine.wait().and_then(|()| engine.poll(|_| {}));
    thread::scope(|threads| -> Result<()> {
        threads.spawn(|| {
            flag.store(true, Ordering::SeqCst);
            waker.wake();
        });
        while !flag.load(Ordering::SeqCst) {
            turn()?;
        }
        println!("woken {}", engine.stop_requested());
        threads.spawn(|| waker.request_stop());
        while !engine.stop_requested() {
            turn()?;
        }
        Ok(())
    })?;
    println!("stop requested");
    drop(engine);
    waker.wake();
    waker.request_stop();
    println!("outlives the engine");
    Ok(())
}

fn call() -> Result<()> {
    let engine = Node::start("a")?.engine;
    let (peer, mut requests) = (engine.peer("b")?, Requests::new(&engine, 1)?);
    for question in fs::read_to_string("questions").unwrap().lines() {
        requests.send(&peer, question, Duration::MAX)?;
        next_reply(&engine, &mut requests, || Ok(()))?.bytes.iter().for_each(|byte| print!("{byte:02x}"));
        println!();
    }
    Ok(())
}

fn serve() -> Result<()> {
    let engine = Node::start("b")?.engine;
    let mut has_ended = false;
    while !has_ended {
        engine.wait()?;
        engine.poll(|item| match item {
            Item::Message(it) => {
                let (request, body) = it.request().unwrap();
                request.answer(body.iter().rev().copied().collect::<Vec<_>>()).unwrap();
            }
            Item::Event(it) => has_ended |= it.kind() == EventKind::PeerDown,
        })?;
    }
    Ok(())
}

fn send_and_stop() -> Result<()> {
    const ORDER: &[u8] = b"cancel all";
    let (way, linger) = (env::args().nth(2).unwrap(), env::args().nth(3).unwrap().parse().unwrap());
    let Node { engine, mut seen } = Node::start("a")?;
    let mut sender = None;
    match &*way {
        "claim" => engine.peer("b")?.send_with(ORDER.len(), |bytes| bytes.copy_from_slice(ORDER)),
        "sender" => sender.insert(engine.peer("b")?.open_sender(4096)?).send(ORDER),
        "publish" => engine.publish_with("orders", &PublishOptions::new().hold_for(["b"]))?.send(ORDER),
        _ => engine.peer("b")?.send(ORDER),
    }?;
    println!("sent");
    if way != "close" {
        engine.stop(Duration::from_millis(linger), |item| seen.add(item))?;
    }
    drop(engine);
    let reports = match sender {
        Some(mut sender) => std::iter::from_fn(|| sender.take_report().unwrap()).count(),
        None => seen.events(EventKind::Undelivered).len(),
    };
    println!("reports {reports}");
    Ok(())
}

fn ask() -> Result<()> {
    let file = fs::read_to_string("questions").unwrap();
    let mut questions: VecDeque<_> = file.lines().collect();
    let mut unanswered = questions.len();
    let engine = Node::start("a")?.engine;
    engine.subscribe_with("answers", &from_first())?;
    let peer = engine.peer("b")?;
    while unanswered > 0 {
        while matches!(questions.front().map(|it| peer.send(it)), Some(Ok(_))) {
            questions.pop_front();
        }
        engine.wait()?;
        engine.poll(|item| {
            if let Item::Message(it) = item {
                print!("{} {} ", it.number(), key_text(it.key()));
                it.bytes().iter().for_each(|byte| print!("{byte:02x}"));
                println!();
                unanswered -= 1;
            }
        })?;
    }
    Ok(())
}

fn answer() -> Result<()> {
    let engine = Node::start("b")?.engine;
    let answers = engine.publish_with("answers", &PublishOptions::new().hold_for_all(true))?;
    let mut has_ended = false;
    while !has_ended {
        engine.wait()?;
        engine.poll(|item| match item {
            Item::Message(it) => {
                let reverse = |bytes: &mut [u8]| {
                    bytes.copy_from_slice(it.bytes());
                    bytes.reverse();
                };
                // All the answers fit into the topic log.
                answers.send_with(Some(symbol_key(it.bytes())), it.bytes().len(), reverse).unwrap();
            }
            Item::Event(it) => has_ended |= it.kind() == EventKind::PeerDown,
        })?;
    }
    Ok(())
}

macro_rules! run_named {
    ($name:expr, $($function:ident)*) => {
        match $name {
            $(stringify!($function) => $function(),)*
            other => panic!("Rust lacks the behaviour {other:?}"),
        }
    };
}

fn main() -> Result<()> {
    run_named!(
        &*env::args().nth(1).unwrap_or_default(),
        error_texts requests topic_lists health view reload waker call serve send_and_stop
        messages claims rejections errors handler_throws stop_with_backlog reports use_after_close
        sender_on_another_thread topics keys positions journal_reader replicated_topic order_flow ask answer
    )
}
