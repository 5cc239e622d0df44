//! `order_flow primary` and `order_flow standby` run a service that keeps the position in each symbol. Under any other
//! name, the program is a gateway: it submits the orders of its input, such as `ACME -30`, and prints their reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use std::{env, fs, str};

use bowline::{
    Config, Engine, ErrorKind, EventKind, Item, Message, Position, PublishOptions, Publisher, SubscribeOptions,
    Subscription, symbol_key,
};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const SNAPSHOT_EVERY: u64 = 1000;
const OPEN_ORDERS_MAX: usize = 10_000;

/// Waits, and polls until the handler returns an error.
fn turn(engine: &Engine, mut handler: impl FnMut(Item<'_>) -> Result<()>) -> Result<()> {
    let mut result = Ok(());
    engine.wait()?;
    engine.poll(|item| {
        result = handler(item);
        if result.is_err() {
            engine.break_poll().expect("this is a handler");
        }
    })?;
    result
}

/// The state of the service. It depends only on the orders, so all instances send the same reports.
#[derive(Default)]
struct Book(BTreeMap<String, i64>);

impl Book {
    fn apply(&mut self, order: &[u8]) -> Option<String> {
        let mut words = str::from_utf8(order).ok()?.split_whitespace();
        let (symbol, quantity) = (words.next().filter(|it| it.len() <= 16)?, words.next()?.parse().ok()?);
        let position = self.0.entry(symbol.to_owned()).or_default();
        *position = position.checked_add(quantity)?;
        Some(format!("{symbol} {position}"))
    }

    fn save(&self) -> String {
        self.0.iter().map(|(symbol, position)| format!("{symbol} {position}")).collect::<Vec<_>>().join("\n")
    }

    fn load(state: &[u8]) -> Self {
        let mut book = Self::default();
        for line in state.split(|&byte| byte == b'\n') {
            book.apply(line);
        }
        book
    }
}

struct Service<'a> {
    engine: &'a Engine,
    reports: Publisher,
    book: Book,
    position: Position,            // after the last order in the book
    orders: Option<Subscription>,  // none while a report waits for room
    unsent: Option<(u64, String)>, // that report's key and text
}

impl Service<'_> {
    fn on_order(&mut self, order: Message<'_>) -> Result<()> {
        let from = order.submission().ok_or("the topic `orders` is not replicated")?;
        self.reports.set_cause(order.number())?;
        let outcome = self.book.apply(order.bytes()).unwrap_or_else(|| "refused".to_owned());
        self.unsent = Some((symbol_key(from.submitter()), format!("{} {outcome}", from.number())));
        self.position.epoch = order.epoch();
        self.position.next = order.number() + 1;
        if !self.finish_order()? {
            // Unread orders would hold up the commits that make room, so leave them in their topic.
            self.orders.take().map_or(Ok(()), |orders| orders.cancel())?;
            self.engine.break_poll()?;
        }
        Ok(())
    }

    /// Sends the last order's report, and only then saves its snapshot. Returns false if the report has to wait.
    fn finish_order(&mut self) -> Result<bool> {
        if let Some((key, report)) = &self.unsent {
            match self.reports.send_keyed(*key, report) {
                Err(error) if error.kind() == ErrorKind::BackPressured => return Ok(false),
                sent => sent?,
            };
            self.unsent = None;
            if self.position.next % SNAPSHOT_EVERY == 1 {
                self.engine.save_snapshot(&self.position, self.book.save())?;
            }
        }
        Ok(true)
    }
}

fn check_event(item: Item<'_>) -> Result<()> {
    if let Item::Event(event) = item {
        let text = || format!("{} {:?} in {}", event.kind(), event.numbers(), event.topic().unwrap_or_default());
        match event.kind() {
            EventKind::TopicGap | EventKind::TopicRewound => return Err(text().into()),
            EventKind::ResultsMissing | EventKind::ResultsDiffer => eprintln!("{}", text()),
            _ => {}
        }
    }
    Ok(())
}

fn serve(engine: &Engine) -> Result<()> {
    let options = PublishOptions::new().submit(true).service("positions").history_bytes(64 << 10);
    let reports = engine.publish_with("reports", &options)?;
    let snapshot = loop {
        match engine.load_snapshot("orders")? {
            Some(snapshot) => break snapshot,
            None if engine.stop_requested() => return Ok(()),
            None => turn(engine, check_event)?, // until this replica has caught up
        }
    };
    println!("starting at order {}", snapshot.position.next);
    let (book, position) = (Book::load(&snapshot.state), snapshot.position);
    let mut service = Service { engine, reports, book, position, orders: None, unsent: None };
    while !engine.stop_requested() {
        if service.orders.is_none() && service.finish_order()? {
            let options = SubscribeOptions::new().positions([service.position.clone()]);
            service.orders = Some(engine.subscribe_with("orders", &options)?);
        }
        turn(engine, |item| match item {
            Item::Message(order) if order.topic() == Some("orders") => service.on_order(order),
            _ => check_event(item),
        })?;
    }
    // A leader needs time to hand over. The orders that arrive meanwhile are read again after the next start.
    Ok(engine.stop(Duration::from_secs(20), |_| {})?)
}

fn gateway(engine: &Engine, name: &str, input: &str) -> Result<()> {
    let options = PublishOptions::new().submit(true).expire_after(Duration::from_secs(60));
    let orders = engine.publish_with("orders", &options)?;
    engine.subscribe_with("reports", &SubscribeOptions::new().keys([symbol_key(name)]))?;
    let (mut waiting, mut open) = (input.lines().peekable(), BTreeSet::<u64>::new());
    let mut reads_reports = false; // an order that overtakes the subscription would miss its report
    while waiting.peek().is_some() || !open.is_empty() {
        turn(engine, |item| {
            match item {
                Item::Message(report) if report.topic() == Some("reports") => {
                    let text = str::from_utf8(report.bytes())?;
                    open.remove(&text.split(' ').next().unwrap_or_default().parse()?);
                    println!("{text}");
                }
                Item::Message(_) => {}
                Item::Event(event) => match event.kind() {
                    EventKind::TopicStarted => reads_reports = true,
                    EventKind::SubmissionsDropped | EventKind::SubmissionsUncertain => {
                        open.retain(|number| !event.numbers().contains(number));
                        println!("{} {:?}", event.kind(), event.numbers());
                    }
                    _ => check_event(item)?,
                },
            }
            Ok(())
        })?;
        while let Some(order) = waiting.peek().filter(|_| reads_reports && open.len() < OPEN_ORDERS_MAX) {
            match orders.send(order) {
                Err(error) if error.kind() == ErrorKind::BackPressured => break, // also until a leader is found
                sent => open.insert(sent?),
            };
            waiting.next();
        }
    }
    Ok(())
}

fn main() -> Result<()> {
    let name = env::args().nth(1).ok_or("give a name: primary, standby, or that of a gateway")?;
    let settings = r#"
        replicas = ["orders=primary,standby", "reports=primary,standby"]
        replica_groups = ["exchange=orders,reports"]
    "#;
    let mut config = Config::parse(settings, "order_flow")?;
    config.set("name", &name)?.set("device", "host")?;
    if name == "primary" || name == "standby" {
        serve(&Engine::start(config.set("journal", format!("{name}.journal"))?)?)
    } else {
        let input = fs::read_to_string("/dev/stdin")?;
        gateway(&Engine::start(&config)?, &name, &input)
    }
}
