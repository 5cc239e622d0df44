#include "dataplane/peer.hpp"

#include <algorithm>
#include <bit>

namespace bowline::dataplane {

protocol::SendStream::Storage SmallWindows::sending(const protocol::Settings& settings) {
    const std::size_t count =
        std::min<std::size_t>(kSentPkts, std::bit_ceil(std::size_t{settings.window_pkts} + settings.send_queue_pkts));
    return {.window = std::span(sent).first(count),
            .resent = std::span(resent).first(2 * count),
            .lost = std::span(lost).first(2 * count)};
}

bool Peer::reserve_buffers() {
    return buffers.assembly.reserve() && buffers.outgoing.reserve() &&
           (inbox == nullptr || inbox->long_message_buffer().reserve());
}

void Peer::forget_exchanges() {
    association = {};
    candidate = {};
    headers = {};
    asks.reset();
    answers_sent = rotation_asked = probe_conn_id = longest_unagreed = newest_timestamp = 0;
    said_where_it_stopped = never_saw_unacked = may_have_unacked = takes_topics = false;
    wanted_said = heard_said = answer_probe = has_timestamp = loan_is_timed = withdrawing = false;
    withdrawn.reset();
    static_cast<void>(try_end_hold());  // the application has had all reports
    activity->last_heard_ns.store(INT64_MIN, std::memory_order_relaxed);
    activity->last_deaf_ns.store(INT64_MIN, std::memory_order_relaxed);
    activity->last_sent_ns.store(INT64_MIN, std::memory_order_relaxed);
}

}  // namespace bowline::dataplane
