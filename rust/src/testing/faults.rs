//! Describes the faults of a world.

use std::mem;
use std::time::Duration;

use crate::convert::{self, CStrings, nanoseconds};
use crate::error::Result;
use crate::sys::testing as sys;

/// One direction between two nodes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Link {
    pub(super) loss: f64,
    pub(super) delay: Duration,
    pub(super) jitter: Duration,
}

impl Default for Link {
    fn default() -> Self {
        Self { loss: 0.0, delay: Duration::from_micros(10), jitter: Duration::ZERO }
    }
}

impl Link {
    /// A link without faults.
    pub fn new() -> Self {
        Self::default()
    }

    /// The share of packets that is lost, from 0 to 1.
    pub fn loss(self, loss: f64) -> Self {
        Self { loss, ..self }
    }

    /// How long a packet takes. The default is 10 µs.
    pub fn delay(self, delay: Duration) -> Self {
        Self { delay, ..self }
    }

    /// The most that is added to the delay, which reorders packets.
    pub fn jitter(self, jitter: Duration) -> Self {
        Self { jitter, ..self }
    }
}

/// A kind of fault. Those up to `ClockSkew` are the basic kinds, and the others are the extended ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Fault {
    /// A node loses some of its packets.
    Loss = 1,
    /// A node's packets are late, and out of order.
    Delay = 2,
    /// A node is cut off from some or all of the others, and perhaps from etcd.
    Partition = 4,
    /// A node's process is suspended.
    Pause = 8,
    /// A node's process is killed, and later started again.
    Crash = 16,
    /// The same with an orderly stop.
    Restart = 32,
    /// The same with a power cut.
    PowerCut = 64,
    /// A node's disk is full.
    FullDisk = 128,
    /// A node's time of day is wrong.
    ClockSkew = 256,
    /// Packets are lost in one direction.
    OneWayCut = 512,
    /// A node sends and gets no packets, but reaches etcd.
    DataCut = 1024,
    /// A node is cut off from etcd alone.
    EtcdCut = 2048,
    /// Packets pass a queue that has a rate and a buffer.
    SlowLink = 4096,
    /// Work on a node's disk takes longer.
    SlowDisk = 8192,
    /// Each step of a program takes time.
    SlowProgram = 16384,
    /// A program takes no steps, while its engine's threads go on.
    StuckProgram = 32768,
    /// A node's process is killed at a crash point.
    CrashInStep = 65536,
    /// The same with a power cut.
    PowerCutInStep = 131072,
}

/// In the order of their bits.
const KINDS: [Fault; 18] = [
    Fault::Loss,
    Fault::Delay,
    Fault::Partition,
    Fault::Pause,
    Fault::Crash,
    Fault::Restart,
    Fault::PowerCut,
    Fault::FullDisk,
    Fault::ClockSkew,
    Fault::OneWayCut,
    Fault::DataCut,
    Fault::EtcdCut,
    Fault::SlowLink,
    Fault::SlowDisk,
    Fault::SlowProgram,
    Fault::StuckProgram,
    Fault::CrashInStep,
    Fault::PowerCutInStep,
];

fn names<T: Into<String>>(nodes: impl IntoIterator<Item = T>) -> Vec<String> {
    nodes.into_iter().map(Into::into).collect()
}

/// One fault, for [`World::begin_fault`](super::World::begin_fault). `testing::FaultSpec` in `bowline/testing.hpp` says
/// which fields each kind uses. The others must keep their defaults.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct FaultSpec {
    /// What happens.
    pub kind: Fault,
    /// The node that has the fault, or one side of the links that have it.
    pub nodes: Vec<String>,
    /// The other side of the links. The default is `*`.
    pub others: Vec<String>,
    /// The share of packets that is affected, from 0 to 1.
    pub share: f64,
    /// How late or slow something is, in nanoseconds. Only a clock's skew can be negative.
    pub time_ns: i64,
    /// The rate of a slow link.
    pub bits_per_second: u64,
    /// How much can wait for a slow link.
    pub buffer_bytes: u64,
    /// How much a slow link passes at once after it has been idle.
    pub burst_bytes: u64,
    /// The name of a crash point. If it is empty, the crash comes at any.
    pub point: String,
    /// How often the program passes that point before it crashes there.
    pub skip: u64,
}

impl FaultSpec {
    /// A fault of these nodes, whose other fields are 0 or empty.
    pub fn new<T: Into<String>>(kind: Fault, nodes: impl IntoIterator<Item = T>) -> Self {
        Self {
            kind,
            nodes: names(nodes),
            others: Vec::new(),
            share: 0.0,
            time_ns: 0,
            bits_per_second: 0,
            buffer_bytes: 0,
            burst_bytes: 0,
            point: String::new(),
            skip: 0,
        }
    }

    /// Sets the other side of the links.
    pub fn others<T: Into<String>>(self, others: impl IntoIterator<Item = T>) -> Self {
        Self { others: names(others), ..self }
    }

    /// Sets the share of packets that is affected.
    pub fn share(self, share: f64) -> Self {
        Self { share, ..self }
    }

    /// Sets how late or slow something is.
    pub fn time(self, time: Duration) -> Self {
        Self { time_ns: nanoseconds(time), ..self }
    }

    /// Sets the rate of a slow link.
    pub fn bits_per_second(self, bits_per_second: u64) -> Self {
        Self { bits_per_second, ..self }
    }

    /// Sets the buffer of a slow link.
    pub fn buffer_bytes(self, buffer_bytes: u64) -> Self {
        Self { buffer_bytes, ..self }
    }

    /// Sets the burst of a slow link.
    pub fn burst_bytes(self, burst_bytes: u64) -> Self {
        Self { burst_bytes, ..self }
    }

    /// Names the crash point.
    pub fn point(self, point: impl Into<String>) -> Self {
        Self { point: point.into(), ..self }
    }

    /// Sets how often the program passes the crash point first.
    pub fn skip(self, skip: u64) -> Self {
        Self { skip, ..self }
    }

    /// Also returns the strings to which the struct points.
    pub(super) fn to_raw(&self) -> Result<(sys::bowline_fault_spec, [CStrings; 3])> {
        let (nodes, others) = (CStrings::new("a name", &self.nodes)?, CStrings::new("a name", &self.others)?);
        let point = CStrings::new("the point", [&self.point])?;
        let raw = sys::bowline_fault_spec {
            size: mem::size_of::<sys::bowline_fault_spec>(),
            kind: self.kind as u32,
            nodes: nodes.pointers.as_ptr(),
            nodes_count: nodes.pointers.len(),
            others: others.pointers.as_ptr(),
            others_count: others.pointers.len(),
            share: self.share,
            time_ns: self.time_ns,
            bits_per_second: self.bits_per_second,
            buffer_bytes: self.buffer_bytes,
            burst_bytes: self.burst_bytes,
            point: point.pointers[0],
            skip: self.skip,
        };
        Ok((raw, [nodes, others, point]))
    }
}

/// A fault that has begun and not ended.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct OpenFault {
    /// For [`World::end_fault`](super::World::end_fault).
    pub id: u64,
    /// What it is.
    pub fault: FaultSpec,
    /// The same in words, as in the report.
    pub text: String,
    /// [`World::elapsed`](super::World::elapsed) at its beginning.
    pub began: Duration,
    /// How many packets have found no room in a slow link's buffer.
    pub dropped: u64,
}

impl OpenFault {
    /// # Safety
    /// The library has just returned the struct.
    pub(super) unsafe fn from_raw(raw: &sys::bowline_open_fault) -> Self {
        // SAFETY: the caller promises it.
        unsafe {
            let spec = &*raw.fault;
            let fault = FaultSpec {
                kind: KINDS[spec.kind.trailing_zeros() as usize],
                nodes: convert::copy_each(spec.nodes, spec.nodes_count, convert::text),
                others: convert::copy_each(spec.others, spec.others_count, convert::text),
                share: spec.share,
                time_ns: spec.time_ns,
                bits_per_second: spec.bits_per_second,
                buffer_bytes: spec.buffer_bytes,
                burst_bytes: spec.burst_bytes,
                point: convert::text(spec.point),
                skip: spec.skip,
            };
            let began = Duration::from_nanos(raw.began_ns.unsigned_abs());
            Self { id: raw.id, fault, text: convert::text(raw.text), began, dropped: raw.dropped }
        }
    }
}

/// For [`World::start_random_faults`](super::World::start_random_faults).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RandomFaults {
    kinds: u32,
    every: Duration,
    longest: Duration,
    keep_running: Vec<String>,
    /// An `f64` would keep the struct from being `Eq`.
    staying_bits: u64,
}

impl RandomFaults {
    /// Faults of the basic kinds, on all nodes.
    pub fn new() -> Self {
        Self::default()
    }

    /// Allows the basic and the extended kinds.
    pub fn extended(self) -> Self {
        self.kinds(KINDS)
    }

    /// Allows only these kinds. Panics if there is none.
    pub fn kinds(self, kinds: impl IntoIterator<Item = Fault>) -> Self {
        let kinds = kinds.into_iter().fold(0, |bits, kind| bits | kind as u32);
        assert!(kinds != 0, "kinds is empty: name at least one kind of fault");
        Self { kinds, ..self }
    }

    /// The mean time from one fault to the next. The default is 500 ms.
    pub fn every(self, every: Duration) -> Self {
        Self { every, ..self }
    }

    /// How long a fault lasts at most. The default is 2 s.
    pub fn longest(self, longest: Duration) -> Self {
        Self { longest, ..self }
    }

    /// Nodes that get no crash, restart or power cut.
    pub fn keep_running<T: Into<String>>(self, nodes: impl IntoIterator<Item = T>) -> Self {
        Self { keep_running: names(nodes), ..self }
    }

    /// The share of faults that stay until the test ends them, from 0 to 1.
    pub fn staying(self, share: f64) -> Self {
        Self { staying_bits: share.to_bits(), ..self }
    }

    /// Also returns the strings to which the struct points.
    pub(super) fn to_raw(&self) -> Result<(sys::bowline_random_faults, CStrings)> {
        let names = CStrings::new("a name", &self.keep_running)?;
        let raw = sys::bowline_random_faults {
            size: mem::size_of::<sys::bowline_random_faults>(),
            kinds: self.kinds,
            every_ns: nanoseconds(self.every),
            longest_ns: nanoseconds(self.longest),
            keep_running: names.pointers.as_ptr(),
            keep_running_count: names.pointers.len(),
            staying: f64::from_bits(self.staying_bits),
        };
        Ok((raw, names))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_kinds_are_in_the_order_of_their_bits() {
        assert!(super::KINDS.iter().enumerate().all(|(bit, &kind)| kind as u32 == 1 << bit));
    }
}
