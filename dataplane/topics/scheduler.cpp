#include "dataplane/topics/scheduler.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <new>
#include <optional>

#include "dataplane/counter_names.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "dataplane/topics/topic_stream.hpp"
#include "dataplane/window_pool.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::topics {

using protocol::Time;
using protocol::topics::kTopicsMax;

namespace {

constexpr std::size_t kStreamBytes = sizeof(TopicStream) + kTopicsMax * sizeof(PeerReader);
/// Releases up to 0.3.0 offer no larger window. They drop packets that exceed their MTU, even in a host group.
constexpr std::uint16_t kOldWindowMax = 128;

protocol::Settings settings_for_topics(protocol::Settings settings) {
    settings.send_queue_pkts = 1;
    settings.initial_seqno = 1;
    settings.give_up = protocol::Duration::max();
    return settings;
}

/// All zeros if there is none, or if the peer is too old for topics.
AssociationInUse association_of(const Peer& peer) {
    const bool takes_topics = peer.takes_topics || protocol::mutated("r16_sent_to_old_peer");
    return peer.associated && takes_topics ? peer.association : AssociationInUse();
}

/// For a reader that catches up or is not running. Peers on this machine share no link with others.
[[gnu::noinline]] bool yields(const protocol::Settings& settings, const TopicStream& stream, const PeerReader& reader) {
    return settings.congestion == protocol::CongestionAlgorithm::automatic && !stream.headers.stays_on_host() &&
           (reader.is_running ? BulkGate::is_gaining(reader) : &reader == &stream.bulks.turn);
}

/// For a tracked reader. Those on the channel come first, even if that leaves this one further behind (R27).
bool yields_to_channel(const protocol::Settings& settings, const PeerReader& reader) {
    const auto& joining = reader.tracked->state.joining;
    return joining.yields || (joining.may_crowd && reader.is_catching_up &&
                              settings.congestion == protocol::CongestionAlgorithm::automatic);
}

void take_unnumbered(Time now, TopicStream& stream, std::span<const std::byte> frames) {
    while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(frames)) {
        if (frame->kind == protocol::topics::FrameKind::ask) {
            const auto ask = protocol::topics::AskFrame::decode(*frame);
            stream.mailbox.set_end(stream.association.peer_incarnation, ask.topic, ask.end);
        } else if (frame->kind == protocol::topics::FrameKind::busy) {
            stream.mailbox.busy_at_ns.store(now.ns(), std::memory_order_relaxed);
        }
    }
}

}  // namespace

AssociationInUse TopicStream::association_with(const Peer& peer) const {
    return needs_new_association(peer) ? AssociationInUse() : association_of(peer);
}

bool TopicStream::has_association_of(const Peer& peer) const {
    const AssociationInUse next = association_with(peer);
    return association.local_tag == next.local_tag && association.remote_tag == next.remote_tag;
}

protocol::SendCounters TopicStream::sent_in_all() const {
    protocol::SendCounters sum = sent_before;
    for (const auto& counter : kSendCounterNames) {
        sum.*counter.value += send.counters().*counter.value;
    }
    return sum;
}

[[gnu::noinline]] void TopicStream::take_recalls() {
    mailbox.take_recalls([this](TopicId topic) {
        if (is_made[topic] && !protocol::mutated("r42_resends_withdrawn")) {
            recalled_before = reader(topic).recalled_before = next_packet();
        }
    });
}

[[gnu::noinline]] void TopicStream::erase_recalled(std::uint64_t packet, std::span<std::byte> frames) {
    std::span<const std::byte> rest = frames;
    while (const std::optional<protocol::topics::Frame> frame = protocol::topics::take_frame(rest)) {
        if (protocol::topics::is_data(frame->kind) && is_made[frame->topic] &&
            packet < reader(frame->topic).recalled_before) {
            std::memset(frames.data() + protocol::topics::kFrameHeaderBytes, 0, frame->bytes.size());
            protocol::topics::encode_frame_header(protocol::topics::RecalledFrame{.log = frame->topic}.header(),
                                                  frame->bytes.size(), frames.data());
        }
        frames = frames.last(rest.size());
    }
}

void TopicStream::add_bulk(Bulk& bulk) {
    Bulk** end = &bulks.first;
    for (; *end != nullptr; end = &(*end)->next) {
    }
    *end = &bulk;
    queue(bulks.turn);
}

[[gnu::noinline]] std::size_t TopicStream::pack_bulk(const PeerReader& waiting, std::span<std::byte> room) {
    constexpr std::size_t kOverhead = protocol::topics::kFrameHeaderBytes + sizeof(Bulk::prefix);
    static_assert(kOverhead + 8 <= TopicCursor::kRoomMin);
    if (&waiting != &bulks.turn || bulks.first == nullptr) {
        return 0;
    }
    Bulk& bulk = *bulks.first;
    const std::size_t length = std::min(bulk.bytes.size() - bulk.packed, (room.size() - kOverhead) / 8 * 8);
    protocol::topics::encode_frame_header(bulk.header, sizeof(bulk.prefix) + length, room.data());
    std::memcpy(&room[protocol::topics::kFrameHeaderBytes], bulk.prefix.data(), sizeof(bulk.prefix));
    std::memcpy(&room[kOverhead], bulk.bytes.data() + bulk.packed, length);
    if (bulk.packed += length; bulk.packed == bulk.bytes.size()) {
        bulks.first = bulk.next;
        bulk.is_sent.store(true, std::memory_order_release);
    }
    if (bulks.first != nullptr) {
        queue(bulks.turn);
    }
    return kOverhead + length;
}

TopicScheduler::TopicScheduler(SharedState& shared_state, std::uint16_t worker, const protocol::Settings& settings)
    : resources(shared_state.spread.peers(), Time()),
      shared_state_(shared_state),
      bells_(shared_state.worker_bells(worker)),
      settings_(settings_for_topics(settings)),
      entries_(shared_state.spread.peers() + 1U),
      activity_ring_(shared_state.activity_ring),
      watched_(kTopicsMax),
      multicast_(shared_state.multicast_context != nullptr
                     ? std::make_unique<multicast::MulticastEndpoint>(*shared_state.multicast_context, worker,
                                                                      shared_state.activity_ring)
                     : nullptr) {
    const std::size_t window = settings_.window_pkts;
    shared_state.worker_bytes =
        kStreamBytes + window_bytes(window, window) + (window + 63) / 64 * sizeof(std::uint64_t);
    changed_.reserve(entries_.size());
}

// — associations —

void TopicScheduler::note_change(PeerIndex peer) {
    if (peer < shared_state_.spread.peers() && !std::exchange(entries_[peer].has_changed, true)) {
        changed_.push_back(peer);
        has_upkeep_ = true;
    }
}

PeerIndex TopicScheduler::take_changed() {
    const PeerIndex peer = changed_.back();
    changed_.pop_back();
    entries_[peer].has_changed = false;
    return peer;
}

[[gnu::noinline]] void TopicScheduler::adopt(PeerIndex peer) {
    Mailbox& mailbox = *shared_state_.mailbox(peer);
    const std::size_t window = settings_.window_pkts;
    std::span<std::byte> rest = std::span(mailbox.worker_memory(), shared_state_.worker_bytes).subspan(kStreamBytes);
    const protocol::SendStream::Storage storage = carve_sending(rest, window, false);
    mailbox.ring.attach(carve<ReceiveRing::Slot>(rest, window, false));
    const protocol::ReceiveStream receiver(settings_, carve<std::uint64_t>(rest, (window + 63) / 64, false));
    entries_[peer].stream = new (mailbox.worker_memory())
        TopicStream({peer, {settings_, 0, storage}, receiver}, mailbox, counters_, storage);
    if (TopicStream& stream = *entries_[peer].stream; ready_ != nullptr) {
        mailbox.is_being_served = &stream.dirty;
        stream.caller = multicast_ == nullptr ? &shared_state_.caller(peer) : nullptr;
    }
    note_change(peer);
}

void TopicScheduler::follow(Time now, const Peer& peer) {
    const bool is_associated = association_of(peer).local_tag != 0;
    if (const TopicStream* const known = entries_[peer.index].stream;
        !is_associated || known == nullptr || !known->has_association_of(peer)) {
        shared_state_.set_uses_no_topics(peer.index, peer.associated && !is_associated);
    }
    if (entries_[peer.index].stream == nullptr) {
        return is_associated ? call_application(peer.index) : void();  // for a mailbox
    }
    TopicStream& stream = *entries_[peer.index].stream;
    stream.activity = peer.activity;
    stream.headers = peer.headers;
    stream.mailbox.is_on_host.store(peer.headers.size() != 0 && peer.headers.stays_on_host(),
                                    std::memory_order_relaxed);
    const bool is_same = stream.has_association_of(peer);
    const bool is_up =
        is_associated && !stream.needs_new_association(peer) && peer.up && !peer.stopping && peer.headers.size() != 0;
    if (std::exchange(stream.up, is_up) == is_up && is_same) {
        return;
    }
    if (!is_same) {
        restart(now, stream, peer);
    }
    for (TopicId topic = 0; is_up && stream.is_made.any() && topic < kTopicsMax; ++topic) {
        if (stream.is_made[topic]) {
            BulkGate::follow_lag(stream.reader(topic));  // it has fallen behind while the peer was down
        }
    }
    if (multicast_ != nullptr) {
        update_multicast_peer(now, stream, is_same);
    }
    stream.mailbox.set_state({stream.generation, is_up, peer.has_stopped},
                             is_associated ? peer.association.peer_incarnation : stream.mailbox.incarnation());
    call_application(stream.index);
    enlist(stream);
}

/// Ends the stream's generation, and begins the next if the peer has an association.
void TopicScheduler::restart(Time now, TopicStream& stream, const Peer& peer) {
    for (TopicId topic = 0; stream.is_made.any() && topic < kTopicsMax; ++topic) {
        if (stream.is_made[topic]) {
            halt_reader(stream.reader(topic));
            stream.reader(topic).recalled_before = 0;
        }
    }
    stream.bulks.first = nullptr;
    stream.bulk_gate.reset(stream);
    stream.sent_before = stream.sent_in_all();
    stream.send = protocol::SendStream(settings_, 0, stream.storage);
    stream.association = stream.association_with(peer);
    stream.has_heard = stream.is_unwanted = stream.has_timestamp = false;
    stream.recalled_before = stream.last_command = stream.settling.packet = stream.newest_timestamp = 0;
    if (stream.association.local_tag == 0) {
        return;
    }
    stream.abandoned_tag = 0;
    if (stream.mailbox.take_vacated()) {
        stream.sent_before = {};
        if (multicast_ != nullptr) {
            multicast_->context.peer_state(stream.index)->forget_repairs();
        }
    }
    ++stream.generation;
    stream.frames_bytes_max = static_cast<std::uint32_t>(
        std::min<std::size_t>(stream.association.packet_bytes_max, shared_state_.device_packet_bytes) -
        protocol::wire::kHeaderBytes);
    stream.receive.open_unnumbered(protocol::Seqno(1));
    stream.send.grant(now, 1, settings_.ack_delay);
    stream.send.open_unnumbered(now);
    if (peer.send.rtt().srtt().ns() > 0) {
        stream.send.sample_rtt(peer.send.rtt().srtt());
    }
}

TopicStream* TopicScheduler::receive(Time now, PeerIndex peer, const protocol::wire::Segment& segment) {
    counters_.on_received();
    TopicStream* const stream = entries_[peer].stream;
    if (!segment.header.has(protocol::wire::kFlagAck)) [[unlikely]] {
        receive_unnumbered(now, stream, segment);
        return nullptr;
    }
    if (stream == nullptr || !stream->up) [[unlikely]] {
        return nullptr;  // the peer repeats the packet
    }
    if (!std::exchange(stream->has_heard, true) && segment.header.window > kOldWindowMax) {
        stream->frames_bytes_max = stream->association.packet_bytes_max - std::uint32_t{protocol::wire::kHeaderBytes};
    }
    if (stream->is_unwanted && !protocol::mutated("r19_unwanted_for_ever")) {
        stream->is_unwanted = false;
        stream->send.open_unnumbered(now);  // what was sent has been thrown away
        shared_state_.set_uses_no_topics(peer, false);
    }
    return stream;
}

/// A packet that lies outside the stream.
[[gnu::noinline]] void TopicScheduler::receive_unnumbered(Time now, TopicStream* stream,
                                                          const protocol::wire::Segment& segment) {
    using protocol::wire::Type;
    if (stream != nullptr && segment.header.type == Type::topic_data) {
        take_unnumbered(now, *stream, segment.content);
    } else if (stream != nullptr && stream->up && segment.header.type == Type::topic_ack) {
        stream->is_unwanted = !stream->has_heard;  // otherwise this is from before the peer began
        shared_state_.set_uses_no_topics(stream->index, stream->is_unwanted);
        enlist(*stream);
    } else if (stream != nullptr && stream->up && multicast_ != nullptr) {
        multicast::MulticastPeer& remote = *multicast_->context.peer_state(stream->index);
        if (segment.header.type == Type::cast_report) {
            remote.min_rtt = std::min(stream->send.rtt().min_rtt(), stream->send.rtt().srtt());  // 0 without a sample
            multicast_->tracker.on_report(now, remote, segment);
        } else if (segment.header.type == Type::cast_repair && multicast_->dispatcher.on_repair(now, remote, segment)) {
            call_application(stream->index);
        }
    }
}

std::size_t TopicScheduler::write_farewell(PeerIndex peer, TopicId& next, std::byte* out) const {
    namespace wire = protocol::wire;
    TopicStream* const stream = entries_[peer].stream;
    if (stream == nullptr || stream->association.local_tag == 0 || protocol::mutated("r19_end_needs_window")) {
        return 0;
    }
    const AssociationInUse& carrier = stream->association;
    std::size_t bytes = wire::kHeaderBytes;
    for (; next < kTopicsMax && bytes + protocol::topics::kFrameHeaderBytes <= carrier.packet_bytes_max; ++next) {
        const bool has_cursor = stream->is_made[next] && stream->reader(next).cursor.log();
        const std::uint64_t end =
            std::max(has_cursor ? stream->reader(next).cursor.log().next_number() : 0, stream->mailbox.own_end(next));
        if (end != 0) {
            bytes += protocol::topics::encode_frame_header(
                protocol::topics::AskFrame{.topic = next, .end = end}.header(), 0, out + bytes);
        }
    }
    wire::encode({.type = wire::Type::topic_data, .slot = carrier.remote_slot, .tag = carrier.remote_tag}, out);
    return bytes != wire::kHeaderBytes ? bytes : 0;
}

// — a turn —

[[gnu::flatten]] bool TopicScheduler::begin_turn_with_upkeep(Time now) {
    bells_.answer([&](PeerIndex peer) {
        if (entries_[peer].stream == nullptr) {
            adopt(peer);
        }
        TopicStream& stream = *entries_[peer].stream;
        stream.notice_recalls();
        if (stream.association.local_tag != 0 && stream.mailbox.is_abandoned(stream.generation)) [[unlikely]] {
            stream.abandoned_tag = stream.association.local_tag;
            note_change(peer);  // no command may be dropped before follow() has ended the stream
        }
        // A stream without an association never flows again, so its commands would pile up (R50).
        if (stream.association.local_tag == 0 && stream.mailbox.wants_room && !protocol::mutated("r50_frames_kept"))
            [[unlikely]] {
            for (auto& commands = stream.mailbox.commands; commands.front() != nullptr; commands.pop()) {
                const TopicCommand& command = *commands.front();
                const bool ends_cursor =
                    command.kind == TopicCommand::Kind::halt || command.kind == TopicCommand::Kind::run;
                if (ends_cursor && stream.is_made[command.topic]) {
                    halt_reader(stream.reader(command.topic));
                }
            }
            after_commands(stream);
        }
        for (; stream.first_starved != nullptr; stream.first_starved = stream.first_starved->next_starved) {
            stream.first_starved->is_starved = false;
            stream.queue(*stream.first_starved);
        }
        enlist(stream);
    });
    if (ready_ != nullptr) {
        take_ready();
    } else {
        activity_ring_.take_news([this](TopicId topic) { watch(topic); });
    }
    watched_.keep_if([this](TopicId topic) { return topics_[topic].is_watched = look_at(topic); });
    has_upkeep_ = ready_ == nullptr || multicast_ != nullptr || has_changed() || releases_inbox_;
    return (multicast_ == nullptr ? busy_.first() != nullptr : begin_multicast_turn(now)) || has_changed() ||
           releases_inbox_ || resources.wheel.due(now);
}

/// Returns whether to go on watching.
bool TopicScheduler::look_at(TopicId id) {
    Topic& topic = topics_[id];
    if (topic.first == nullptr) {
        return false;
    }
    const LogView& log = topic.first->cursor.log();
    const bool is_polled = ready_ == nullptr && log.is_polled();
    const bool is_active = log.is_active();
    if (ready_ != nullptr && !protocol::mutated("r19_worker_not_told")) {
        ready_->await(kReader, id);
    }
    if (const std::uint64_t next = log.next_number();
        std::exchange(topic.next_number, next) != next && (is_active || ready_ == nullptr)) {
        wake_readers(topic);
    }
    for (PeerReader* reader = is_active ? nullptr : topic.first; reader != nullptr; reader = reader->next_in_topic) {
        if (!reader->is_waiting && reader->cursor.has_more()) {  // it has numbers to tell that it has filtered out
            reader->stream->queue(*reader);
            enlist(*reader->stream);
        }
    }
    return is_polled;
}

void TopicScheduler::drop_topic(TopicId id, std::uint64_t serial) {
    topics_[id].dropped = static_cast<std::uint32_t>(serial);
    topics_[id].next_number = 0;
    last_packed_ = {};
    for (const PeerEntry& entry : entries_) {
        if (entry.stream != nullptr && entry.stream->is_made[id]) {
            halt_reader(entry.stream->reader(id));
            entry.stream->reader(id).cursor = {};
        }
    }
    if (multicast::MulticastChannel* const channel =
            multicast_ != nullptr ? multicast_->context.channel(id) : nullptr) {
        multicast_->tracker.forget(id);
        if (multicast_->sender) {
            channel->vacate();
        }
    }
}

void TopicScheduler::check_invariants() const {
    if (multicast_ != nullptr) {
        multicast_->tracker.check_invariants();
        multicast_->dispatcher.check_invariants();
    }
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    for (const PeerEntry& entry : entries_) {
        if (TopicStream* const stream = entry.stream) {
            stream->send.check_invariants();
            stream->receive.check_invariants();
            sent += stream->send.window().size();
            received +=
                stream->ring.published() - stream->ring.reclaimed() + stream->receive.window().out_of_order_pkts();
            BOWLINE_CHECK(!stream->is_quiet() || stream->send.is_lossless());
            BOWLINE_CHECK(!stream->clear_to_send || (stream->is_quiet() && stream->send.may_send_at_once()));
            if (!stream->dirty && stream->is_flowing()) {
                BOWLINE_CHECK(!stream->bulk_gate.has_waiting() || (stream->has_bulk && !stream->send.drained()));
                BOWLINE_CHECK(stream->send.drained() ? !stream->has_frames_to_pack()
                                                     : !resources.wheel.next().is_never());
            }
        }
    }
    BOWLINE_CHECK(sent == resources.send_budget.used() && received == resources.receive_budget.used());
}

// — packing —

[[gnu::flatten]] void TopicScheduler::fill_from_backlogs(Time now, TopicStream& stream) {
    std::byte* const packet = stream.open.begin;
    const std::size_t capacity = stream.frames_bytes_max;
    auto bytes = static_cast<std::size_t>(stream.open.at - packet);
    // Each waiting cursor gets at most one go. One that has more is then the last.
    for (const PeerReader* const last = stream.last_waiting;
         stream.first_waiting != nullptr && capacity - bytes >= TopicCursor::kRoomMin;) {
        PeerReader& reader = stream.take_waiting();
        const bool is_bulk = ((reader.is_catching_up || !reader.is_running) && yields(settings_, stream, reader)) ||
                             (reader.tracked != nullptr && yields_to_channel(settings_, reader));
        if (is_bulk && !stream.bulk_gate.admit(stream, reader)) [[unlikely]] {
            if (&reader == last) {
                break;
            }
            continue;
        }
        const std::span<std::byte> room(packet + bytes, capacity - bytes);
        const std::size_t packed = reader.tracked != nullptr ? pack_for_tracked(now, reader, room, capacity)
                                   : reader.is_running       ? reader.cursor.pack_any(room, capacity, last_packed_)
                                                             : stream.pack_bulk(reader, room);
        const bool has_more = reader.is_linked && reader.cursor.has_more();
        bytes += packed;
        if (stream.has_bulk && packed != 0) [[unlikely]] {
            stream.bulk_gate.on_packed(stream, is_bulk, has_more && !reader.is_catching_up);
        }
        if (reader.is_catching_up || reader.cursor.is_replaying()) [[unlikely]] {
            BulkGate::follow_lag(reader);
        }
        if (has_more && packed == 0 && bytes != 0) {  // it needs a packet of its own, and must not be passed again
            reader.is_waiting = true;
            reader.next_waiting = std::exchange(stream.first_waiting, &reader);
            stream.last_waiting = reader.next_waiting == nullptr ? &reader : stream.last_waiting;
            break;
        }
        if (has_more) {
            stream.queue(reader);
        } else if (reader.cursor.is_replaying() && !std::exchange(reader.is_starved, true)) [[unlikely]] {
            // The application's thread wakes the journal's, which rings for this peer when it has read more.
            reader.next_starved = std::exchange(stream.first_starved, &reader);
            call_application(stream.index);
        }
        if (&reader == last) {
            break;
        }
    }
    stream.open.at = packet + bytes;
}

namespace {

/// Gives a `keys_applied` its number, and first tells what the cursor has left out. Otherwise the subscriber might
/// open again from before that number, and get older messages of an added key (R30). False if the packet lacks room.
[[gnu::noinline]] bool prepare_mark(TopicStream& stream, protocol::topics::FrameHeader& mark) {
    if (!stream.is_made[mark.topic] || protocol::mutated("r30_mark_at_told")) {
        return true;
    }
    if (stream.open.room() < 2 * protocol::topics::kFrameHeaderBytes) {
        return false;
    }
    PeerReader& reader = stream.reader(mark.topic);
    if (reader.is_running && !protocol::mutated("r30_mark_before_passed")) {
        stream.open.at += reader.cursor.pack_passed({stream.open.at, stream.open.room()});
    }
    protocol::topics::KeysAppliedFrame::set_first(mark, reader.cursor.number());
    return true;
}

}  // namespace

[[gnu::flatten, gnu::noinline]] bool TopicScheduler::run_commands(TopicStream& stream) {
    using protocol::topics::kFrameHeaderBytes;
    Mailbox& mailbox = stream.mailbox;
    stream.has_unsettled_commands = true;
    while (const TopicCommand* const command = mailbox.commands.front()) {
        const bool is_frame = command->kind == TopicCommand::Kind::send || command->kind == TopicCommand::Kind::mark;
        if (command->generation == stream.generation && is_frame) [[likely]] {
            const std::span<const std::byte> bytes = command->frame().bytes;
            protocol::topics::FrameHeader frame = command->header;
            if (kFrameHeaderBytes + bytes.size() > stream.open.room() ||
                (command->kind == TopicCommand::Kind::mark && !prepare_mark(stream, frame))) [[unlikely]] {
                break;
            }
            std::byte* const out = stream.open.at;
            stream.last_command = stream.next_packet();
            stream.open.at = out + protocol::topics::encode_frame_header(frame, bytes.size(), out);
            copy_message(out + kFrameHeaderBytes, bytes.data(), bytes.size());
        } else if (command->generation == stream.generation) {
            control_cursor(stream, *command);
        }
        mailbox.commands.pop();
    }
    if (ready_ == nullptr || mailbox.wants_room || mailbox.has_recalls() || mailbox.has_barred()) [[unlikely]] {
        after_commands(stream);
    }
    return !mailbox.commands.has_any();
}

[[gnu::noinline]] void TopicScheduler::after_commands(TopicStream& stream) {
    if (stream.mailbox.wants_room.exchange(false, std::memory_order_acq_rel)) {
        call_application(stream.index);
    }
    stream.notice_recalls();  // or one that came before a `run` would take the new cursor's records too
    stream.mailbox.for_each_barred([&](TopicId id) {  // R29
        if (stream.is_made[id]) {
            halt_reader(stream.reader(id));
        }
    });
}

/// The commands that send no frame.
[[gnu::noinline]] void TopicScheduler::control_cursor(TopicStream& stream, const TopicCommand& command) {
    if (command.kind == TopicCommand::Kind::cast || command.kind == TopicCommand::Kind::set_source) {
        return apply_multicast_command(stream, command);
    }
    if (command.kind == TopicCommand::Kind::send_bulk) {
        return stream.add_bulk(*command.argument.bulk);
    }
    const TopicId id = command.topic;
    if (!stream.is_made[id]) {
        new (&stream.reader(id))
            PeerReader{{}, &stream, id, nullptr, nullptr, nullptr, nullptr, false, false, false, false};
        stream.is_made[id] = true;
    }
    PeerReader& reader = stream.reader(id);
    halt_reader(reader);
    if (command.kind == TopicCommand::Kind::run && command.argument.serial > topics_[id].dropped) {
        reader.cursor = TopicCursor(command.log, id, command.reading);
        reader.is_running = true;
        link(reader);
        reader.is_urgent = command.reading.is_urgent;
        reader.is_catching_up = false;
        BulkGate::follow_lag(reader);
        stream.queue(reader);
    }
}

void TopicScheduler::link(PeerReader& reader) {
    if (!std::exchange(reader.is_linked, true)) {
        reader.next_in_topic = std::exchange(topics_[reader.topic].first, &reader);
        watch(reader.topic);
    }
}

void TopicScheduler::unlink(PeerReader& reader) {
    if (std::exchange(reader.is_linked, false)) {
        PeerReader** link = &topics_[reader.topic].first;
        for (; *link != &reader; link = &(*link)->next_in_topic) {
        }
        *link = reader.next_in_topic;
    }
}

void TopicScheduler::halt_reader(PeerReader& reader) {
    if (std::exchange(reader.is_running, false)) {
        reader.cursor.end_replay();
        unlink(reader);
    }
    if (reader.tracked != nullptr) {
        multicast_->tracker.remove(*std::exchange(reader.tracked, nullptr));
    }
}

}  // namespace bowline::dataplane::topics
