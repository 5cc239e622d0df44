//! Runs ordinary engines in a simulated world, for a program's own tests. The manual's page "Testing your program" is
//! the guide. The module needs the feature `testing`.

mod faults;
mod store;

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::ffi::CString;
use std::io::{self, Write};
use std::ops::RangeInclusive;
use std::os::raw::{c_char, c_int, c_void};
use std::panic::{self, AssertUnwindSafe};
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use std::{fmt, iter, mem, process, ptr, thread};

use crate::convert::{self, c_string, create, nanoseconds};
use crate::error::{Result, check};
use crate::reader_handle::WORLD;
use crate::sys::testing as sys;
use crate::{Config, Engine};

pub use faults::{Fault, FaultSpec, Link, OpenFault, RandomFaults};
pub use store::WorldStore;

thread_local! {
    /// This thread's world, or NULL.
    static CURRENT: Cell<*mut sys::bowline_world> = const { Cell::new(ptr::null_mut()) };
}

/// The seeds that a test should try: 1 to `count`, unless the environment variable `BOWLINE_SEEDS` has one seed, or a
/// range such as `1-5000`. Panics if it has anything else.
#[track_caller]
pub fn seeds(count: u64) -> RangeInclusive<u64> {
    let (mut first, mut last) = (0, 0);
    // SAFETY: both pointers are valid.
    require(check(unsafe { sys::bowline_world_seeds(count, &mut first, &mut last) }));
    first..=last
}

/// Marks a point at which [`Fault::CrashInStep`] and [`Fault::PowerCutInStep`] can end the calling program. Outside a
/// program of a world, it does nothing.
///
/// After such a crash, the program's code runs on to the end of its step. But nothing reaches the network, etcd, the
/// disk or a [`WorldStore`], and its errors and panics are ignored.
#[track_caller]
pub fn crash_point(name: &str) {
    let world = CURRENT.with(Cell::get);
    if !world.is_null() {
        let name = c_name(name);
        // SAFETY: the world and the name are valid.
        require(check(unsafe { sys::bowline_world_crash_point(world, name.as_ptr()) }));
    }
}

/// Whether the caller is a program whose process has crashed. Ask before you note anything in the test's own memory.
pub fn has_crashed() -> bool {
    let world = CURRENT.with(Cell::get);
    // SAFETY: the world is valid.
    !world.is_null() && unsafe { sys::bowline_world_has_crashed(world) } != 0
}

#[track_caller]
fn require<T>(result: Result<T>) -> T {
    match result {
        Ok(value) => value,
        Err(error) => panic!("{error}"),
    }
}

#[track_caller]
fn c_name(name: &str) -> CString {
    require(c_string("the name", name))
}

/// A test's way to the program that runs on a node at present. It follows restarts.
pub struct Node<P> {
    process: Rc<Process<P>>,
}

struct Process<P> {
    name: String,
    engine: RefCell<Option<Engine>>,
    program: RefCell<Option<P>>,
}

impl<P> Node<P> {
    /// Whether the node is running or paused.
    pub fn is_up(&self) -> bool {
        self.process.program.try_borrow().map_or(true, |program| program.is_some())
    }

    /// Calls `call` with the program and its engine. Panics if the node is down, or if the program is in use.
    #[track_caller]
    pub fn with<T>(&self, call: impl FnOnce(&mut P, &Engine) -> T) -> T {
        let Process { name, engine, program } = &*self.process;
        match (program.try_borrow_mut().as_deref_mut(), &*engine.borrow()) {
            (Ok(Some(program)), Some(engine)) => call(program, engine),
            (Ok(_), _) => panic!("the node '{name}' is down: restart it, or ask is_up() first"),
            (Err(_), _) => panic!("the program of '{name}' is in use: return from its step or from `with` first"),
        }
    }
}

impl<P> fmt::Debug for Node<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node").field("name", &self.process.name).field("is_up", &self.is_up()).finish()
    }
}

/// What a world does with a process, whatever its program is.
trait AnyProcess {
    fn is_in_use(&self) -> bool;
    fn end(&self, shared: &Shared);
}

impl<P> AnyProcess for Process<P> {
    fn is_in_use(&self) -> bool {
        self.engine.try_borrow_mut().map_or(true, |engine| engine.iter().any(|it| it.node.check_no_claim().is_err()))
    }

    fn end(&self, shared: &Shared) {
        if self.is_in_use() {
            // The caller may be borrowing the bytes of a message or a claim, and a panic cannot reach it from here.
            let _ = writeln!(io::stderr(), "the node '{}' has ended inside its own `with` or claim", self.name);
            process::abort();
        }
        shared.guard(|| drop(self.program.take()));
        drop(self.engine.take());
    }
}

/// What the callbacks need of their world.
struct Shared {
    raw: *mut sys::bowline_world,
    panics: RefCell<Vec<Box<dyn Any + Send>>>,
}

impl Shared {
    /// A panic must not unwind through the library, so it fails the world and is resumed afterwards. That of a
    /// crashed program does not count.
    fn guard(&self, call: impl FnOnce()) {
        if let Err(payload) = panic::catch_unwind(AssertUnwindSafe(call)) {
            if has_crashed() {
                return;
            }
            self.panics.borrow_mut().push(payload);
            // SAFETY: this is a callback of the world, and the string is static.
            unsafe { sys::bowline_world_fail(self.raw, c"a program or a condition has panicked".as_ptr()) };
        }
    }

    fn resume_panic(&self) {
        if let Some(payload) = self.panics.take().into_iter().next() {
            panic::resume_unwind(payload);
        }
    }
}

/// The context of a node's callbacks.
struct Calls {
    shared: Rc<Shared>,
    process: Rc<dyn AnyProcess>,
    start: RefCell<Box<dyn FnMut()>>,
    step: RefCell<Box<dyn FnMut()>>,
}

unsafe extern "C" fn on_start(context: *mut c_void) {
    // SAFETY: the world keeps the context until it has been destroyed.
    let calls = unsafe { &*context.cast::<Calls>() };
    calls.shared.guard(|| calls.start.borrow_mut()());
}

unsafe extern "C" fn on_step(context: *mut c_void) {
    // SAFETY: as above.
    let calls = unsafe { &*context.cast::<Calls>() };
    calls.shared.guard(|| calls.step.borrow_mut()());
}

unsafe extern "C" fn on_end(context: *mut c_void) {
    // SAFETY: as above.
    let calls = unsafe { &*context.cast::<Calls>() };
    calls.process.end(&calls.shared);
}

unsafe extern "C" fn on_condition(context: *mut c_void) -> c_int {
    // SAFETY: the context is `ask` in `run_until`, which has not returned.
    unsafe { (*context.cast::<&dyn Fn() -> bool>())().into() }
}

/// Nodes with a simulated clock, network, etcd and disks. The same seed and the same calls give the same run.
///
/// A thread has one world at a time, and no real engine beside it. Dropping the world crashes its nodes. If the thread
/// is panicking, that first prints the [`report`](Self::report).
///
/// # Panics
/// A call panics if it is refused, or if a program panics or returns an error. Programs, conditions and the closure of
/// [`Node::with`] may call only [`send_datagram`](Self::send_datagram) and the functions after it.
pub struct World {
    shared: Rc<Shared>,
    nodes: RefCell<Vec<Rc<Calls>>>,
    printed: Cell<String>,
}

impl World {
    /// Creates a world without nodes. The seed decides everything that is random.
    #[track_caller]
    pub fn new(seed: u64) -> Self {
        // SAFETY: `out` is valid.
        let raw = require(create(|out| unsafe { sys::bowline_world_create(seed, out) }));
        static NEXT_NUMBER: AtomicU64 = AtomicU64::new(1);
        WORLD.with(|number| number.set(NEXT_NUMBER.fetch_add(1, Ordering::Relaxed)));
        CURRENT.with(|world| world.set(raw));
        let shared = Rc::new(Shared { raw, panics: RefCell::default() });
        Self { shared, nodes: RefCell::default(), printed: Cell::default() }
    }

    /// Adds a node. At each of its starts, the world starts an engine, and `make` returns the program. `step` is one
    /// round of the program's main loop: at most one wait, and then a poll. A program ends its process by stopping its
    /// engine. It may start and keep further engines, each with a name of its own, and must then stop those too.
    ///
    /// For a node that is down, the call replaces the configuration and the program, and keeps the disk.
    #[track_caller]
    pub fn start<P: 'static, E: fmt::Debug>(
        &self,
        config: Config,
        mut make: impl FnMut(&Engine) -> Result<P, E> + 'static,
        mut step: impl FnMut(&mut P, &Engine) -> Result<(), E> + 'static,
    ) -> Node<P> {
        let name = require(config.get("name"));
        let process = Rc::new(Process { name, engine: RefCell::default(), program: RefCell::default() });
        let (starting, stepping) = (Rc::clone(&process), Node { process: Rc::clone(&process) });
        let start = move || {
            let Process { name, engine, program } = &*starting;
            let started = Engine::start(&config).unwrap_or_else(|why| panic!("the node '{name}' cannot start: {why}"));
            engine.replace(Some(started));
            let made = engine.borrow().as_ref().map(&mut make).transpose();
            program.replace(made.unwrap_or_else(|why| panic!("the program of '{name}' cannot start: {why:?}")));
        };
        let step = move || {
            if let Err(why) = stepping.with(&mut step) {
                panic!("the program of '{}' has failed: {why:?}", stepping.process.name);
            }
        };
        let calls = Rc::new(Calls {
            shared: Rc::clone(&self.shared),
            process: process.clone(),
            start: RefCell::new(Box::new(start)),
            step: RefCell::new(Box::new(step)),
        });
        let (size, context) = (mem::size_of::<sys::bowline_program>(), Rc::as_ptr(&calls) as *mut c_void);
        let program = sys::bowline_program { size, context, start: on_start, step: on_step, end: on_end };
        self.nodes.borrow_mut().push(calls);
        // SAFETY: the context borrows nothing, and outlives the library's world.
        self.call_for(&process.name, |world, name| unsafe { sys::bowline_world_start(world, name, &program) });
        Node { process }
    }

    /// Adds a node whose program only polls, such as a replica.
    #[track_caller]
    pub fn start_polling(&self, config: Config) -> Node<()> {
        self.start(config, |_| Ok(()), |(), engine| engine.wait().and_then(|()| engine.poll(|_| {})).map(drop))
    }

    /// Takes a node out of the world, with its disk, its store and its faults. If it is running, it crashes first.
    #[track_caller]
    pub fn remove(&self, node: &str) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_remove(world, node) });
    }

    /// Lets simulated time pass.
    #[track_caller]
    pub fn run_for(&self, duration: Duration) {
        // SAFETY: the world is valid.
        self.call(|world| unsafe { sys::bowline_world_run_for(world, nanoseconds(duration)) });
    }

    /// Runs until `condition` is true, which is asked between the steps of the programs. If `timeout` passes first, it
    /// prints the [`report`](Self::report), and returns false.
    #[must_use]
    #[track_caller]
    pub fn run_until(&self, condition: impl FnMut() -> bool, timeout: Duration) -> bool {
        let (condition, mut is_met) = (RefCell::new(condition), 0);
        let mut ask: &dyn Fn() -> bool = &|| {
            let mut answer = false;
            self.shared.guard(|| answer = !self.has_node_in_use() && condition.borrow_mut()());
            answer
        };
        let (context, timeout) = (ptr::addr_of_mut!(ask).cast(), nanoseconds(timeout));
        // SAFETY: the context outlives the call.
        self.call(|world| unsafe { sys::bowline_world_run_until(world, on_condition, context, timeout, &mut is_met) });
        if is_met == 0 {
            eprintln!("the condition is still false at its deadline");
            self.print_report();
        }
        is_met != 0
    }

    /// Sets the direction from one node to another. `*` stands for every node, and `datagrams` for the sender of
    /// [`send_datagram`](Self::send_datagram).
    #[track_caller]
    pub fn set_link(&self, from: &str, to: &str, link: Link) {
        let (to, delay, jitter) = (c_name(to), nanoseconds(link.delay), nanoseconds(link.jitter));
        // SAFETY: the strings outlive the call.
        self.call_for(from, |world, from| unsafe {
            sys::bowline_world_set_link(world, from, to.as_ptr(), link.loss, delay, jitter)
        });
    }

    /// Cuts all links between the two lists, which may also have `*`, `datagrams` and `etcd`. Other links stay.
    #[track_caller]
    pub fn partition(&self, these: &[&str], those: &[&str]) {
        if !these.is_empty() && !those.is_empty() {
            self.begin_fault(&FaultSpec::new(Fault::Partition, these.iter().copied()).others(those.iter().copied()));
        }
    }

    /// Suspends a node's process, as SIGSTOP does.
    #[track_caller]
    pub fn pause(&self, node: &str) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_pause(world, node) });
    }

    /// Ends a pause.
    #[track_caller]
    pub fn resume(&self, node: &str) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_resume(world, node) });
    }

    /// Stops a node in order. Its program takes one more step, in which [`Engine::stop_requested`] is true.
    #[track_caller]
    pub fn stop(&self, node: &str) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_stop(world, node) });
    }

    /// Kills a node's process. The program is dropped, but finds the engine stopped and [`has_crashed`] true.
    #[track_caller]
    pub fn crash(&self, node: &str) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_crash(world, node) });
    }

    /// Kills a node's process, and its disk loses some of what it has not synced.
    #[track_caller]
    pub fn cut_power(&self, node: &str) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_cut_power(world, node) });
    }

    /// Starts a node again. If it is running, it is stopped in order first.
    #[track_caller]
    pub fn restart(&self, node: &str) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_restart(world, node) });
    }

    /// Fills a node's disk, so that every write fails, or makes room on it again.
    #[track_caller]
    pub fn set_disk_full(&self, node: &str, is_full: bool) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_set_disk_full(world, node, is_full.into()) });
    }

    /// Sets by how many nanoseconds a node's time of day is ahead of the world's. A negative value puts it behind.
    #[track_caller]
    pub fn set_clock_skew(&self, node: &str, skew_ns: i64) {
        // SAFETY: the world and the name are valid.
        self.call_for(node, |world, node| unsafe { sys::bowline_world_set_clock_skew(world, node, skew_ns) });
    }

    /// Begins a fault, which stays until [`end_fault`](Self::end_fault) or [`heal`](Self::heal). Returns its id.
    #[track_caller]
    pub fn begin_fault(&self, fault: &FaultSpec) -> u64 {
        let ((raw, _strings), mut id) = (require(fault.to_raw()), 0);
        // SAFETY: the strings outlive the call.
        self.call(|world| unsafe { sys::bowline_world_begin_fault(world, &raw, &mut id) });
        id
    }

    /// Ends one fault, unless it has ended already. A node that only this fault has kept down starts again.
    #[track_caller]
    pub fn end_fault(&self, id: u64) {
        // SAFETY: the world is valid.
        self.call(|world| unsafe { sys::bowline_world_end_fault(world, id) });
    }

    /// Has the seed choose faults from now on, until [`heal`](Self::heal). They may overlap, and each ends by itself
    /// unless it stays.
    #[track_caller]
    pub fn start_random_faults(&self, faults: &RandomFaults) {
        let (raw, _strings) = require(faults.to_raw());
        // SAFETY: the strings outlive the call.
        self.call(|world| unsafe { sys::bowline_world_start_random_faults(world, &raw) });
    }

    /// Has the seed choose no more faults. Those that are open end when they would have, or stay.
    #[track_caller]
    pub fn stop_random_faults(&self) {
        // SAFETY: the world is valid.
        self.call(|world| unsafe { sys::bowline_world_stop_random_faults(world) });
    }

    /// Ends all faults, whether set by hand or at random, resets all links, and starts the nodes that are down.
    #[track_caller]
    pub fn heal(&self) {
        // SAFETY: the world is valid.
        self.call(|world| unsafe { sys::bowline_world_heal(world) });
    }

    /// Gives an engine an operator's command, and runs the world until it has answered. The request and the answer,
    /// which may be a refusal, are the JSON of the control socket, such as `{"command":"replicas"}`.
    #[track_caller]
    pub fn ctl(&self, engine: &str, request: &str) -> String {
        let (request, mut answer) = (require(c_string("the request", request)), ptr::null());
        // SAFETY: the strings outlive the call.
        self.call_for(engine, |world, engine| unsafe {
            sys::bowline_world_ctl(world, engine, request.as_ptr(), &mut answer)
        });
        // SAFETY: the text is copied before the next call.
        unsafe { convert::text(answer) }
    }

    /// Sends a datagram on an ingest's line, which is written as in the configuration.
    #[track_caller]
    pub fn send_datagram(&self, line: &str, datagram: impl AsRef<[u8]>) {
        let (line, bytes) = (c_name(line), datagram.as_ref());
        // SAFETY: the library copies the bytes.
        require(check(unsafe {
            sys::bowline_world_send_datagram(self.shared.raw, line.as_ptr(), bytes.as_ptr().cast(), bytes.len())
        }));
    }

    /// The faults that have begun and not ended, oldest first.
    pub fn faults(&self) -> Vec<OpenFault> {
        let after = |id| {
            let mut raw = ptr::null();
            // SAFETY: the world is valid, and the fault is copied before the next call.
            unsafe {
                require(check(sys::bowline_world_next_fault(self.shared.raw, id, &mut raw)));
                raw.as_ref().map(|raw| OpenFault::from_raw(raw))
            }
        };
        iter::successors(after(0), |fault| after(fault.id)).collect()
    }

    /// A node's store. Its program and the test can use it from the node's first start on.
    #[track_caller]
    pub fn store(&self, node: &str) -> WorldStore {
        WorldStore::new(self.shared.raw, c_name(node))
    }

    /// The simulated time since the world was created.
    pub fn elapsed(&self) -> Duration {
        // SAFETY: the world is valid.
        Duration::from_nanos(unsafe { sys::bowline_world_elapsed_ns(self.shared.raw) }.unsigned_abs())
    }

    /// The next number of a series that depends only on the seed.
    pub fn random(&self) -> u64 {
        // SAFETY: the world is valid.
        unsafe { sys::bowline_world_random(self.shared.raw) }
    }

    /// A hash of all packets so far, with their times. Two runs with the same hash were the same.
    pub fn trace_hash(&self) -> u64 {
        // SAFETY: the world is valid.
        unsafe { sys::bowline_world_trace_hash(self.shared.raw) }
    }

    /// The seed, the faults so far, and each node's state and last log lines.
    pub fn report(&self) -> String {
        // SAFETY: the text is copied before the next call.
        unsafe { convert::text(sys::bowline_world_report(self.shared.raw)) }
    }

    fn print_report(&self) {
        let report = self.report();
        if self.printed.replace(report.clone()) != report {
            eprint!("{report}");
        }
    }

    fn has_node_in_use(&self) -> bool {
        self.nodes.borrow().iter().any(|calls| calls.process.is_in_use())
    }

    #[track_caller]
    fn call(&self, call: impl FnOnce(*mut sys::bowline_world) -> u32) {
        assert!(!self.has_node_in_use(), "a node is in use: return from its step, claim or `with` before this call");
        let result = check(call(self.shared.raw));
        self.shared.resume_panic();
        require(result);
    }

    #[track_caller]
    fn call_for(&self, node: &str, call: impl FnOnce(*mut sys::bowline_world, *const c_char) -> u32) {
        let node = c_name(node);
        self.call(|world| call(world, node.as_ptr()));
    }
}

impl Drop for World {
    fn drop(&mut self) {
        // If the library's world stays, so must the contexts of its callbacks.
        let is_in_use = self.has_node_in_use();
        let nodes = mem::ManuallyDrop::new(self.nodes.take());
        if thread::panicking() {
            self.print_report();
        }
        // SAFETY: only callbacks use the world from here on, and there is none after a successful call.
        if !is_in_use && unsafe { sys::bowline_world_destroy(self.shared.raw) } == 0 {
            WORLD.with(|number| number.set(0));
            CURRENT.with(|world| world.set(ptr::null_mut()));
            drop(mem::ManuallyDrop::into_inner(nodes));
        }
        if !thread::panicking() {
            self.shared.resume_panic();
        }
    }
}

impl fmt::Debug for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("World").field("elapsed", &self.elapsed()).finish_non_exhaustive()
    }
}
