use std::time::Duration;

use bowline::testing::{seeds, RandomFaults, World};
use bowline::{Config, Engine, Item, Result, Start, SubscribeOptions};

struct Reader {
    count: u64,
}

impl Reader {
    fn new(engine: &Engine) -> Result<Self> {
        engine.subscribe_with("prices", &SubscribeOptions::new().start(Start::First))?;
        Ok(Self { count: 0 })
    }

    fn step(&mut self, engine: &Engine) -> Result<()> {
        engine.wait()?;
        engine.poll(|item| self.count += u64::from(matches!(item, Item::Message(_))))?;
        Ok(())
    }
}

fn config(name: &str) -> Result<Config> {
    Config::parse(&format!("name = '{name}'\ndevice = 'host'"), "the test")
}

#[test]
fn the_reader_counts_every_price() -> Result<()> {
    for seed in seeds(3) {
        let world = World::new(seed);
        let prices = world.start_polling(config("feed")?).with(|_, engine| engine.publish("prices"))?;
        let reader = world.start(config("reader")?, Reader::new, Reader::step);
        world.start_random_faults(&RandomFaults::new().keep_running(["feed"]));
        for _ in 0..50 {
            prices.send("ACME 101.25")?;
            world.run_for(Duration::from_millis(100));
        }
        world.heal();
        assert!(world.run_until(|| reader.with(|it, _| it.count == 50), Duration::from_secs(30)));
    }
    Ok(())
}
