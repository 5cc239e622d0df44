#include "topics/subscribe/log_reader.hpp"

#include <mutex>
#include <optional>

namespace bowline::topics {

[[gnu::flatten, gnu::noinline]] void LogReader::read_all(std::span<std::byte> buffer) {
    shared_logs_.take_turns(buffer, [&](Feed& feed, std::size_t share) { return read(feed, buffer, share); });
}

bool LogReader::read_conflated(std::span<std::byte> buffer) {
    Feed* const feed = selector_.next_conflated_log();
    if (feed != nullptr) {
        read(*feed, buffer, buffer.size());
        feed->log.await(nullptr);
    }
    return feed != nullptr;
}

/// Returns whether to go on watching.
bool LogReader::read(Feed& feed, std::span<std::byte>& buffer, std::size_t share) {
    if (!feed.log.has_cursor()) {
        return false;
    }
    if (const std::size_t bytes = feed.take_run_from_log(buffer.first(share), node_.items); bytes != 0) {
        buffer = buffer.subspan(bytes);
        return true;
    }
    const bool is_polled = shared_logs_.is_polled(feed);
    std::span<const std::byte> frames = buffer.first(feed.log.cursor().pack(buffer.first(share), share));
    const bool was_empty = frames.empty();
    buffer = buffer.subspan(frames.size());
    bool is_sound = !feed.log.cursor().is_broken();
    while (const std::optional<Frame> frame = protocol::topics::take_frame(frames)) {
        is_sound = intake_.take(feed, *frame) && is_sound;
    }
    if (is_sound && (!was_empty || feed.log.cursor().has_more())) [[likely]] {
        return true;
    }
    const bool is_stranded = is_sound && feed.log.cursor().is_stranded();
    if (is_sound && !is_stranded && feeds_.source(feed.peer()).is_up) {
        return is_polled || feed.log.cursor().is_replaying();
    }
    std::unique_lock changing(node_.lock, std::try_to_lock);
    if (!changing && is_sound) {
        return true;  // the next poll finds the same
    }
    if (!changing) {
        changing.lock();
    }
    if (is_stranded && feeds_.source(feed.peer()).has_stopped) {
        endings_.end_log(feed);
        return false;
    }
    const bool has_moved = feed.log.cursor().log().header().has_moved.load(std::memory_order_acquire) != 0;
    if (is_stranded) {
        feed.log.on_stranded();
    } else {
        shared_logs_.unshare(feed);
    }
    if (!is_sound && !has_moved) {
        feed.log.on_broken();
    }
    feed.life.on_log_left();
    if (feeds_.source(feed.peer()).has_stopped) {
        endings_.end_log(feed);
    } else if (feeds_.source(feed.peer()).is_up && feed.life.is_offered()) {
        opener_.open(feed);
    }
    return false;
}

}  // namespace bowline::topics
