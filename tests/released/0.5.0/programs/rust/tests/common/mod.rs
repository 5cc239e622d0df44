//! Nodes on `host`, in a directory that each test has to itself.

#![allow(dead_code)] // each test program uses a part of this

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs, process};

use bowline::{Config, Engine, Error, ErrorKind, Item, Message};

pub struct Folder(pub PathBuf);

impl Folder {
    pub fn new() -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let path =
            env::temp_dir().join(format!("bowline-rust-{}-{}", process::id(), COUNT.fetch_add(1, Ordering::Relaxed)));
        fs::create_dir(&path).unwrap();
        Self(path)
    }

    pub fn config(&self, name: &str, settings: &[(&str, &str)]) -> Config {
        let text =
            "control_socket = 'none'\nlog_level = 'error'\nsuspect_after = '1min'\ngive_up = '2min'\npeers_max = 4";
        let mut config = Config::parse(text, "test").unwrap();
        config.set("name", name).unwrap().set("device", format!("host:{}/host", self.0.display())).unwrap();
        for (key, value) in settings {
            config.set(key, value).unwrap();
        }
        config
    }

    pub fn start(&self, name: &str, settings: &[(&str, &str)]) -> Engine {
        Engine::start(&self.config(name, settings)).unwrap()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).unwrap();
    }
}

/// Takes turns until one returns true.
pub fn until(mut turn: impl FnMut() -> bool) {
    let began = Instant::now();
    while !turn() {
        assert!(began.elapsed() < Duration::from_secs(60), "it has not happened");
    }
}

/// Polls until `pick` has returned `count` values.
pub fn pick<T>(engine: &Engine, count: usize, mut pick: impl FnMut(Item<'_>) -> Option<T>) -> Vec<T> {
    let mut found = Vec::new();
    until(|| {
        engine.wait_for(Duration::from_millis(10)).unwrap();
        engine.poll_at_most(1, |item| found.extend(pick(item))).unwrap();
        found.len() >= count
    });
    found
}

/// What `read` makes of the next `count` messages.
pub fn receive<T>(engine: &Engine, count: usize, mut read: impl FnMut(Message<'_>) -> T) -> Vec<T> {
    pick(engine, count, |item| match item {
        Item::Message(message) => Some(read(message)),
        Item::Event(_) => None,
    })
}

pub fn text(message: Message<'_>) -> String {
    String::from_utf8(message.bytes().to_vec()).unwrap()
}

pub fn kind<T: std::fmt::Debug>(result: Result<T, Error>) -> ErrorKind {
    result.unwrap_err().kind()
}
