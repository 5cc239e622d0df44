//! `quotes` answers requests for prices, and `quotes ACME GLOBEX` asks it for some.

use std::time::Duration;

use bowline::{Config, Engine, Item, Outcome, Requests, Result};

fn answer(item: Item<'_>) {
    if let Item::Message(message) = item
        && let Some((request, symbol)) = message.request()
        && let Err(error) = request.answer([symbol, b" 101.25"].concat())
    {
        eprintln!("{error}"); // one client has left, or reads nothing
    }
}

fn ask(engine: &Engine, symbols: &[String]) -> Result<()> {
    let (server, mut requests) = (engine.peer("quotes")?, Requests::new(engine, 1)?);
    for symbol in symbols {
        requests.send(&server, symbol, Duration::from_secs(30))?;
        while requests.open() > 0 {
            engine.wait_for(requests.time_left())?;
            engine.poll(|item| _ = requests.on_item(item))?;
            while let Some(reply) = requests.take_reply()? {
                match reply.outcome {
                    Outcome::Answered => println!("{}", String::from_utf8_lossy(&reply.bytes)),
                    failure => eprintln!("{symbol}: {failure}, {}", reply.certainty),
                }
            }
        }
    }
    Ok(())
}

fn main() -> Result<()> {
    let symbols: Vec<_> = std::env::args().skip(1).collect();
    let name = if symbols.is_empty() { "quotes" } else { "desk" };
    let engine = Engine::start(Config::new()?.set("name", name)?.set("device", "host")?)?;
    if !symbols.is_empty() {
        return ask(&engine, &symbols);
    }
    while !engine.stop_requested() {
        engine.wait()?;
        engine.poll(answer)?;
    }
    Ok(())
}
