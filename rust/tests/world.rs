//! The module `testing`.

use std::collections::BTreeSet;
use std::panic::{self, AssertUnwindSafe};
use std::process::{self, Command};
use std::time::Duration;
use std::{env, thread};

use bowline::testing::{
    Fault, FaultSpec, Link, Node, RandomFaults, World, WorldStore, crash_point, has_crashed, seeds,
};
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
        if self.0.iter().any(|(held, copy)| held.bytes() != copy) {
            process::abort(); // the world ignores the panic of a crashed program
        }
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

#[test]
fn an_abort_and_a_failed_assertion_print_the_seed_and_the_faults() {
    if let Ok(failure) = env::var("PLANTED_FAILURE") {
        let world = World::new(4711);
        world.start_polling(config("a", ""));
        world.pause("a");
        assert_eq!(failure, "abort");
        process::abort();
    }
    for failure in ["abort", "assertion"] {
        let mut child = Command::new("sh");
        child.args(["-c", "ulimit -c 0; exec \"$0\" --nocapture an_abort_and"]).arg(env::current_exe().unwrap());
        let printed = String::from_utf8(child.env("PLANTED_FAILURE", failure).output().unwrap().stderr).unwrap();
        assert!(printed.contains("BOWLINE_SEEDS=4711") && printed.contains("a is paused"), "{printed}");
    }
}

fn send<P>(from: &Node<P>, to: &str, text: &str) {
    from.with(|_, engine| engine.peer(to)?.send(text)).unwrap();
}

#[test]
fn a_cut_in_one_direction_outlasts_the_end_of_another_fault() {
    let world = World::new(1);
    let [a, b] = ["a", "b"].map(|name| Holder::start(&world, name));
    world.run_for(SECOND);
    let exchange = |text| {
        send(&a, "b", text);
        send(&b, "a", text);
        world.run_for(SECOND / 10);
        [&a, &b].map(|node| String::from_utf8(node.with(Holder::bytes)).unwrap())
    };
    assert_eq!(exchange("1"), ["1", "1"]);
    let cut = world.begin_fault(&FaultSpec::new(Fault::OneWayCut, ["a"]).others(["b"]));
    let stuck = world.begin_fault(&FaultSpec::new(Fault::StuckProgram, ["a"]));
    assert_eq!(exchange("2"), ["1", "1"]);
    world.end_fault(stuck);
    world.run_for(SECOND / 10);
    assert_eq!((a.with(Holder::bytes), b.with(Holder::bytes)), ("12".into(), "1".into()));
    world.end_fault(cut);
    assert!(world.run_until(|| b.with(Holder::bytes) == b"12", 5 * SECOND));
}

#[test]
fn the_open_faults_are_listed_as_they_were_given() {
    let world = World::new(1);
    holder_of_one(&world);
    let link = FaultSpec::new(Fault::SlowLink, ["a"]).others(["b"]).share(0.25).time(SECOND);
    let link = link.bits_per_second(1_000_000).buffer_bytes(3000).burst_bytes(2000);
    let id = world.begin_fault(&link);
    world.begin_fault(&FaultSpec::new(Fault::CrashInStep, ["b"]).point("booked").skip(3));
    world.partition(&["a", "b"], &["etcd"]);
    assert!(panic_of(|| _ = world.begin_fault(&FaultSpec::new(Fault::Pause, ["nobody"]))).contains("nobody"));
    let [first, crash, partition]: [_; 3] = world.faults().try_into().unwrap();
    assert_eq!((first.id, first.fault, first.began), (id, link, world.elapsed()));
    assert_eq!((&*crash.fault.point, crash.fault.skip, crash.text.contains("booked")), ("booked", 3, true));
    assert_eq!(partition.fault.nodes, ["a", "b"]);
}

#[test]
fn random_faults_can_stay_and_are_extended_only_on_request() {
    for (faults, is_extended) in [(RandomFaults::new(), false), (RandomFaults::new().extended(), true)] {
        let world = World::new(1);
        holder_of_one(&world);
        world.start_random_faults(&faults.every(SECOND / 20).keep_running(["a", "b"]).staying(1.0));
        world.run_for(SECOND);
        world.stop_random_faults();
        let kinds = || world.faults().iter().map(|it| it.fault.kind).collect::<Vec<_>>();
        let staying = kinds();
        world.run_for(10 * SECOND);
        assert_eq!(kinds(), staying);
        assert_eq!(staying.iter().any(|&kind| kind as u32 > Fault::ClockSkew as u32), is_extended);
    }
}

/// Stores and echoes each message, and saves its state as it ends.
struct Clerk(WorldStore);

impl Clerk {
    fn start(world: &World) -> Node<Self> {
        let store = world.store("clerk");
        world.start(config("clerk", ""), move |_| Ok(Self(store.clone())), Self::step)
    }

    fn step(&mut self, engine: &Engine) -> Result<()> {
        engine.wait()?;
        engine.poll(|item| {
            if let Item::Message(message) = item {
                self.0.write("before", message.bytes()).unwrap();
                crash_point("booked");
                self.0.write("after", message.bytes()).unwrap();
                message.peer().send_now(message.bytes()).unwrap();
            }
        })?;
        while has_crashed() {
            engine.wait()?;
        }
        Ok(())
    }
}

impl Drop for Clerk {
    fn drop(&mut self) {
        self.0.write("state", "saved").unwrap();
        self.0.sync();
        assert!(!has_crashed());
    }
}

#[test]
fn nothing_counts_after_a_crash_inside_a_step() {
    crash_point("outside a world");
    let world = World::new(1);
    let (a, clerk, store) = (Holder::start(&world, "a"), Clerk::start(&world), world.store("clerk"));
    let fault = world.begin_fault(&FaultSpec::new(Fault::CrashInStep, ["clerk"]).point("booked").skip(1));
    world.run_for(SECOND);
    for text in ["1", "2"] {
        send(&a, "clerk", text);
        world.run_for(SECOND);
    }
    assert_eq!([store.read("before"), store.read("after"), a.with(Holder::bytes)], [b"2", b"1", b"1"]);
    assert_eq!((clerk.is_up(), store.read("state"), world.elapsed()), (false, vec![], 3 * SECOND));
    world.end_fault(fault);
    assert!(clerk.is_up());
}

#[test]
fn the_calls_of_the_engine_are_crash_points() {
    for point in ["wait", "send", "poll"] {
        let world = World::new(1);
        let step = |_: &mut (), engine: &Engine| {
            engine.wait()?;
            engine.publish("t")?.send_with(None, 8, |bytes| bytes.fill(1))?;
            engine.poll(|_| {}).map(drop)
        };
        let node = world.start(config("a", ""), |_| Ok(()), step);
        world.begin_fault(&FaultSpec::new(Fault::PowerCutInStep, ["a"]).point(point));
        world.run_for(SECOND);
        assert!(!node.is_up(), "{point}");
    }
}

#[test]
fn cleanup_counts_only_after_an_orderly_stop() {
    let states = [World::crash, World::cut_power, World::stop].map(|end| {
        let world = World::new(1);
        Clerk::start(&world);
        end(&world, "clerk");
        world.store("clerk").read("state")
    });
    assert_eq!(states, ["", "", "saved"].map(str::as_bytes));
}

#[test]
fn a_store_has_the_faults_of_its_disk_and_ends_with_its_world() {
    let world = World::new(1);
    world.start_polling(config("a", ""));
    let (store, keys) = (world.store("a"), || (0..30).map(|key| key.to_string()));
    keys().for_each(|key| store.write(&key, "synced").unwrap());
    store.sync();
    keys().for_each(|key| store.write(&key, "new").unwrap());
    world.set_disk_full("a", true);
    assert!(store.write("0", "refused").unwrap_err().to_string().contains("No space"));
    world.cut_power("a");
    assert_eq!(keys().map(|key| store.read(&key)).collect::<BTreeSet<_>>(), ["new".into(), "synced".into()].into());
    world.remove("a");
    world.start_polling(config("a", ""));
    assert_eq!(store.read("0"), b"");
    drop(world);
    let _next = World::new(2);
    assert!(panic_of(|| store.sync()).contains("has ended"));
}

#[test]
fn an_operator_forces_a_replica_to_lead() -> Result<()> {
    let world = World::new(1);
    for name in ["r1", "r2"] {
        world.start_polling(config(name, "journal = 'journal'\nreplicas = ['orders=r1,r2']"));
    }
    let gateway = Holder::start(&world, "gateway");
    let orders = gateway.with(|_, engine| engine.publish_with("orders", &PublishOptions::new().submit(true)))?;
    world.run_for(SECOND);
    orders.send("1")?;
    for name in ["r2", "r1"] {
        world.run_for(10 * SECOND);
        world.crash(name);
    }
    world.restart("r2");
    orders.send("2")?;
    world.run_for(10 * SECOND);
    assert_eq!(gateway.with(Holder::bytes), b"1");
    assert!(world.ctl("r2", "no JSON").contains(r#""ok":false"#));
    assert!(world.ctl("r2", r#"{"command":"force-leader","topic":"orders"}"#).contains(r#""ok":true"#));
    assert!(world.run_until(|| gateway.with(Holder::bytes) == b"12", 30 * SECOND));
    Ok(())
}

#[test]
fn a_second_engine_stays_on_its_thread_and_restarts_with_its_program() {
    let world = World::new(1);
    let a = Holder::start(&world, "a");
    let make = |_: &Engine| Engine::start(&config("second", "")).map(|second| second.detach().unwrap_err().0);
    world.start(config("first", ""), make, |second, first| {
        second.wait()?;
        second.poll(|item| {
            if let Item::Message(message) = item {
                first.peer("a").unwrap().send(message.bytes()).unwrap();
            }
        })?;
        first.poll(|_| {}).map(drop)
    });
    for end in [World::crash, World::stop, World::cut_power] {
        world.run_for(5 * SECOND);
        send(&a, "second", "x");
        world.run_for(SECOND);
        end(&world, "first");
        world.restart("first");
    }
    assert_eq!(a.with(Holder::bytes), b"xxx");
}
