#pragma once

#include <cstdint>
#include <memory>
#include <memory_resource>

#include "topics/subscribe/epoch_history.hpp"
#include "topics/subscribe/feed/position.hpp"

namespace bowline::topics {

class Feed;

/// A subscribed feed that has been freed: its position, and how its reading stood (R49). Feed::resume() goes on there.
class Bookmark {
public:
    enum class Stage : std::uint8_t {
        unstarted,  ///< reading can go on only with another start
        reading,    ///< in the same epoch, it can go on without an event
        ended,      ///< the application has had the end
    };

    /// The feed has started, or its position is pinned.
    Bookmark(const Feed& feed, std::pmr::memory_resource* memory);

    /// It is pinned. Its serial is 0 unless the publisher holds messages until the application has stored them.
    [[nodiscard]] const FeedPosition& position() const { return position_; }
    /// nullptr unless the feed has known other epochs. Most have not, and a history is larger than a bookmark.
    [[nodiscard]] const EpochHistory* epochs() const { return epochs_.get(); }
    [[nodiscard]] Stage stage() const { return stage_; }
    /// The application has been told so.
    [[nodiscard]] bool is_denied() const { return is_denied_; }
    /// No publisher can offer that epoch again, and the application was owed no report when the feed was freed.
    [[nodiscard]] bool is_final() const { return is_final_; }
    /// Whether the application has had all initial values of the key set with keys_version().
    [[nodiscard]] bool has_all_values() const { return has_all_values_; }
    [[nodiscard]] std::uint64_t keys_version() const { return keys_version_; }

    void on_denied() { is_denied_ = true; }
    void set_tail(Tail tail) { position_.set_tail(tail); }
    /// The application has stored the messages of that epoch before `next`.
    void on_stored(std::uint64_t epoch, std::uint64_t next);
    void pass_to(std::uint64_t subscription) { position_.pass_to(subscription); }

private:
    FeedPosition position_;
    std::shared_ptr<EpochHistory> epochs_;
    std::uint64_t keys_version_;
    Stage stage_;
    bool has_all_values_;
    bool is_denied_;
    bool is_final_ = false;
};

}  // namespace bowline::topics
