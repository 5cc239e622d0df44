// Part of Publishing: where a subscription from now begins, if its topic may be younger than it (R15).
#include <algorithm>
#include <utility>

#include "topics/common/frame_words.hpp"
#include "topics/publish/publishing.hpp"

namespace bowline::topics {

namespace {

/// If the moment of a subscription is known this well, another round trip is not worth its time.
constexpr protocol::Duration kMomentKnownWithin = protocol::Duration::us(200);
/// The rates of two nodes' clocks differ by less than one part in this many.
constexpr std::int64_t kClockRateParts = 4096;

protocol::Duration duration_in(std::span<const std::byte> bytes, std::size_t index) {
    constexpr std::int64_t kLongest = std::int64_t{1} << 60U;  // so that no sum overflows
    return protocol::Duration::ns(std::clamp(static_cast<std::int64_t>(word_in(bytes, index)), -kLongest, kLongest));
}

}  // namespace

/// The nodes share no clock. The subscription was made between two ages of the topic, which lie as far apart as the
/// offer and the open took to arrive. Starting at the earlier one loses nothing.
void Publishing::open_from_now(protocol::Time now, Topic& topic, PeerIndex peer, protocol::topics::Frame frame,
                               std::uint64_t key_set) {
    const bool is_replicated = topic.settings.role == Role::replicated;
    const bool is_older = std::exchange(frame.b, protocol::topics::kFromNow) == protocol::topics::kFromNow;
    const auto known = topic.subscribers.find(peer);
    // Only a leader is sure to have offered all that is committed.
    if ((is_older && (!is_replicated || topic.leader_epoch != 0)) ||
        (known != topic.subscribers.end() && known->second.serial == frame.a && !known->second.has_died)) {
        return open(now, topic, peer, frame, key_set);
    }
    const std::int64_t wall_ns = is_replicated ? wall_ns_() : 0;
    const protocol::Duration age = std::max(clock_.now(now) - topic.born, protocol::Duration());
    const protocol::Duration waited = std::max(duration_in(frame.bytes, 4), protocol::Duration());
    const protocol::Duration latest = age - waited;
    const protocol::Duration earliest = is_older ? latest : duration_in(frame.bytes, 3);
    const std::uint64_t next = topic.writer.next_number();
    const bool is_in_doubt =
        latest - earliest > kMomentKnownWithin &&
        (is_replicated || topic.early_times.first_since(earliest, next) != topic.early_times.first_since(latest, next));
    if (is_in_doubt && (frame.flags & protocol::topics::kOpenMayRepeat) != 0 && topic.phase == Topic::Phase::open &&
        !is_stopping_) {
        searches_[{peer, topic.id}] = {{.b = kToBeRepeated}, nullptr, 0};
        return outbox_.send(peer, {.kind = protocol::topics::FrameKind::age,
                                   .topic = topic.id,
                                   .a = frame.a,
                                   .b = static_cast<std::uint64_t>(age.ns())});
    }
    const protocol::Duration since = earliest - waited / kClockRateParts;
    if (is_replicated) {  // its messages may be much older than this replica's topic
        search(topic, peer, frame, key_set, wall_ns - (age - since).ns()).now_from = is_older ? next : 1;
    } else {
        open(now, topic, peer, frame, key_set, topic.early_times.first_since(since, next));
    }
}

bool Publishing::is_being_opened(const Topic& topic) const {
    return std::ranges::any_of(searches_, [&](const auto& entry) {
        const Search& it = entry.second;
        return entry.first.second == topic.id && !down_.contains(entry.first.first) &&
               (it.reader != nullptr
                    ? it.reader->answered != it.reader->asked || it.reader->found <= topic.writer.next_number()
                    : it.open.b == kToBeRepeated);
    });
}

}  // namespace bowline::topics
