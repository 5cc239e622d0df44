//! The tutorial's program. `orders desk` sends its input to the exchange, and `orders exchange` books what it gets.

use std::collections::{BTreeMap, VecDeque};
use std::error::Error;
use std::time::Duration;
use std::{env, io};

use bowline::{Certainty, Config, Engine, ErrorKind, EventKind, Item};

fn book(item: Item<'_>) {
    if let Item::Message(order) = item {
        println!("{}", String::from_utf8_lossy(order.bytes()));
    }
}

fn exchange(engine: &Engine) -> bowline::Result<()> {
    while !engine.stop_requested() {
        engine.wait()?;
        engine.poll(book)?;
    }
    engine.stop(Duration::from_secs(1), book)
}

fn desk(engine: &Engine, mut waiting: VecDeque<String>) -> bowline::Result<()> {
    let exchange = engine.peer("exchange")?;
    let mut accepted = BTreeMap::new(); // by message number
    loop {
        while let Some(order) = waiting.front() {
            match exchange.send(order) {
                Ok(number) => accepted.extend(waiting.pop_front().map(|order| (number, order))),
                Err(error) if matches!(error.kind(), ErrorKind::BackPressured | ErrorKind::Excluded) => break,
                Err(error) => return Err(error),
            }
        }
        accepted = accepted.split_off(&(exchange.status()?.handled + 1));
        if waiting.is_empty() && accepted.is_empty() {
            return Ok(());
        }
        engine.wait()?;
        engine.poll(|item| match item {
            Item::Event(report) if report.kind() == EventKind::Undelivered => {
                for order in report.numbers().rev().filter_map(|number| accepted.remove(&number)) {
                    match report.certainty() {
                        Certainty::Undelivered => waiting.push_front(order),
                        Certainty::Uncertain => println!("{order}"), // it may have been booked
                    }
                }
            }
            _ => {}
        })?;
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let role = env::args().nth(1).unwrap_or_else(|| "desk".to_owned());
    let mut config = Config::new()?;
    config.set("name", &role)?.set("device", "host")?;
    if role == "desk" {
        let orders = io::stdin().lines().collect::<Result<_, _>>()?;
        desk(&Engine::start(&config)?, orders)?;
    } else {
        exchange(&Engine::start(&config)?)?;
    }
    Ok(())
}
