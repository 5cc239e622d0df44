//! The module `testing`.

use std::panic::{self, AssertUnwindSafe};
use std::process::Command;
use std::time::Duration;
use std::{env, thread};

use bowline::testing::{seeds, Link, Node, RandomFaults, World};
use bowline::{
    Config, Engine, ErrorKind, HeldMessage, Item, JournalReader, Outcome, PublishOptions, Requests, Result, Start,
    SubscribeOptions,
};

const SECOND: Duration = Duration::from_secs(1);

fn config(name: &str, more: &str) -> Config {
    Config::parse(&format!("name = '{name}'\ndevice = 'host'\n{more}"), "the test").unwrap()
}

/// Holds every message, and reads them all again as it ends.
struct Holder(Vec<(HeldMessage, Vec<u8>)>);

impl Holder {
    fn start(world: &World, name: &str) -> Node<Self> {
        let options = SubscribeOptions::new().start(Start::First);
        world.start(config(name, ""), move |it| it.subscribe_with("orders", &options).map(|_| Self(vec![])), Self::step)
    }

    fn step(&mut self, engine: &Engine) -> Result<()> {
        engine.wait()?;
        engine.poll(|item| {
            if let Item::Message(message) = item {
                self.0.push((message.hold().unwrap(), message.bytes().to_vec()));
            }
        })?;
        Ok(())
    }

    fn bytes(&mut self, _: &Engine) -> Vec<u8> {
        self.0.iter().flat_map(|(held, _)| held.bytes()).copied().collect()
    }
}

impl Drop for Holder {
    fn drop(&mut self) {
        assert!(self.0.iter().all(|(held, copy)| held.bytes() == copy));
    }
}

/// The node `b`, which holds one message of `a`.
fn holder_of_one(world: &World) -> Node<Holder> {
    let holder = Holder::start(world, "b");
    let sender = world.start_polling(config("a", ""));
    world.run_for(SECOND);
    sender.with(|_, engine| engine.peer("b")?.send("one")).unwrap();
    assert!(world.run_until(|| holder.with(Holder::bytes) == b"one", 30 * SECOND));
    holder
}

fn panic_of(call: impl FnOnce()) -> String {
    let payload = panic::catch_unwind(AssertUnwindSafe(call)).unwrap_err();
    payload.downcast::<String>().map_or_else(|it| it.downcast::<&str>().unwrap().to_string(), |it| *it)
}

fn trace_of(seed: u64) -> u64 {
    let world = World::new(seed);
    world.set_link("*", "*", Link::new().loss(0.1).jitter(SECOND / 1000));
    holder_of_one(&world);
    world.trace_hash()
}

#[test]
fn a_seed_repeats_its_trace_also_beside_other_worlds() {
    let [one, two] = [1, 2].map(trace_of);
    assert_ne!(one, two);
    let threads = [1, 2, 1, 2].map(|seed| thread::spawn(move || trace_of(seed)));
    assert_eq!(threads.map(|it| it.join().unwrap()), [one, two, one, two]);
}

#[test]
fn a_node_that_holds_a_message_ends_and_restarts() {
    for end in [World::crash, World::cut_power, World::stop] {
        let world = World::new(1);
        let holder = holder_of_one(&world);
        end(&world, "b");
        assert!(!holder.is_up());
        assert!(panic_of(|| holder.with(|_, _| {})).contains("'b' is down"));
        world.restart("b");
        assert_eq!(holder.with(Holder::bytes), b"");
    }
}

#[test]
fn handles_outlive_their_node_and_their_world() -> Result<()> {
    for end in [World::crash, World::stop] {
        let world = World::new(1);
        let holder = holder_of_one(&world);
        let (peer, waker) = (holder.with(|_, it| it.peer("a"))?, holder.with(|_, it| it.waker())?);
        let (held, _) = holder.with(|it, _| it.0.remove(0));
        end(&world, "b");
        world.restart("b");
        world.run_for(SECOND);
        drop(world);
        waker.wake();
        assert_eq!(held.bytes(), b"one");
        assert_eq!(peer.send("two").unwrap_err().kind(), ErrorKind::Closed);
    }
    Ok(())
}

#[test]
fn a_node_cannot_be_ended_while_it_is_borrowed() -> Result<()> {
    let world = World::new(1);
    let node = world.start_polling(config("a", ""));
    assert!(panic_of(|| node.with(|_, _| world.crash("a"))).contains("in use"));
    node.with(|_, engine| engine.publish("t"))?
        .send_with(None, 8, |_| assert!(panic_of(|| world.crash("a")).contains("in use")))?;
    assert!(node.is_up());
    Ok(())
}

#[test]
fn a_reader_of_a_simulated_disk_stays_in_its_world() -> Result<()> {
    let world = World::new(1);
    world.start_polling(config("a", "journal = 'journal'")).with(|_, engine| engine.publish("t")?.send("one"))?;
    world.run_for(SECOND);
    world.stop("a");
    let node = world.start(config("a", ""), |_| JournalReader::open("journal", "t", None).map(Some), |_, _| Ok(()));
    let mut reader = node.with(|it, _| it.take()).unwrap();
    assert!(reader.read()?.is_some());
    assert!(thread::scope(|scope| scope.spawn(|| drop(reader.read())).join()).is_err());
    drop(world);
    assert!(panic_of(|| drop(reader.read())).contains("opened in a world"));
    Ok(())
}

#[test]
fn a_request_times_out_in_simulated_time() {
    let world = World::new(1);
    world.start_polling(config("silent", ""));
    let make = |engine: &Engine| Requests::new(engine, 1).map(|requests| (requests, None));
    let client = world.start(config("client", ""), make, |(requests, outcome), engine| {
        engine.wait_for(requests.time_left())?;
        engine.poll(|item| _ = requests.on_item(item))?;
        *outcome = requests.take_reply()?.map(|it| it.outcome).or(*outcome);
        Ok(())
    });
    world.run_for(SECOND);
    let began = bowline::steady_time();
    client.with(|(requests, _), engine| requests.send(&engine.peer("silent")?, "x", 20 * SECOND)).unwrap();
    assert!(world.run_until(|| client.with(|it, _| it.1 == Some(Outcome::TimedOut)), 30 * SECOND));
    assert_eq!((bowline::steady_time() - began).as_millis() / 10, 2000);
}

#[test]
fn replicas_keep_every_order_through_random_faults() -> Result<()> {
    for seed in seeds(2) {
        let world = World::new(seed);
        for name in ["r1", "r2", "r3"] {
            world.start_polling(config(name, "journal = 'journal'\nreplicas = ['orders=r1,r2,r3']"));
        }
        let gateway = Holder::start(&world, "gateway");
        let orders = gateway.with(|_, engine| engine.publish_with("orders", &PublishOptions::new().submit(true)))?;
        world.run_for(2 * SECOND);
        world.start_random_faults(&RandomFaults::new().keep_running(["gateway"]));
        for order in 0..30 {
            orders.send([order])?;
            world.run_for(SECOND / 10);
        }
        world.heal();
        assert!(world.run_until(|| gateway.with(Holder::bytes).into_iter().eq(0..30), 60 * SECOND));
    }
    Ok(())
}

#[test]
fn failures_of_programs_reach_the_test() {
    let run = |step: fn(&mut (), &Engine) -> Result<(), u32>| {
        let world = World::new(4711);
        world.start(config("a", ""), |_| Ok(()), step);
        world.run_for(SECOND);
    };
    assert_eq!(panic_of(|| run(|_, _| panic!("planted"))), "planted");
    assert_eq!(panic_of(|| run(|_, _| Err(7))), "the program of 'a' has failed: 7");
    assert_eq!(panic_of(|| _ = World::new(1).run_until(|| panic!("planted"), SECOND)), "planted");
    let start = || drop(World::new(1).start(config("a", ""), |_| Err(7), |(), _| Ok(())));
    assert_eq!(panic_of(start), "the program of 'a' cannot start: 7");
}

#[test]
fn a_panic_prints_the_seed() {
    let output = Command::new(env::current_exe().unwrap()).args(["--nocapture", "failures_of_programs"]).output();
    assert!(String::from_utf8_lossy(&output.unwrap().stderr).contains("BOWLINE_SEEDS=4711"));
}
