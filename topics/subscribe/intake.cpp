#include "topics/subscribe/intake.hpp"

#include <utility>

namespace bowline::topics {

bool Intake::take(Feed& feed, const Frame& frame) {
    if (frame.a != feed.next()) [[unlikely]] {
        selector_.pass_over(feed, frame.a, frame.flags);
    }
    if (frame.kind == FrameKind::records) [[likely]] {
        return feed.take_records(frame.a, frame.bytes, node_.items);
    }
    const bool is_sound = feed.take_part(frame, node_.items, assembled_);
    needs_release_ = needs_release_ || !assembled_.empty();
    return is_sound;
}

const std::byte* Intake::keep(Feed::Bytes record) {
    needs_release_ = true;
    return assembled_.emplace_back(std::move(record)).data();
}

[[gnu::noinline]] void Intake::release_rest() {
    needs_release_ = false;
    assembled_.clear();
    selector_.on_handed_out();
}

}  // namespace bowline::topics
