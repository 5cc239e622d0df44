//! `prices feed` publishes its input on a topic, and `prices screen` prints that topic.

use std::error::Error;
use std::io::{self, BufWriter, Write};
use std::time::{Duration, Instant};

use bowline::{Config, Engine, ErrorKind, EventKind, Item, PublishOptions, Start, SubscribeOptions};

fn feed(engine: &Engine, prices: &str) -> Result<(), Box<dyn Error>> {
    let topic = engine.publish_with("prices.acme", &PublishOptions::new().hold_for(["screen"]))?;
    while !topic.subscribers()?.iter().any(|it| it.name == "screen") {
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
    let (mut out, mut feed) = (BufWriter::new(io::stdout()), None);
    let (mut has_ended, mut is_down, mut last_news) = (false, false, Instant::now());
    // A feed may stop without closing its topic, and its last prices can come after the news that it is down.
    while !(has_ended || is_down && last_news.elapsed() > Duration::from_secs(1)) {
        let mut has_news = false;
        engine.wait_for(Duration::from_millis(100))?;
        engine.poll(|item| match item {
            Item::Message(price) if price.topic().is_some() => {
                has_news = true;
                writeln!(out, "{}", String::from_utf8_lossy(price.bytes())).expect("cannot print");
            }
            Item::Message(_) => {}
            Item::Event(event) => match event.kind() {
                EventKind::TopicStarted => feed = Some(event.peer()),
                EventKind::TopicGap => eprintln!("missed {:?}", event.numbers()),
                EventKind::TopicIncomplete => eprintln!("missed any from {} on", event.numbers().start()),
                EventKind::TopicEnded => has_ended = true,
                EventKind::PeerUp | EventKind::PeerDown if feed == Some(event.peer()) => {
                    (has_news, is_down) = (true, event.kind() == EventKind::PeerDown);
                }
                _ => {} // other nodes come and go
            },
        })?;
        out.flush()?;
        if has_news {
            last_news = Instant::now();
        }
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
