//! An engine in a Tokio program. Tasks ask it for quotes through a channel, and the node "quotes" answers them.
//!
//!     cargo run -- quotes &
//!     cargo run -- desk ACME GLOBEX
//!
//! The engine is not `Send`, so it stays in the future that `main` runs. Other tasks can run on any thread.

use std::collections::VecDeque;
use std::error::Error;
use std::os::fd::BorrowedFd;
use std::time::Duration;

use bowline::{Config, Engine, ErrorKind, EventKind, Item};
use tokio::io::{Interest, unix::AsyncFd};
use tokio::sync::{mpsc, oneshot};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Lets Tokio wake the program when the engine has work.
struct Driver<'a> {
    engine: &'a Engine,
    descriptor: AsyncFd<BorrowedFd<'a>>,
}

impl<'a> Driver<'a> {
    fn new(engine: &'a Engine) -> Result<Self> {
        // SAFETY: the descriptor is borrowed from the engine, so it stays open for as long as the driver lives.
        let descriptor = unsafe { AsyncFd::register_with_interest(engine.descriptor()?, Interest::READABLE) };
        Ok(Self { engine, descriptor: descriptor.map_err(std::io::Error::from)? })
    }

    /// Waits for work, and polls once. Nothing is awaited after the poll, so `select!` can cancel this without a loss.
    async fn poll(&self, handler: impl FnMut(Item<'_>)) -> Result<()> {
        tokio::task::yield_now().await; // under load the descriptor is always ready, and other futures must run too
        let mut ready = self.descriptor.readable().await?;
        self.engine.poll(handler)?;
        // Tokio is edge-triggered: it would not report a descriptor again that has stayed readable.
        if !self.engine.wait_for(Duration::ZERO)? {
            ready.clear_ready();
        }
        Ok(())
    }
}

/// Sends in order, until one has to wait for room. That wakes the driver.
fn send_waiting(peer: &bowline::Peer, waiting: &mut VecDeque<String>) -> bowline::Result<()> {
    while let Some(message) = waiting.front() {
        match peer.send(message) {
            Err(error) if error.kind() == ErrorKind::BackPressured => break,
            result => result?,
        };
        waiting.pop_front();
    }
    Ok(())
}

/// Answers one desk, until that ends.
async fn quotes(engine: &Engine) -> Result<()> {
    let (driver, desk) = (Driver::new(engine)?, engine.peer("desk")?);
    let (mut waiting, mut has_ended) = (VecDeque::new(), false);
    while !has_ended {
        send_waiting(&desk, &mut waiting)?;
        if !waiting.is_empty() {
            // The desk is slow, so pass the back-pressure on: keep the engine running, but read no more questions.
            tokio::time::sleep(Duration::from_millis(1)).await;
            engine.poll_at_most(0, |_| {})?;
            continue;
        }
        let handler = |item: Item<'_>| match item {
            Item::Message(other) if other.peer() != desk => {}
            Item::Message(symbol) => waiting.push_back(format!("{} 101.25", String::from_utf8_lossy(symbol.bytes()))),
            Item::Event(event) => has_ended |= event.kind() == EventKind::PeerDown && event.peer() == desk,
        };
        driver.poll(handler).await?;
    }
    Ok(())
}

/// Passes on the tasks' questions until they have all ended. The answers come in the same order.
async fn desk(engine: &Engine, mut questions: mpsc::Receiver<(String, oneshot::Sender<String>)>) -> Result<()> {
    let (driver, quotes) = (Driver::new(engine)?, engine.peer("quotes")?);
    let (mut waiting, mut askers) = (VecDeque::new(), VecDeque::<oneshot::Sender<String>>::new());
    loop {
        send_waiting(&quotes, &mut waiting)?;
        let mut is_down = false;
        let handler = |item: Item<'_>| match item {
            Item::Message(other) if other.peer() != quotes => {}
            Item::Message(quote) => {
                if let Some(asker) = askers.pop_front() {
                    let _ = asker.send(String::from_utf8_lossy(quote.bytes()).into_owned());
                    // it may have left
                }
            }
            Item::Event(event) => is_down |= event.kind() == EventKind::PeerDown && event.peer() == quotes,
        };
        tokio::select! {
            polled = driver.poll(handler) => polled?,
            question = questions.recv(), if waiting.is_empty() => match question {
                Some((symbol, asker)) => {
                    waiting.push_back(symbol);
                    askers.push_back(asker);
                }
                None => return Ok(()),
            },
        }
        if is_down {
            return Err("the node \"quotes\" is down".into());
        }
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    let mut arguments = std::env::args().skip(1);
    let role = arguments.next().ok_or("give the role: quotes, or desk and some symbols")?;
    let device = std::env::var("DEVICE").unwrap_or_else(|_| "host".to_owned());
    let engine = Engine::start(Config::new()?.set("name", &role)?.set("device", device)?)?;
    if role == "quotes" {
        return quotes(&engine).await;
    }
    let (ask, questions) = mpsc::channel(1024);
    for symbol in arguments {
        let ask = ask.clone();
        tokio::spawn(async move {
            let (asker, answer) = oneshot::channel();
            if ask.send((symbol, asker)).await.is_ok() {
                println!("{}", answer.await.unwrap_or_else(|_| "no answer".to_owned()));
            }
        });
    }
    drop(ask);
    desk(&engine, questions).await
}
