//! The part of the library's C interface that this crate uses. The headers in `include/bowline/` document it.

#![allow(non_camel_case_types)]

use std::marker::{PhantomData, PhantomPinned};
use std::os::raw::{c_char, c_int, c_void};

macro_rules! handles {
    ($($name:ident,)*) => {$(
        #[derive(Debug)]
        #[repr(C)]
        pub struct $name([u8; 0], PhantomData<(*mut u8, PhantomPinned)>);
    )*};
}

handles! {
    bowline_config,
    bowline_engine,
    bowline_peer,
    bowline_sender,
    bowline_waker,
    bowline_held_message,
    bowline_counters,
    bowline_requests,
    bowline_view,
    bowline_publisher,
    bowline_subscription,
    bowline_journal_reader,
    bowline_merged_reader,
    bowline_log_queue,
}

#[repr(C)]
pub struct bowline_message {
    pub size: usize,
    pub peer: *mut bowline_peer,
    pub number: u64,
    pub data: *const c_void,
    pub length: usize,
    pub internal: *const c_void,
}

#[repr(C)]
pub struct bowline_event {
    pub size: usize,
    pub peer: *mut bowline_peer,
    pub first: u64,
    pub last: u64,
    pub kind: u32,
    pub certainty: u32,
    pub down: u32,
    pub reserved: u32,
}

#[repr(C)]
pub struct bowline_handler {
    pub size: usize,
    pub context: *mut c_void,
    pub on_message: unsafe extern "C" fn(*mut c_void, *const bowline_message),
    pub on_event: unsafe extern "C" fn(*mut c_void, *const bowline_event),
}

#[repr(C)]
#[derive(Default)]
pub struct bowline_peer_status {
    pub size: usize,
    pub up: u64,
    pub sent: u64,
    pub acknowledged: u64,
    pub delivered: u64,
    pub queued_packets: u64,
    pub in_flight_packets: u64,
    pub packets_sent: u64,
    pub retransmits: u64,
    pub acks_received: u64,
    pub srtt_ns: i64,
    pub handled: u64,
    pub reserved: u64,
}

#[repr(C)]
pub struct bowline_publish_options {
    pub size: usize,
    pub history_bytes: usize,
    pub hold_for: *const *const c_char,
    pub hold_for_count: usize,
    pub hold_limit_ns: i64,
    pub hold_for_all: u32,
    pub keys_max: u32,
    pub keyed_message_max: u32,
    pub subscribers_max: u32,
    pub deliver: u32,
    pub reserved: u32,
    pub timestamps: u32,
    pub restore_latest: u32,
    pub submit: u32,
    pub reserved_2: u32,
    pub expire_after_ns: i64,
    pub service: *const c_char,
}

#[repr(C)]
pub struct bowline_submitter_status {
    pub size: usize,
    pub first: u64,
    pub committed: u64,
    pub leader: *const c_char,
    pub is_first_uncertain: u64,
    pub reserved: u64,
}

#[repr(C)]
#[derive(Default)]
pub struct bowline_publisher_status {
    pub size: usize,
    pub oldest: u64,
    pub sent: u64,
    pub written: u64,
    pub synced: u64,
    pub is_journaled: u32,
    pub has_journal_failed: u32,
}

#[repr(C)]
pub struct bowline_subscriber_status {
    pub size: usize,
    pub peer: *mut bowline_peer,
    pub handled: u64,
    pub up: u32,
    pub holds: u32,
    pub shares_log: u32,
    pub reserved: u32,
}

#[repr(C)]
pub struct bowline_topic_position {
    pub publisher: *const c_char,
    pub topic: *const c_char,
    pub epoch: u64,
    pub next: u64,
}

#[repr(C)]
pub struct bowline_snapshot {
    pub size: usize,
    pub position: bowline_topic_position,
    pub state: *const c_void,
    pub length: usize,
}

#[repr(C)]
pub struct bowline_subscribe_options {
    pub size: usize,
    pub from: u32,
    pub when_behind: u32,
    pub positions: *const bowline_topic_position,
    pub position_count: usize,
    pub since_ns: i64,
    pub keys: *const u64,
    pub key_count: usize,
    pub select_by_key: u32,
    pub initial_values: u32,
    pub conflate_after_ns: i64,
}

#[repr(C)]
#[derive(Default)]
pub struct bowline_subscription_status {
    pub size: usize,
    pub keys: u64,
    pub filtered: u64,
    pub conflated: u64,
}

#[repr(C)]
pub struct bowline_journal_epoch {
    pub epoch: u64,
    pub first: u64,
}

#[repr(C)]
pub struct bowline_journal_log {
    pub size: usize,
    pub publisher: *const c_char,
    pub topic: *const c_char,
    pub id: u64,
    pub oldest: u64,
    pub newest: u64,
    pub synced: u64,
    pub oldest_time_ns: i64,
    pub newest_time_ns: i64,
    pub bytes: u64,
    pub epochs: *const bowline_journal_epoch,
    pub epoch_count: usize,
    pub path: *const c_char,
    pub error: *const c_char,
    pub state: u32,
    pub reserved: u32,
}

#[repr(C)]
pub struct bowline_journal_entry {
    pub size: usize,
    pub kind: u32,
    pub cause: u32,
    pub number: u64,
    pub last: u64,
    pub epoch: u64,
    pub time_ns: i64,
    pub data: *const c_void,
    pub length: usize,
    pub file: *const c_char,
    pub key: u64,
    pub has_key: u32,
    pub reserved: u32,
    pub send_time_ns: i64,
    pub has_send_time: u32,
    pub log_index: u32,
    pub submitter: *const c_char,
    pub submitter_length: usize,
    pub submission_number: u64,
    pub retires_key: u64,
    pub submission_time_ns: i64,
    pub has_submission_time: u64,
}

#[repr(C)]
pub struct bowline_piece {
    pub data: *const c_void,
    pub length: usize,
}

#[repr(C)]
pub struct bowline_view_member {
    pub size: usize,
    pub name: *const c_char,
    pub address: *const c_char,
    pub incarnation: u64,
    pub up: u64,
}

#[repr(C)]
pub struct bowline_member_status {
    pub size: usize,
    pub name: *const c_char,
    pub address: *const c_char,
    pub source: *const c_char,
    pub refusal: *const c_char,
    pub incarnation: u64,
    pub since_ns: i64,
    pub listed: u32,
    pub answers: u32,
}

#[repr(C)]
pub struct bowline_health {
    pub size: usize,
    pub device_error: *const c_char,
    pub unseen_peers: *const *const c_char,
    pub unseen_peer_count: usize,
    pub has_seen_peer: u32,
    pub is_etcd_connected: u32,
    pub etcd_endpoint: *const c_char,
    pub etcd_error: *const c_char,
}

#[repr(C)]
pub struct bowline_listed_subscriber {
    pub size: usize,
    pub name: *const c_char,
    pub handled: u64,
    pub lag: u64,
    pub up: u32,
    pub holds: u32,
    pub blocks: u32,
    pub replays: u32,
    pub missed: u64,
}

#[repr(C)]
pub struct bowline_listed_topic {
    pub size: usize,
    pub name: *const c_char,
    pub epoch: u64,
    pub oldest: u64,
    pub sent: u64,
    pub age_ns: i64,
    pub synced: u64,
    pub journal_bytes: u64,
    pub subscribers: *const *const bowline_listed_subscriber,
    pub subscriber_count: usize,
    pub journal: u32,
    pub reserved: u32,
    pub role: u64,
}

#[repr(C)]
pub struct bowline_listed_node {
    pub size: usize,
    pub name: *const c_char,
    pub incarnation: u64,
    pub topics: *const *const bowline_listed_topic,
    pub topic_count: usize,
    pub state: u32,
    pub reserved: u32,
}

unsafe extern "C" {
    pub fn bowline_status_text(status: u32) -> *const c_char;
    pub fn bowline_last_error() -> *const c_char;
    pub fn bowline_version() -> *const c_char;
    pub fn bowline_steady_time_ns() -> i64;
    pub fn bowline_system_time_ns() -> i64;
    pub fn bowline_config_create(config: *mut *mut bowline_config) -> u32;
    pub fn bowline_config_load(path: *const c_char, config: *mut *mut bowline_config) -> u32;
    pub fn bowline_config_parse(text: *const c_char, source: *const c_char, config: *mut *mut bowline_config) -> u32;
    pub fn bowline_config_destroy(config: *mut bowline_config);
    pub fn bowline_config_set(config: *mut bowline_config, key: *const c_char, value: *const c_char) -> u32;
    pub fn bowline_config_get(
        config: *const bowline_config,
        key: *const c_char,
        buffer: *mut c_char,
        capacity: usize,
        length: *mut usize,
    ) -> u32;
    pub fn bowline_config_validate(config: *const bowline_config) -> u32;
    pub fn bowline_message_arrival_time(message: *const bowline_message, time_ns: *mut i64) -> c_int;
    pub fn bowline_event_kind_name(kind: u32) -> *const c_char;
    pub fn bowline_down_name(down: u32) -> *const c_char;
    pub fn bowline_event_restarted(event: *const bowline_event) -> c_int;
    pub fn bowline_engine_start(config: *const bowline_config, engine: *mut *mut bowline_engine) -> u32;
    pub fn bowline_engine_poll(
        engine: *mut bowline_engine,
        handler: *const bowline_handler,
        limit: usize,
        count: *mut usize,
    ) -> u32;
    pub fn bowline_engine_break_poll(engine: *mut bowline_engine) -> u32;
    pub fn bowline_engine_descriptor(engine: *mut bowline_engine, fd: *mut c_int) -> u32;
    pub fn bowline_engine_wait(engine: *mut bowline_engine, timeout_ns: i64, ready: *mut c_int) -> u32;
    pub fn bowline_engine_stop_requested(engine: *const bowline_engine) -> c_int;
    pub fn bowline_engine_stop(engine: *mut bowline_engine, handler: *const bowline_handler, linger_ns: i64) -> u32;
    pub fn bowline_engine_destroy(engine: *mut bowline_engine) -> u32;
    pub fn bowline_engine_describe(engine: *const bowline_engine) -> *const c_char;
    pub fn bowline_engine_peer(engine: *mut bowline_engine, name: *const c_char, peer: *mut *mut bowline_peer) -> u32;
    pub fn bowline_engine_peer_at(engine: *mut bowline_engine, index: usize) -> *mut bowline_peer;
    pub fn bowline_engine_install_view(engine: *mut bowline_engine, names: *const *const c_char, count: usize) -> u32;
    pub fn bowline_engine_reload(
        engine: *mut bowline_engine,
        config: *const bowline_config,
        on_change: unsafe extern "C" fn(*mut c_void, *const c_char, c_int),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_engine_reload_file(
        engine: *mut bowline_engine,
        on_change: unsafe extern "C" fn(*mut c_void, *const c_char, c_int),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_requests_create(open_max: usize, requests: *mut *mut bowline_requests) -> u32;
    pub fn bowline_requests_destroy(requests: *mut bowline_requests);
    pub fn bowline_requests_send(
        requests: *mut bowline_requests,
        peer: *mut bowline_peer,
        data: *const c_void,
        length: usize,
        timeout_ns: i64,
        on_reply: unsafe extern "C" fn(*mut c_void, u32, *const c_void, usize),
        context: *mut c_void,
        id: *mut u64,
    ) -> u32;
    pub fn bowline_requests_certainty(requests: *const bowline_requests) -> u32;
    pub fn bowline_requests_cancel(requests: *mut bowline_requests, id: u64) -> u32;
    pub fn bowline_requests_on_message(
        requests: *mut bowline_requests,
        message: *const bowline_message,
        is_reply: *mut c_int,
    ) -> u32;
    pub fn bowline_requests_on_event(requests: *mut bowline_requests, event: *const bowline_event) -> u32;
    pub fn bowline_requests_expire(requests: *mut bowline_requests) -> u32;
    pub fn bowline_requests_time_left(requests: *const bowline_requests) -> i64;
    pub fn bowline_message_request(message: *const bowline_message, id: *mut u64, body: *mut bowline_piece) -> u32;
    pub fn bowline_peer_answer(peer: *mut bowline_peer, id: u64, data: *const c_void, length: usize) -> u32;
    pub fn bowline_engine_view(engine: *const bowline_engine, view: *mut *mut bowline_view) -> u32;
    pub fn bowline_view_free(view: *mut bowline_view);
    pub fn bowline_view_id(view: *const bowline_view) -> u64;
    pub fn bowline_view_self(view: *const bowline_view) -> *const c_char;
    pub fn bowline_view_member_count(view: *const bowline_view) -> usize;
    pub fn bowline_view_member_at(view: *const bowline_view, index: usize, member: *mut bowline_view_member) -> u32;
    pub fn bowline_engine_members(
        engine: *const bowline_engine,
        on_member: unsafe extern "C" fn(*mut c_void, *const bowline_member_status),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_engine_health(
        engine: *const bowline_engine,
        on_health: unsafe extern "C" fn(*mut c_void, *const bowline_health),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_engine_request_topic_list(engine: *mut bowline_engine, pattern: *const c_char) -> u32;
    pub fn bowline_engine_is_topic_list_complete(engine: *const bowline_engine) -> c_int;
    pub fn bowline_engine_topic_list(
        engine: *const bowline_engine,
        on_node: unsafe extern "C" fn(*mut c_void, *const bowline_listed_node),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_engine_detach(engine: *mut bowline_engine) -> u32;
    pub fn bowline_engine_attach(engine: *mut bowline_engine) -> u32;
    pub fn bowline_engine_open_waker(engine: *mut bowline_engine, waker: *mut *mut bowline_waker) -> u32;
    pub fn bowline_waker_wake(waker: *const bowline_waker);
    pub fn bowline_waker_request_stop(waker: *const bowline_waker);
    pub fn bowline_waker_close(waker: *mut bowline_waker);
    pub fn bowline_peer_open_sender(
        peer: *mut bowline_peer,
        queue_bytes: usize,
        sender: *mut *mut bowline_sender,
    ) -> u32;
    pub fn bowline_sender_send_within(
        sender: *mut bowline_sender,
        data: *const c_void,
        length: usize,
        timeout_ns: i64,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_sender_take_report(
        sender: *mut bowline_sender,
        first: *mut u64,
        last: *mut u64,
        certainty: *mut u32,
    ) -> u32;
    pub fn bowline_sender_acknowledged(sender: *const bowline_sender) -> u64;
    pub fn bowline_sender_handled(sender: *const bowline_sender) -> u64;
    pub fn bowline_sender_close(sender: *mut bowline_sender);
    pub fn bowline_peer_name(peer: *const bowline_peer) -> *const c_char;
    pub fn bowline_peer_send(peer: *mut bowline_peer, data: *const c_void, length: usize, number: *mut u64) -> u32;
    pub fn bowline_peer_send_now(peer: *mut bowline_peer, data: *const c_void, length: usize, number: *mut u64) -> u32;
    pub fn bowline_peer_transmit(peer: *mut bowline_peer) -> u32;
    pub fn bowline_peer_warm(peer: *mut bowline_peer, data: *const c_void, length: usize) -> u32;
    pub fn bowline_peer_try_claim(peer: *mut bowline_peer, length: usize, data: *mut *mut c_void) -> u32;
    pub fn bowline_peer_commit(peer: *mut bowline_peer, number: *mut u64) -> u32;
    pub fn bowline_peer_abandon(peer: *mut bowline_peer) -> u32;
    pub fn bowline_peer_claim_max(peer: *const bowline_peer) -> usize;
    pub fn bowline_peer_withdraw(peer: *mut bowline_peer, number: u64, withdrawn: *mut c_int) -> u32;
    pub fn bowline_peer_get_status(peer: *const bowline_peer, status: *mut bowline_peer_status) -> u32;
    pub fn bowline_message_hold(message: *const bowline_message, held: *mut *mut bowline_held_message) -> u32;
    pub fn bowline_held_message_release(held: *mut bowline_held_message) -> u32;
    pub fn bowline_held_message_data(held: *const bowline_held_message) -> *const c_void;
    pub fn bowline_held_message_length(held: *const bowline_held_message) -> usize;
    pub fn bowline_held_message_number(held: *const bowline_held_message) -> u64;
    pub fn bowline_held_message_arrival_time(held: *const bowline_held_message, time_ns: *mut i64) -> c_int;
    pub fn bowline_engine_counters(engine: *const bowline_engine, counters: *mut *mut bowline_counters) -> u32;
    pub fn bowline_counters_free(counters: *mut bowline_counters);
    pub fn bowline_counters_count(counters: *const bowline_counters) -> usize;
    pub fn bowline_counters_name(counters: *const bowline_counters, index: usize) -> *const c_char;
    pub fn bowline_counters_value(counters: *const bowline_counters, index: usize) -> u64;
    pub fn bowline_symbol_key(symbol: *const c_char, length: usize) -> u64;
    pub fn bowline_engine_publish(
        engine: *mut bowline_engine,
        name: *const c_char,
        options: *const bowline_publish_options,
        publisher: *mut *mut bowline_publisher,
    ) -> u32;
    pub fn bowline_publisher_send(
        publisher: *mut bowline_publisher,
        data: *const c_void,
        length: usize,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_publisher_send_keyed(
        publisher: *mut bowline_publisher,
        key: u64,
        data: *const c_void,
        length: usize,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_publisher_retire_key(
        publisher: *mut bowline_publisher,
        key: u64,
        data: *const c_void,
        length: usize,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_publisher_send_with_ingest_events(
        publisher: *mut bowline_publisher,
        data: *const c_void,
        length: usize,
        events: *const *const bowline_event,
        count: usize,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_publisher_try_claim(publisher: *mut bowline_publisher, length: usize, data: *mut *mut c_void)
    -> u32;
    pub fn bowline_publisher_try_claim_keyed(
        publisher: *mut bowline_publisher,
        key: u64,
        length: usize,
        data: *mut *mut c_void,
    ) -> u32;
    pub fn bowline_publisher_commit(publisher: *mut bowline_publisher, number: *mut u64) -> u32;
    pub fn bowline_publisher_abandon(publisher: *mut bowline_publisher) -> u32;
    pub fn bowline_publisher_transmit(publisher: *mut bowline_publisher) -> u32;
    pub fn bowline_publisher_request_sync(publisher: *mut bowline_publisher) -> u32;
    pub fn bowline_publisher_close(publisher: *mut bowline_publisher) -> u32;
    pub fn bowline_publisher_withdraw(publisher: *mut bowline_publisher, first: u64, last: u64) -> u32;
    pub fn bowline_publisher_set_cause(publisher: *mut bowline_publisher, cause: u64) -> u32;
    pub fn bowline_publisher_set_input(publisher: *mut bowline_publisher, topic: *const c_char) -> u32;
    pub fn bowline_publisher_is_committed(publisher: *const bowline_publisher, number: u64) -> c_int;
    pub fn bowline_engine_save_snapshot(
        engine: *mut bowline_engine,
        position: *const bowline_topic_position,
        state: *const c_void,
        length: usize,
    ) -> u32;
    pub fn bowline_engine_save_snapshot_without_copy(
        engine: *mut bowline_engine,
        position: *const bowline_topic_position,
        state: *const c_void,
        length: usize,
        on_release: unsafe extern "C" fn(*mut c_void),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_engine_report_snapshots(engine: *mut bowline_engine, topic: *const c_char) -> u32;
    pub fn bowline_engine_load_snapshot(
        engine: *mut bowline_engine,
        topic: *const c_char,
        on_snapshot: unsafe extern "C" fn(*mut c_void, *const bowline_snapshot),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_snapshot_move_state(snapshot: *const bowline_snapshot, to: *mut c_void) -> u32;
    pub fn bowline_publisher_get_submitter_status(
        publisher: *const bowline_publisher,
        status: *mut bowline_submitter_status,
    ) -> u32;
    pub fn bowline_publisher_open_sender(
        publisher: *mut bowline_publisher,
        queue_bytes: usize,
        sender: *mut *mut bowline_sender,
    ) -> u32;
    pub fn bowline_sender_retire_key(
        sender: *mut bowline_sender,
        key: u64,
        data: *const c_void,
        length: usize,
        timeout_ns: i64,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_sender_send_keyed_within(
        sender: *mut bowline_sender,
        key: u64,
        data: *const c_void,
        length: usize,
        timeout_ns: i64,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_publisher_name(publisher: *const bowline_publisher) -> *const c_char;
    pub fn bowline_publisher_epoch(publisher: *const bowline_publisher) -> u64;
    pub fn bowline_publisher_message_max(publisher: *const bowline_publisher) -> usize;
    pub fn bowline_publisher_get_status(
        publisher: *const bowline_publisher,
        status: *mut bowline_publisher_status,
    ) -> u32;
    pub fn bowline_publisher_journal_error(
        publisher: *const bowline_publisher,
        buffer: *mut c_char,
        capacity: usize,
        length: *mut usize,
    ) -> u32;
    pub fn bowline_subscriber_missed(subscriber: *const bowline_subscriber_status) -> u64;
    pub fn bowline_publisher_subscribers(
        publisher: *const bowline_publisher,
        on_subscriber: unsafe extern "C" fn(*mut c_void, *const bowline_subscriber_status),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_engine_subscribe(
        engine: *mut bowline_engine,
        pattern: *const c_char,
        options: *const bowline_subscribe_options,
        subscription: *mut *mut bowline_subscription,
    ) -> u32;
    pub fn bowline_subscription_id(subscription: *const bowline_subscription) -> u64;
    pub fn bowline_subscription_cancel(subscription: *mut bowline_subscription) -> u32;
    pub fn bowline_subscription_positions(
        subscription: *const bowline_subscription,
        on_position: unsafe extern "C" fn(*mut c_void, *const bowline_topic_position),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_subscription_hold_until_stored(subscription: *mut bowline_subscription) -> u32;
    pub fn bowline_subscription_mark_stored(
        subscription: *mut bowline_subscription,
        positions: *const bowline_topic_position,
        count: usize,
    ) -> u32;
    pub fn bowline_subscription_add_keys(
        subscription: *mut bowline_subscription,
        keys: *const u64,
        count: usize,
        number: *mut u64,
    ) -> u32;
    pub fn bowline_subscription_remove_keys(
        subscription: *mut bowline_subscription,
        keys: *const u64,
        count: usize,
    ) -> u32;
    pub fn bowline_subscription_report_initial_values(subscription: *mut bowline_subscription) -> u32;
    pub fn bowline_subscription_include_closed_topics(subscription: *mut bowline_subscription) -> u32;
    pub fn bowline_subscription_awaits_closed_topics(subscription: *const bowline_subscription) -> c_int;
    pub fn bowline_subscription_get_status(
        subscription: *const bowline_subscription,
        status: *mut bowline_subscription_status,
    ) -> u32;
    pub fn bowline_message_topic(message: *const bowline_message) -> *const c_char;
    pub fn bowline_message_subscription(message: *const bowline_message) -> u64;
    pub fn bowline_message_epoch(message: *const bowline_message) -> u64;
    pub fn bowline_message_key(message: *const bowline_message, key: *mut u64) -> c_int;
    pub fn bowline_message_is_initial_value(message: *const bowline_message) -> c_int;
    pub fn bowline_message_retires_key(message: *const bowline_message) -> c_int;
    pub fn bowline_message_send_time(message: *const bowline_message, time_ns: *mut i64) -> c_int;
    pub fn bowline_message_submitter(message: *const bowline_message, name: *mut c_char) -> u64;
    pub fn bowline_message_submission_time(message: *const bowline_message, time_ns: *mut i64) -> c_int;
    pub fn bowline_event_topic(event: *const bowline_event) -> *const c_char;
    pub fn bowline_held_message_topic(held: *const bowline_held_message) -> *const c_char;
    pub fn bowline_held_message_subscription(held: *const bowline_held_message) -> u64;
    pub fn bowline_held_message_epoch(held: *const bowline_held_message) -> u64;
    pub fn bowline_held_message_key(held: *const bowline_held_message, key: *mut u64) -> c_int;
    pub fn bowline_held_message_is_initial_value(held: *const bowline_held_message) -> c_int;
    pub fn bowline_held_message_retires_key(held: *const bowline_held_message) -> c_int;
    pub fn bowline_held_message_send_time(held: *const bowline_held_message, time_ns: *mut i64) -> c_int;
    pub fn bowline_held_message_submitter(held: *const bowline_held_message, name: *mut c_char) -> u64;
    pub fn bowline_held_message_submission_time(held: *const bowline_held_message, time_ns: *mut i64) -> c_int;
    pub fn bowline_journal_state_name(state: u32) -> *const c_char;
    pub fn bowline_journal_list(
        folder: *const c_char,
        on_log: unsafe extern "C" fn(*mut c_void, *const bowline_journal_log),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_gap_cause_name(cause: u32) -> *const c_char;
    pub fn bowline_journal_reader_open(
        folder: *const c_char,
        topic: *const c_char,
        publisher: *const c_char,
        reader: *mut *mut bowline_journal_reader,
    ) -> u32;
    pub fn bowline_journal_reader_open_log(path: *const c_char, reader: *mut *mut bowline_journal_reader) -> u32;
    pub fn bowline_journal_reader_close(reader: *mut bowline_journal_reader);
    pub fn bowline_journal_reader_next(
        reader: *mut bowline_journal_reader,
        timeout_ns: i64,
        entry: *mut bowline_journal_entry,
    ) -> u32;
    pub fn bowline_journal_reader_report_feed_events(reader: *mut bowline_journal_reader) -> u32;
    pub fn bowline_journal_reader_report_ingest_events(reader: *mut bowline_journal_reader) -> u32;
    pub fn bowline_journal_reader_seek(reader: *mut bowline_journal_reader, number: u64) -> u32;
    pub fn bowline_journal_reader_seek_time(reader: *mut bowline_journal_reader, time_ns: i64) -> u32;
    pub fn bowline_journal_reader_log(
        reader: *const bowline_journal_reader,
        on_log: unsafe extern "C" fn(*mut c_void, *const bowline_journal_log),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_merged_reader_open(
        folder: *const c_char,
        pattern: *const c_char,
        keys: *const u64,
        key_count: usize,
        reader: *mut *mut bowline_merged_reader,
    ) -> u32;
    pub fn bowline_merged_reader_close(reader: *mut bowline_merged_reader);
    pub fn bowline_merged_reader_next(reader: *mut bowline_merged_reader, entry: *mut bowline_journal_entry) -> u32;
    pub fn bowline_merged_reader_report_feed_events(reader: *mut bowline_merged_reader) -> u32;
    pub fn bowline_merged_reader_report_ingest_events(reader: *mut bowline_merged_reader) -> u32;
    pub fn bowline_merged_reader_seek(reader: *mut bowline_merged_reader, number: u64) -> u32;
    pub fn bowline_merged_reader_seek_time(reader: *mut bowline_merged_reader, time_ns: i64) -> u32;
    pub fn bowline_merged_reader_logs(
        reader: *const bowline_merged_reader,
        on_log: unsafe extern "C" fn(*mut c_void, *const bowline_journal_log),
        context: *mut c_void,
    ) -> u32;
    pub fn bowline_log_queue_create(queue: *mut *mut bowline_log_queue) -> u32;
    pub fn bowline_log_queue_destroy(queue: *mut bowline_log_queue);
    pub fn bowline_config_set_log_queue(config: *mut bowline_config, queue: *mut bowline_log_queue) -> u32;
    pub fn bowline_log_queue_take(queue: *mut bowline_log_queue, level: *mut u32, line: *mut *const c_char) -> u32;
    pub fn bowline_log_queue_close(queue: *mut bowline_log_queue);
}

#[cfg(feature = "testing")]
pub mod testing {
    use super::*;

    handles! {
        bowline_world,
    }

    #[repr(C)]
    pub struct bowline_program {
        pub size: usize,
        pub context: *mut c_void,
        pub start: unsafe extern "C" fn(*mut c_void),
        pub step: unsafe extern "C" fn(*mut c_void),
        pub end: unsafe extern "C" fn(*mut c_void),
    }

    #[repr(C)]
    pub struct bowline_random_faults {
        pub size: usize,
        pub kinds: u32,
        pub every_ns: i64,
        pub longest_ns: i64,
        pub keep_running: *const *const c_char,
        pub keep_running_count: usize,
        pub staying: f64,
    }

    #[repr(C)]
    pub struct bowline_fault_spec {
        pub size: usize,
        pub kind: u32,
        pub nodes: *const *const c_char,
        pub nodes_count: usize,
        pub others: *const *const c_char,
        pub others_count: usize,
        pub share: f64,
        pub time_ns: i64,
        pub bits_per_second: u64,
        pub buffer_bytes: u64,
        pub burst_bytes: u64,
        pub point: *const c_char,
        pub skip: u64,
    }

    #[repr(C)]
    pub struct bowline_open_fault {
        pub id: u64,
        pub fault: *const bowline_fault_spec,
        pub text: *const c_char,
        pub began_ns: i64,
        pub dropped: u64,
    }

    unsafe extern "C" {
        pub fn bowline_world_seeds(count: u64, first: *mut u64, last: *mut u64) -> u32;
        pub fn bowline_world_create(seed: u64, world: *mut *mut bowline_world) -> u32;
        pub fn bowline_world_destroy(world: *mut bowline_world) -> u32;
        pub fn bowline_world_start(
            world: *mut bowline_world,
            node: *const c_char,
            program: *const bowline_program,
        ) -> u32;
        pub fn bowline_world_remove(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_run_for(world: *mut bowline_world, duration_ns: i64) -> u32;
        pub fn bowline_world_run_until(
            world: *mut bowline_world,
            condition: unsafe extern "C" fn(*mut c_void) -> c_int,
            context: *mut c_void,
            timeout_ns: i64,
            is_met: *mut c_int,
        ) -> u32;
        pub fn bowline_world_fail(world: *mut bowline_world, why: *const c_char) -> u32;
        pub fn bowline_world_set_link(
            world: *mut bowline_world,
            from: *const c_char,
            to: *const c_char,
            loss: f64,
            delay_ns: i64,
            jitter_ns: i64,
        ) -> u32;
        pub fn bowline_world_pause(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_resume(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_stop(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_crash(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_cut_power(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_restart(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_set_disk_full(world: *mut bowline_world, node: *const c_char, is_full: c_int) -> u32;
        pub fn bowline_world_set_clock_skew(world: *mut bowline_world, node: *const c_char, skew_ns: i64) -> u32;
        pub fn bowline_world_begin_fault(
            world: *mut bowline_world,
            fault: *const bowline_fault_spec,
            id: *mut u64,
        ) -> u32;
        pub fn bowline_world_end_fault(world: *mut bowline_world, id: u64) -> u32;
        pub fn bowline_world_start_random_faults(
            world: *mut bowline_world,
            faults: *const bowline_random_faults,
        ) -> u32;
        pub fn bowline_world_stop_random_faults(world: *mut bowline_world) -> u32;
        pub fn bowline_world_heal(world: *mut bowline_world) -> u32;
        pub fn bowline_world_ctl(
            world: *mut bowline_world,
            engine: *const c_char,
            request: *const c_char,
            answer: *mut *const c_char,
        ) -> u32;
        pub fn bowline_world_send_datagram(
            world: *mut bowline_world,
            line: *const c_char,
            data: *const c_void,
            size: usize,
        ) -> u32;
        pub fn bowline_world_next_fault(
            world: *mut bowline_world,
            after: u64,
            fault: *mut *const bowline_open_fault,
        ) -> u32;
        pub fn bowline_world_crash_point(world: *mut bowline_world, name: *const c_char) -> u32;
        pub fn bowline_world_has_crashed(world: *const bowline_world) -> c_int;
        pub fn bowline_world_store_write(
            world: *mut bowline_world,
            node: *const c_char,
            key: *const c_char,
            data: *const c_void,
            size: usize,
            is_written: *mut c_int,
        ) -> u32;
        pub fn bowline_world_store_sync(world: *mut bowline_world, node: *const c_char) -> u32;
        pub fn bowline_world_store_read(
            world: *mut bowline_world,
            node: *const c_char,
            key: *const c_char,
            data: *mut *const c_void,
            size: *mut usize,
        ) -> u32;
        pub fn bowline_world_elapsed_ns(world: *const bowline_world) -> i64;
        pub fn bowline_world_random(world: *mut bowline_world) -> u64;
        pub fn bowline_world_trace_hash(world: *const bowline_world) -> u64;
        pub fn bowline_world_report(world: *mut bowline_world) -> *const c_char;
    }
}
