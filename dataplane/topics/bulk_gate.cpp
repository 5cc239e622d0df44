#include "dataplane/topics/bulk_gate.hpp"

#include <cstdint>
#include <utility>

#include "dataplane/topics/topic_stream.hpp"

namespace bowline::dataplane::topics {

bool BulkGate::has_room(const TopicStream& stream) {
    return !window_.has_value() ||
           window_->admits(stream.next_packet(), stream.send.window().una().value(), stream.send.in_flight_pkts());
}

[[gnu::noinline]] bool BulkGate::admit(TopicStream& stream, PeerReader& reader) {
    if (!window_.has_value()) {
        const protocol::Rtt& rtt = stream.send.rtt();
        window_.emplace(static_cast<std::uint32_t>(stream.send.window().capacity()),
                        rtt.has_sample() ? rtt.min_rtt() : protocol::Duration());
    }
    if (!stream.has_bulk) {
        stream.has_bulk = true;
        stream.send.report_acks_to(&*window_);
    }
    if (has_room(stream)) {
        return true;
    }
    reader.is_waiting = true;  // so that nothing else queues it
    reader.next_waiting = nullptr;
    (first_ == nullptr ? first_ : last_->next_waiting) = &reader;
    last_ = &reader;
    return false;
}

void BulkGate::on_packed(const TopicStream& stream) {
    if (window_.has_value()) {
        window_->on_packed(stream.next_packet());
    }
}

void BulkGate::queue_waiting(TopicStream& stream) {
    while (first_ != nullptr) {
        PeerReader& reader = *std::exchange(first_, first_->next_waiting);
        reader.is_waiting = false;
        stream.queue(reader);
    }
}

[[gnu::noinline]] void BulkGate::release(TopicStream& stream) {
    if (has_waiting()) {
        return has_room(stream) ? queue_waiting(stream) : void();
    }
    if (!window_.has_value() || window_->is_acknowledged(stream.send.window().una().value())) {
        stream.has_bulk = false;
        stream.send.report_acks_to(nullptr);
    }
}

void BulkGate::reset(TopicStream& stream) {
    queue_waiting(stream);
    window_.reset();
    release(stream);
}

}  // namespace bowline::dataplane::topics
