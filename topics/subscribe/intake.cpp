#include "topics/subscribe/intake.hpp"

#include <utility>

namespace bowline::topics {

// The decoded frames are not const, since g++ would then keep them in memory.
bool Intake::take(Feed& feed, const Frame& frame) {
    if (auto position = DataPosition::decode(frame); position.number != feed.next()) [[unlikely]] {
        selector_.pass_over(feed, position.number, position.passed);
    }
    if (frame.kind == FrameKind::records) [[likely]] {
        auto records = RecordsFrame::decode(frame);
        return feed.take_records(records.number, records.bytes, node_.items);
    }
    const bool is_sound = feed.take_part(PartFrame::decode(frame), node_.items, assembled_);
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
