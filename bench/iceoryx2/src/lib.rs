//! iceoryx2 as a library for bench/peers/library.cpp, which describes these functions: a publisher and a polled
//! subscriber each way, over shared memory.

use std::error::Error;
use std::ffi::{CStr, c_char, c_void};
use std::time::{Duration, Instant};

use iceoryx2::port::{publisher::Publisher, subscriber::Subscriber, update_connections::UpdateConnections};
use iceoryx2::prelude::*;

const QUEUE_LENGTH: usize = 256;
const CONTROL_MESSAGE_BYTES: usize = 64;
const PATIENCE: Duration = Duration::from_secs(10);
const SETTING: &CStr = c"version 0.10.0, built with link-time optimization; publish and subscribe, polled, with ports \
    for one thread; a queue of 256 messages that blocks the publisher when it is full; one copy into the loaned \
    sample";

type Deliver = extern "C" fn(*mut c_void, *const u8, u32);

pub struct End {
    publisher: Publisher<ipc::Service, [u8], ()>,
    subscribers: Vec<Subscriber<ipc::Service, [u8], ()>>,
    prefix: String,
}

fn open(folder: &CStr, serves: bool, size: usize, subscribers: usize) -> Result<End, Box<dyn Error>> {
    set_log_level(LogLevel::Error);
    // With a folder and a prefix of their own, the ends never meet a user's own services.
    let mut config = Config::default();
    config.global.set_root_path(&Path::new(folder.to_bytes())?);
    let name = folder.to_str()?.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let prefix = format!("iox2_{name}_");
    config.global.prefix = FileName::new(prefix.as_bytes())?;
    let node = NodeBuilder::new()
        .config(&config)
        .signal_handling_mode(SignalHandlingMode::Disabled)
        .create::<ipc::Service>()?;
    let service = |name: &str, subscribers: usize| -> Result<_, Box<dyn Error>> {
        Ok(node
            .service_builder(&name.try_into()?)
            .publish_subscribe::<[u8]>()
            .max_publishers(1)
            .max_subscribers(subscribers)
            .history_size(0)
            .subscriber_max_buffer_size(QUEUE_LENGTH)
            .enable_safe_overflow(false)
            .open_or_create()?)
    };
    let (to_server, to_client) = (service("to-server", subscribers)?, service("to-client", 1)?);
    let (outgoing, incoming) = if serves { (to_client, to_server) } else { (to_server, to_client) };
    let subscribers = (0..if serves { subscribers } else { 1 })
        .map(|_| incoming.subscriber_builder().create())
        .collect::<Result<Vec<_>, _>>()?;
    let publisher = outgoing
        .publisher_builder()
        .initial_max_slice_len(size.max(CONTROL_MESSAGE_BYTES))
        .backpressure_strategy(BackpressureStrategy::RetryUntilDelivered)
        .create()?;
    let began = Instant::now();
    while incoming.dynamic_config().number_of_publishers() == 0 {
        if began.elapsed() > PATIENCE {
            return Err("the other end does not answer: does it run, with the same --folder?".into());
        }
        std::thread::sleep(Duration::from_millis(1));
    }
    // Otherwise the first message would have to map the other end's memory.
    publisher.update_connections()?;
    for subscriber in &subscribers {
        subscriber.update_connections()?;
    }
    Ok(End { publisher, subscribers, prefix })
}

/// # Safety
/// `folder` is a C string.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_open(folder: *const c_char, serves: bool, size: u32) -> Option<Box<End>> {
    unsafe { peer_open_topic(folder, serves, size, 1) }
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
    let end = open(unsafe { CStr::from_ptr(folder) }, serves, size as usize, subscribers as usize);
    end.map_err(|error| eprintln!("{error}")).ok().map(Box::new)
}

/// # Safety
/// `message` points to `size` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_send(end: &End, message: *const u8, size: u32) -> bool {
    let bytes = unsafe { std::slice::from_raw_parts(message, size as usize) };
    end.publisher.loan_slice_uninit(bytes.len()).is_ok_and(|sample| sample.write_from_slice(bytes).send().is_ok())
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_receive(end: &End, deliver: Deliver, context: *mut c_void) {
    peer_receive_as(end, 0, deliver, context);
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_receive_as(end: &End, subscriber: u32, deliver: Deliver, context: *mut c_void) {
    let port = &end.subscribers[subscriber as usize];
    for _ in 0..QUEUE_LENGTH {
        match port.receive() {
            Ok(Some(sample)) => deliver(context, sample.as_ptr(), sample.len() as u32),
            _ => return,
        }
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_setting() -> *const c_char {
    SETTING.as_ptr()
}

/// iceoryx2 would keep one file for each prefix for ever.
#[unsafe(no_mangle)]
pub extern "C" fn peer_close(end: Box<End>) {
    let prefix = end.prefix.clone();
    drop(end);
    for entry in std::fs::read_dir("/dev/shm").into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with(&prefix) && name.ends_with(".global_mgmt") {
            let _ = std::fs::remove_file(entry.path());
        }
    }
}
