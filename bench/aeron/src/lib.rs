//! Aeron's C client and C driver as a library for bench/peers/library.cpp, which describes these functions. The
//! settings are those of bench/java/AeronLink.java. The C functions are called directly, without the crate's wrappers.
//!
//! There is no core for the driver or the conductors, so the polling threads invoke them. On shared memory they do so
//! rarely, and only the server has a driver.

#![allow(unsafe_op_in_unsafe_fn)] // nearly every line calls C

use std::cell::Cell;
use std::error::Error;
use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::net::Ipv4Addr;
use std::ptr::null_mut;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use rusteron_media_driver::bindings::*;

const TERM: &str = "256k";
const INVOKE_AFTER_BYTES: usize = 24 << 10; // 256 short messages, and less than any window
const INVOKE_AFTER_IDLE_POLLS: u32 = 100_000;
const FRAME_HEADER_BYTES: usize = 32;
const MESSAGES_PER_POLL: usize = 256;
const MTU: usize = 1472;
const UDP_WINDOW: usize = 128 << 10;
const RETRANSMIT_AGAIN_NS: u64 = 200_000; // by default, a lost retransmission costs 10 ms
const LONG_MESSAGE_BYTES: usize = 1024;
const STATUS_NS: u64 = 200_000_000;
/// A lost status message can stop a flood until the next one. Many of them would show in the tail of a cold start.
const STATUS_NS_OF_LONG_MESSAGES: u64 = 5_000_000;
/// No end is given up while it waits for its turn.
const TIMEOUT_NS: u64 = 3_600_000_000_000;
const PATIENCE: Duration = Duration::from_secs(30);

static SETTING: OnceLock<CString> = OnceLock::new();

type Deliver = extern "C" fn(*mut c_void, *const u8, u32);
type Outcome<T> = Result<T, Box<dyn Error>>;

pub struct End {
    folder: String,
    is_udp: bool,
    driver: *mut aeron_driver_t, // null: the other end has it
    client: *mut aeron_t,
    publication: *mut aeron_exclusive_publication_t,
    images: Vec<*mut aeron_image_t>, // one for each subscriber
    bytes: Cell<usize>,              // received since the conductors were invoked
    idle_polls: Cell<u32>,
}

struct Delivery<'a> {
    end: &'a End,
    deliver: Deliver,
    context: *mut c_void,
}

/// An option of the program that has loaded this library.
fn option(name: &str) -> Outcome<String> {
    std::env::args().skip_while(|word| word != name).nth(1).ok_or_else(|| format!("{name} is missing").into())
}

/// ADDRESS:PORT from these two options. Further subscribers have consecutive addresses.
fn endpoint(address: &str, port: &str, subscriber: u32) -> Outcome<String> {
    let mut address = option(address)?;
    if subscriber > 0 {
        address = Ipv4Addr::from(u32::from(address.parse::<Ipv4Addr>()?) + subscriber).to_string();
    }
    Ok(format!("{address}:{}", option(port)?))
}

unsafe fn check(result: c_int) -> Outcome<c_int> {
    if result < 0 {
        return Err(CStr::from_ptr(aeron_errmsg()).to_string_lossy().into());
    }
    Ok(result)
}

unsafe fn start_driver(folder: &CStr, size: usize) -> Outcome<*mut aeron_driver_t> {
    let (mut context, mut driver) = (null_mut(), null_mut());
    let status_ns = if size < LONG_MESSAGE_BYTES { STATUS_NS } else { STATUS_NS_OF_LONG_MESSAGES };
    check(aeron_driver_context_init(&mut context))?;
    for result in [
        aeron_driver_context_set_dir(context, folder.as_ptr()),
        aeron_driver_context_set_dir_delete_on_start(context, true),
        aeron_driver_context_set_threading_mode(context, aeron_threading_mode_t::AERON_THREADING_MODE_INVOKER),
        aeron_driver_context_set_term_buffer_sparse_file(context, false),
        aeron_driver_context_set_perform_storage_checks(context, false),
        aeron_driver_context_set_mtu_length(context, MTU),
        aeron_driver_context_set_ipc_mtu_length(context, MTU),
        aeron_driver_context_set_rcv_initial_window_length(context, UDP_WINDOW),
        aeron_driver_context_set_socket_so_rcvbuf(context, 2 * UDP_WINDOW),
        aeron_driver_context_set_retransmit_unicast_linger_ns(context, RETRANSMIT_AGAIN_NS),
        aeron_driver_context_set_rcv_status_message_timeout_ns(context, status_ns),
        aeron_driver_context_set_client_liveness_timeout_ns(context, TIMEOUT_NS),
        aeron_driver_context_set_image_liveness_timeout_ns(context, TIMEOUT_NS),
        aeron_driver_context_set_publication_connection_timeout_ns(context, TIMEOUT_NS),
        aeron_driver_context_set_publication_unblock_timeout_ns(context, 2 * TIMEOUT_NS),
    ] {
        check(result)?;
    }
    check(aeron_driver_init(&mut driver, context))?;
    check(aeron_driver_start(driver, true))?;
    // A client connects only to a driver that has shown a sign of life.
    check(aeron_driver_main_do_work(driver))?;
    Ok(driver)
}

unsafe fn start_client(folder: &CStr) -> Outcome<*mut aeron_t> {
    let (mut context, mut client) = (null_mut(), null_mut());
    check(aeron_context_init(&mut context))?;
    check(aeron_context_set_dir(context, folder.as_ptr()))?;
    check(aeron_context_set_use_conductor_agent_invoker(context, true))?;
    check(aeron_context_set_pre_touch_mapped_memory(context, true))?;
    check(aeron_context_set_driver_timeout_ms(context, TIMEOUT_NS / 1_000_000))?;
    check(aeron_init(&mut client, context))?;
    check(aeron_start(client))?;
    Ok(client)
}

impl End {
    unsafe fn open(folder: &CStr, serves: bool, size: usize, subscribers: u32) -> Outcome<End> {
        if size > MTU - FRAME_HEADER_BYTES {
            return Err(format!("--size must be at most {}, to fit one frame", MTU - FRAME_HEADER_BYTES).into());
        }
        let is_udp = option("--provider")? == "udp";
        let name = folder.to_str()?.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
        let mut end = End {
            folder: format!("/dev/shm/aeron-c-{name}-{}", if is_udp && !serves { "a" } else { "b" }),
            is_udp,
            driver: null_mut(),
            client: null_mut(),
            publication: null_mut(),
            images: Vec::new(),
            bytes: Cell::new(0),
            idle_polls: Cell::new(0),
        };
        let folder = CString::new(end.folder.as_str())?;
        if serves || is_udp {
            end.driver = start_driver(&folder, size)?;
        }
        // The client would wait as long as its timeout.
        end.wait_until(|| Ok(std::path::Path::new(&end.folder).join("cnc.dat").exists()))?;
        end.client = start_client(&folder)?;
        end.connect(serves, subscribers)?;
        Ok(end)
    }

    fn channel(&self, address: &str, port: &str, subscriber: u32) -> Outcome<CString> {
        let medium =
            if self.is_udp { format!("udp?endpoint={}|", endpoint(address, port, subscriber)?) } else { "ipc?".into() };
        Ok(CString::new(format!("aeron:{medium}term-length={TERM}"))?)
    }

    unsafe fn subscribe(&self, subscriber: u32, stream: i32) -> Outcome<*mut aeron_subscription_t> {
        let own = self.channel("--own-address", "--own-port", subscriber)?;
        let (mut adding, mut subscription, none) = (null_mut(), null_mut(), null_mut());
        check(aeron_async_add_subscription(&mut adding, self.client, own.as_ptr(), stream, None, none, None, none))?;
        self.wait_until(|| Ok(check(aeron_async_add_subscription_poll(&mut subscription, adding))? > 0))?;
        Ok(subscription)
    }

    /// With several destinations, the slowest sets the pace, and the publication connects once all have answered.
    unsafe fn publish(&self, readers: u32, stream: i32) -> Outcome<*mut aeron_exclusive_publication_t> {
        let destinations = if self.is_udp && readers > 1 { readers } else { 0 };
        let other = if destinations > 0 {
            let flow_control = format!("fc=min,g:/{readers},t:{TIMEOUT_NS}ns");
            CString::new(format!("aeron:udp?control-mode=manual|{flow_control}|term-length={TERM}"))?
        } else {
            self.channel("--address", "--port", 0)?
        };
        let (mut adding, mut publication) = (null_mut(), null_mut());
        check(aeron_async_add_exclusive_publication(&mut adding, self.client, other.as_ptr(), stream))?;
        self.wait_until(|| Ok(check(aeron_async_add_exclusive_publication_poll(&mut publication, adding))? > 0))?;
        for subscriber in 0..destinations {
            let uri = CString::new(format!("aeron:udp?endpoint={}", endpoint("--address", "--port", subscriber)?))?;
            let (mut add, client) = (null_mut(), self.client);
            check(aeron_exclusive_publication_async_add_destination(&mut add, client, publication, uri.as_ptr()))?;
            self.wait_until(|| Ok(check(aeron_exclusive_publication_async_destination_poll(add))? > 0))?;
        }
        Ok(publication)
    }

    unsafe fn connect(&mut self, serves: bool, subscribers: u32) -> Outcome<()> {
        let (incoming, outgoing) = if serves { (1, 2) } else { (2, 1) };
        let (own, theirs) = if serves { (subscribers, 1) } else { (1, subscribers) };
        let subscriptions = (0..own).map(|index| self.subscribe(index, incoming)).collect::<Outcome<Vec<_>>>()?;
        let publication = self.publish(theirs, outgoing)?;
        self.wait_until(|| {
            Ok(subscriptions.iter().all(|&subscription| aeron_subscription_image_count(subscription) > 0)
                && aeron_exclusive_publication_is_connected(publication))
        })?;
        self.publication = publication;
        self.images = subscriptions.into_iter().map(|it| aeron_subscription_image_at_index(it, 0)).collect();
        Ok(())
    }

    unsafe fn wait_until(&self, mut is_done: impl FnMut() -> Outcome<bool>) -> Outcome<()> {
        let began = Instant::now();
        while !is_done()? {
            if began.elapsed() > PATIENCE {
                return Err("the other end does not answer: does it run, with the same options?".into());
            }
            self.invoke();
            std::thread::sleep(Duration::from_micros(100));
        }
        Ok(())
    }

    unsafe fn invoke(&self) {
        if !self.driver.is_null() {
            aeron_driver_main_do_work(self.driver);
        }
        if !self.client.is_null() {
            aeron_main_do_work(self.client);
        }
    }

    unsafe fn progress(&self) {
        // The driver transmits a few datagrams each time, and returns their length among the work that it has done.
        while self.is_udp && aeron_driver_main_do_work(self.driver) > MTU as c_int / 2 {
            self.idle_polls.set(0);
        }
        self.idle_polls.set(self.idle_polls.get() + 1);
        let bytes_max = INVOKE_AFTER_BYTES * self.images.len();
        if self.bytes.get() >= bytes_max || self.idle_polls.get() > INVOKE_AFTER_IDLE_POLLS {
            self.bytes.set(0);
            self.idle_polls.set(0);
            self.invoke();
        }
    }

    unsafe fn setting(&self) -> CString {
        let link = if self.is_udp {
            format!("UDP with an MTU of {MTU} bytes, with a driver invoked in each poll of each end")
        } else {
            format!(
                "IPC, with the driver invoked on the replying end's polling thread, when the link is idle and after \
                every {} KiB",
                INVOKE_AFTER_BYTES >> 10
            )
        };
        let version = CStr::from_ptr(aeron_version_text()).to_string_lossy();
        CString::new(format!(
            "version {version}, C client and C driver, term length {TERM}, term buffers in /dev/shm that are \
            pre-touched and not sparse, exclusive publications, try_claim, busy spin; {link}"
        ))
        .unwrap_or_default()
    }
}

/// Only removes the files: the process is about to exit, and the driver may be gone already.
impl Drop for End {
    fn drop(&mut self) {
        if !self.driver.is_null() {
            let _ = std::fs::remove_dir_all(&self.folder);
        }
    }
}

unsafe extern "C-unwind" fn on_fragment(delivery: *mut c_void, bytes: *const u8, size: usize, _: *mut aeron_header_t) {
    let Delivery { end, deliver, context } = *delivery.cast::<Delivery>();
    deliver(context, bytes, size as u32);
    end.bytes.set(end.bytes.get() + size + FRAME_HEADER_BYTES);
}

/// # Safety
/// `folder` is a C string.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_open(folder: *const c_char, serves: bool, size: u32) -> Option<Box<End>> {
    peer_open_topic(folder, serves, size, 1)
}

/// # Safety
/// `folder` is a C string.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_open_topic(
    folder: *const c_char,
    serves: bool,
    size: u32,
    subscribers: u32,
) -> Option<Box<End>> {
    let end = End::open(CStr::from_ptr(folder), serves, size as usize, subscribers);
    let end = end.map_err(|error| eprintln!("{error}")).ok()?;
    SETTING.get_or_init(|| end.setting());
    Some(Box::new(end))
}

/// # Safety
/// `message` points to `size` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_send(end: &End, message: *const u8, size: u32) -> bool {
    let mut claim = aeron_buffer_claim_t::default();
    loop {
        match aeron_exclusive_publication_try_claim(end.publication, size as usize, &mut claim) {
            1.. => break,
            result if result == i64::from(AERON_PUBLICATION_ADMIN_ACTION) => {}
            _ => return false,
        }
    }
    std::ptr::copy_nonoverlapping(message, claim.data, size as usize);
    aeron_buffer_claim_commit(&mut claim) == 0
}

/// # Safety
/// `deliver` accepts `context`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_receive(end: &End, deliver: Deliver, context: *mut c_void) {
    end.progress();
    peer_receive_as(end, 0, deliver, context);
}

/// # Safety
/// `deliver` accepts `context`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_receive_as(end: &End, subscriber: u32, deliver: Deliver, context: *mut c_void) {
    let image = end.images[subscriber as usize];
    let mut delivery = Delivery { end, deliver, context };
    aeron_image_poll(image, Some(on_fragment), std::ptr::addr_of_mut!(delivery).cast(), MESSAGES_PER_POLL);
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_setting() -> *const c_char {
    SETTING.get_or_init(CString::default).as_ptr()
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_close(_end: Box<End>) {}
