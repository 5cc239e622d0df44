//! `prices feed` publishes its input on a topic, and `prices screen` prints that topic.

use std::error::Error;
use std::io::{self, BufWriter, Write};

use bowline::{Config, Engine, ErrorKind, EventKind, Item, PublishOptions, Start, SubscribeOptions};

fn feed(engine: &Engine, prices: &str) -> Result<(), Box<dyn Error>> {
    let topic = engine.publish_with("prices.acme", &PublishOptions::new().hold_for(["screen"]))?;
    while topic.subscribers()?.is_empty() {
        engine.wait()?; // `hold_for` does not wait for a subscriber that has not joined
        engine.poll(|_| {})?;
    }
    for price in prices.lines() {
        while let Err(error) = topic.send(price) {
            if error.kind() != ErrorKind::BackPressured {
                return Err(error.into());
            }
            engine.wait()?;
            engine.poll(|_| {})?;
        }
    }
    topic.close()?;
    let mut is_closed = false; // until the subscribers have every message
    while !is_closed {
        engine.wait()?;
        engine.poll(|item| is_closed |= matches!(item, Item::Event(it) if it.kind() == EventKind::TopicClosed))?;
    }
    Ok(())
}

fn screen(engine: &Engine) -> Result<(), Box<dyn Error>> {
    engine.subscribe_with("prices.*", &SubscribeOptions::new().start(Start::First))?;
    let (mut out, mut is_open) = (BufWriter::new(io::stdout()), true);
    while is_open {
        engine.wait()?;
        engine.poll(|item| match item {
            Item::Message(price) => writeln!(out, "{}", String::from_utf8_lossy(price.bytes())).expect("cannot print"),
            Item::Event(gap) if gap.kind() == EventKind::TopicGap => eprintln!("missed {:?}", gap.numbers()),
            Item::Event(event) => is_open &= !matches!(event.kind(), EventKind::TopicEnded | EventKind::PeerDown),
        })?;
        out.flush()?;
    }
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    let role = std::env::args().nth(1).unwrap_or_else(|| "screen".to_owned());
    let mut config = Config::new()?;
    config.set("name", &role)?.set("device", "host")?;
    if role == "feed" {
        let prices = std::fs::read_to_string("/dev/stdin")?;
        feed(&Engine::start(&config)?, &prices)
    } else {
        screen(&Engine::start(&config)?)
    }
}
