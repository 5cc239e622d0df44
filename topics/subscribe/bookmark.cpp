#include "topics/subscribe/bookmark.hpp"

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "topics/subscribe/feed.hpp"

namespace bowline::topics {

namespace {

Bookmark::Stage stage_of(const Feed& feed) {
    if (feed.end.is_told()) {
        return Bookmark::Stage::ended;
    }
    return feed.position.is_pinned() || feed.end.is_gone() ? Bookmark::Stage::unstarted : Bookmark::Stage::reading;
}

bool has_had_all_values(const Feed& feed) {
    const FeedSelection* const own = feed.selection();
    return feed.values.is_complete() && (own == nullptr || (!own->filter.wants_all_values() && !own->awaits_values()));
}

}  // namespace

Bookmark::Bookmark(const Feed& feed, std::pmr::memory_resource* memory)
    : position_(feed.position),
      keys_version_(feed.keys_version()),
      stage_(stage_of(feed)),
      has_all_values_(has_had_all_values(feed)),
      is_denied_(feed.life.was_denied() && !protocol::mutated("r49_denial_freed")) {
    position_.on_freed(feed.epoch(), feed.next(), feed.is_journaled());
    BOWLINE_CHECK(position_.is_pinned());
    const bool holds = feed.progress.reports_stored() && (stage_ == Stage::reading || feed.opening.continues_hold());
    if (!holds) {
        position_.end_hold();
    }
    if (feed.epochs.knows_others_than(position_.epoch())) {
        epochs_ = std::allocate_shared<EpochHistory>(std::pmr::polymorphic_allocator<>(memory), memory);
        *epochs_ = feed.epochs;
    }
    // Only from the position can the application still be told what it has missed (R56).
    const bool is_owed_report =
        position_.tail() == Tail::open && !is_denied_ && !protocol::mutated("r49_untold_is_final");
    is_final_ = feed.end.is_final() && !is_owed_report && position_.epoch() == feed.epoch() &&
                !position_.was_journaled() && epochs_ == nullptr;
}

void Bookmark::on_stored(std::uint64_t epoch, std::uint64_t next) {
    if (epoch == position_.epoch() && next <= position_.next() && next > position_.stored() + 1) {
        position_.on_stored(next - 1);
    }
}

}  // namespace bowline::topics
