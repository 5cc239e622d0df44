use std::time::Duration;

use bowline::testing::{RandomFaults, World, WorldStore, seeds};
use bowline::{Config, Engine, Item, Position, Result, SubscribeOptions};

struct Reader {
    store: WorldStore,
    next: u64,
    count: u64,
}

impl Reader {
    fn new(engine: &Engine, store: WorldStore) -> Result<Self> {
        let state = String::from_utf8(store.read("state")).unwrap();
        let numbers: Vec<u64> = state.split_whitespace().map(|it| it.parse().unwrap()).collect();
        let [epoch, next, count] = numbers.try_into().unwrap_or([0, 1, 0]);
        let position = Position { publisher: "feed".into(), topic: "prices".into(), epoch, next };
        engine.subscribe_with("prices", &SubscribeOptions::new().positions([position]))?;
        Ok(Self { store, next, count })
    }

    fn step(&mut self, engine: &Engine) -> Result<()> {
        engine.wait()?;
        engine.poll(|item| {
            if let Item::Message(price) = item {
                (self.next, self.count) = (price.number() + 1, self.count + 1);
                // If the disk is full, a restart resumes from an earlier state.
                let _ = self.store.write("state", format!("{} {} {}", price.epoch(), self.next, self.count));
            }
        })?;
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
        let store = world.store("reader");
        let reader = world.start(config("reader")?, move |engine| Reader::new(engine, store.clone()), Reader::step);
        world.start_random_faults(&RandomFaults::new().extended().keep_running(["feed"]));
        for _ in 0..50 {
            prices.send("ACME 101.25")?;
            world.run_for(Duration::from_millis(100));
        }
        world.heal();
        assert!(world.run_until(|| reader.with(|it, _| it.next == 51), Duration::from_secs(30)));
        assert_eq!(reader.with(|it, _| it.count), 50);
    }
    Ok(())
}
