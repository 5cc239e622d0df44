// Part of TopicScheduler: where its streams and cursors meet its MulticastEndpoint. A node without multicast never gets
// here.
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/topic_stream.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::topics {

/// `is_same`: the stream, which has only gone up or down.
void TopicScheduler::update_multicast_peer(protocol::Time now, TopicStream& stream, bool is_same) {
    multicast::MulticastPeer& remote = *multicast_->context.peer_state(stream.index);
    remote.is_up = stream.up;
    remote.slot = stream.association.remote_slot;
    remote.tag = stream.association.remote_tag;
    multicast_->tracker.on_liveness(now, remote);
    multicast_->dispatcher.on_liveness(now, remote, is_same);
}

void TopicScheduler::apply_multicast_command(TopicStream& stream, const TopicCommand& command) {
    multicast::MulticastPeer& remote = *multicast_->context.peer_state(stream.index);
    const TopicId topic = command.topic;
    if (command.kind == TopicCommand::Kind::set_source) {
        return multicast_->dispatcher.set_source(remote, topic, command.argument.source);
    }
    const bool takes_packets = multicast_->context.setup.packet_bytes <= stream.association.packet_bytes_max ||
                               protocol::mutated("r24_any_packet_size");
    if (takes_packets && stream.is_made[topic] && stream.reader(topic).is_running) {
        stream.reader(topic).tracked = &multicast_->tracker.add(remote, topic, command.argument.holds);
    }
}

void TopicScheduler::reuse_channel(TopicId id, std::string_view name, const LogView& log) {
    if (multicast::MulticastChannel* const channel =
            multicast_ != nullptr ? multicast_->context.channel(id) : nullptr) {
        channel->log = log;
        channel->sending.headers = {};
        channel->is_restricted = false;
        for (std::size_t line = 0; line < multicast_->context.setup.lines.size(); ++line) {
            channel->groups[line] = multicast_->context.setup.group_of(line, name);
        }
    }
}

[[gnu::flatten]] void TopicScheduler::receive_from_group(protocol::Time now, std::span<const std::byte> payload) {
    if (const std::optional<PeerIndex> publisher = multicast_->dispatcher.on_datagram(now, payload)) {
        call_application(*publisher);
    }
}

[[gnu::noinline]] bool TopicScheduler::begin_multicast_turn(protocol::Time now) {
    multicast_->begin_turn(now, ready_);
    while (const multicast::Subscriber* const tracked = multicast_->tracker.take_woken()) {
        TopicStream& stream = *entries_[tracked->remote.peer].stream;
        stream.queue(stream.reader(tracked->channel.topic));
        enlist(stream);
    }
    return busy_.first() != nullptr || multicast_->deadline() <= now;
}

/// A cursor that has given way is not looked at, so a subscriber on the channel costs nothing for each message.
[[gnu::noinline]] std::size_t TopicScheduler::pack_for_tracked(protocol::Time now, PeerReader& reader,
                                                               std::span<std::byte> out, std::size_t capacity) {
    multicast::Subscriber::State& state = reader.tracked->state;
    const TopicStream& stream = *reader.stream;
    state.uncast_in = state.owes_uncast ? stream.next_packet() : state.uncast_in;
    if (state.uncast_in != 0) {  // it takes the channel's packets until the `uncast` has come (R24)
        reader.cursor.overlap();
        state.uncast_in = stream.is_acknowledged(state.uncast_in) ? 0 : state.uncast_in;
    }
    const std::size_t bytes =
        multicast_->tracker.pack(now, *reader.tracked, reader.cursor, out, capacity, last_packed_);
    state.way == multicast::Way::multicast || state.joining.catch_up.is_paused ? unlink(reader) : link(reader);
    return bytes;
}

}  // namespace bowline::dataplane::topics
