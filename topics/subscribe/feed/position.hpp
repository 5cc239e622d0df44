#pragma once

#include <algorithm>
#include <cstdint>

namespace bowline::topics {

/// What the application knows of the messages that follow a position (R56).
enum class Tail : std::uint8_t {
    open,      ///< there may be some
    known,     ///< there were none when this node last heard of the topic
    reported,  ///< it has been told that they will not come
};

/// Where the application stands in a topic, and on what terms it reads. This is the part that outlives a feed: a
/// Bookmark holds it whole, and gives it whole to the next feed (R49).
class FeedPosition {
public:
    FeedPosition() = default;
    FeedPosition(const FeedPosition&) = default;

    /// The subscription that the feed follows; 0: none.
    [[nodiscard]] std::uint64_t subscription() const { return subscription_; }
    /// The position is *pinned* to epoch() and next() until the application has had the start of the feed's epoch.
    /// Otherwise it follows what the application handles, and next() is 0.
    [[nodiscard]] bool is_pinned() const { return next_ != 0; }
    [[nodiscard]] std::uint64_t epoch() const { return epoch_; }
    [[nodiscard]] std::uint64_t next() const { return next_; }
    /// Whether the log that it lies in had a journal.
    [[nodiscard]] bool was_journaled() const { return was_journaled_; }
    /// The serial of the feed's open. An open with another one lets the publisher release all earlier messages (R17).
    [[nodiscard]] std::uint64_t serial() const { return serial_; }
    /// The last message that the application has stored.
    [[nodiscard]] std::uint64_t stored() const { return stored_; }
    /// These two are the options of the feed's open, which may have been made for another subscription.
    [[nodiscard]] bool wants_latest() const { return wants_latest_; }
    [[nodiscard]] bool wants_replay() const { return wants_replay_; }
    [[nodiscard]] Tail tail() const { return tail_; }

    /// 0: its subscription has been cancelled, and has no heir.
    void pass_to(std::uint64_t subscription) { subscription_ = subscription; }
    void adopt_options(bool wants_latest, bool wants_replay) {
        wants_latest_ = wants_latest;
        wants_replay_ = wants_replay;
    }
    /// Voids the answers that are on their way.
    void renew_serial(std::uint64_t serial) { serial_ = serial; }
    void pin(std::uint64_t epoch, std::uint64_t next) {
        epoch_ = epoch;
        next_ = next;
    }
    /// The application has had the start, or something after it.
    void unpin() { next_ = 0; }
    /// The next start owes nothing to what has been read.
    void forget() {
        next_ = 0;
        was_journaled_ = false;
    }
    /// All before `first` counts as stored, unless the feed goes on with the hold of a freed one.
    void on_started(std::uint64_t first, bool is_journaled, bool continues_hold) {
        stored_ = continues_hold ? std::min(stored_, first - 1) : first - 1;
        was_journaled_ = is_journaled;
    }
    void on_stored(std::uint64_t number) { stored_ = number; }
    void set_tail(Tail tail) { tail_ = tail; }
    /// The next open has no hold to go on with.
    void end_hold() { serial_ = stored_ = 0; }
    /// Its feed is being freed, and has read up to `next` in a log of that epoch.
    void on_freed(std::uint64_t epoch, std::uint64_t next, bool is_journaled) {
        if (!is_pinned()) {
            pin(epoch, next);
        }
        was_journaled_ = was_journaled_ || is_journaled;
    }
    void on_resumed(const FeedPosition& kept) { *this = kept; }

private:
    FeedPosition& operator=(const FeedPosition&) = default;

    bool wants_latest_ = false;
    bool wants_replay_ = false;
    bool was_journaled_ = false;
    Tail tail_ = Tail::open;
    std::uint64_t serial_ = 0;
    std::uint64_t epoch_ = 0;
    std::uint64_t stored_ = 0;
    std::uint64_t subscription_ = 0;
    std::uint64_t next_ = 0;  ///< last, to lie beside the other fields of a Feed that each message changes
};

}  // namespace bowline::topics
