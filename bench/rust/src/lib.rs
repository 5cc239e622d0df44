//! Bowline's Rust crate as a library for bench/peers/library.cpp, which describes these functions: unicast on `host`,
//! with the default settings, as in bench/peers/bowline.cpp.

use std::error::Error;
use std::ffi::{CStr, c_void};
use std::os::raw::c_char;
use std::time::{Duration, Instant};

use bowline::{Config, Engine, ErrorKind, Item, Peer};

const PATIENCE: Duration = Duration::from_secs(10);
const SETTING: &CStr = c"unicast through the Rust crate and the shared library, default settings";

type Deliver = extern "C" fn(*mut c_void, *const u8, u32);

pub struct End {
    peer: Peer,
    engine: Engine,
}

fn open(folder: &CStr, serves: bool) -> Result<End, Box<dyn Error>> {
    let (name, other) = if serves { ("b", "a") } else { ("a", "b") };
    let mut config = Config::new()?;
    config.set("name", name)?.set("device", format!("host:{}", folder.to_str()?))?;
    let engine = Engine::start(&config)?;
    let peer = engine.peer(other)?;
    let began = Instant::now();
    while !peer.status()?.up {
        if began.elapsed() > PATIENCE {
            return Err("the other end does not answer: does it run, with the same --folder?".into());
        }
        engine.poll(|_| {})?; // a message can only be a greeting, which the client repeats
    }
    Ok(End { peer, engine })
}

/// # Safety
/// `folder` is a C string.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_open(folder: *const c_char, serves: bool, _size: u32) -> Option<Box<End>> {
    open(unsafe { CStr::from_ptr(folder) }, serves).map_err(|error| eprintln!("{error}")).ok().map(Box::new)
}

/// # Safety
/// `message` points to `size` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn peer_send(end: &End, message: *const u8, size: u32) -> bool {
    match end.peer.send(unsafe { std::slice::from_raw_parts(message, size as usize) }) {
        Ok(_) => true,
        Err(error) if error.kind() == ErrorKind::BackPressured => false,
        Err(error) => panic!("a send has failed: {error}"),
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_receive(end: &End, deliver: Deliver, context: *mut c_void) {
    let polled = end.engine.poll(|item| {
        if let Item::Message(message) = item {
            let bytes = message.bytes();
            deliver(context, bytes.as_ptr(), bytes.len() as u32);
        }
    });
    polled.expect("a poll has failed");
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_setting() -> *const c_char {
    SETTING.as_ptr()
}

#[unsafe(no_mangle)]
pub extern "C" fn peer_close(end: Box<End>) {
    if let Err(error) = end.engine.stop(Duration::ZERO, |_| {}) {
        eprintln!("{error}");
    }
}
