#pragma once

#include <cstdint>
#include <optional>

#include "topics/common/context.hpp"
#include "topics/subscribe/epoch_history.hpp"
#include "topics/subscribe/feed/part.hpp"
#include "topics/subscribe/feed/position.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// A topic looks younger than it is by as long as its offer has waited.
inline constexpr Duration kOfferDelayMax = Duration::s(60);

/// The terms on which a feed begins an epoch or a subscription.
struct FeedTerms {
    std::uint64_t subscription;
    const Interest& interest;
    std::uint64_t epoch;                   ///< of the offer
    std::uint64_t serial;                  ///< that no open has had
    const GivenPosition* given = nullptr;  ///< by the subscription, for this publisher and topic
    std::optional<Time> dropped_at = {};   ///< see Bookmarks::dropped_at()
};

/// Where in the offered log a feed asks to start (R15).
class FeedOpening : FeedPart {
public:
    enum class Origin : std::uint8_t {
        stated,  ///< a position, or a start in the past
        now,     ///< its subscription gave it neither
        lost,    ///< its position may have been dropped, so its start reports a gap from 1 (R49)
        held,    ///< the position of a freed feed, whose hold its start must not release (R17)
    };

    [[nodiscard]] Origin origin() const { return origin_; }
    [[nodiscard]] bool is_from_now() const { return origin_ == Origin::now; }
    [[nodiscard]] bool continues_hold() const { return origin_ == Origin::held; }
    /// As in the frame.
    [[nodiscard]] std::uint64_t from() const { return from_; }
    /// With kFromTime.
    [[nodiscard]] std::int64_t since() const { return since_; }
    [[nodiscard]] Time subscribed_at() const { return subscribed_at_; }
    /// When the topic was made: on our clock, and not before the truth.
    [[nodiscard]] Time born() const { return born_; }
    [[nodiscard]] bool is_journaled() const { return is_journaled_; }
    [[nodiscard]] bool may_repeat() const { return repeats_ < kRepeatsMax; }

    void on_offered(Time born, bool is_journaled) {
        born_ = born;
        is_journaled_ = is_journaled;
        repeats_ = 0;
    }
    /// Chooses the start, and pins `position` to it if its number is certain.
    /// Call before the position passes to the new subscription.
    void begin(const FeedTerms& terms, FeedPosition& position, EpochHistory& epochs);
    void on_hold_resumed() { origin_ = Origin::held; }
    /// The publisher has answered with an `age`, so the open is repeated.
    void on_age(Time born) {
        born_ = earlier(born_, born);
        if (may_repeat()) {
            ++repeats_;
        }
    }
    /// The journal has been published again since the subscription was made.
    void on_reopened() { from_ = protocol::topics::kFromBirth; }
    /// A journal may go on in the same epoch. What the new process publishes is younger than the subscription.
    void on_restarted() { from_ = from_ == protocol::topics::kFromNow ? protocol::topics::kFromBirth : from_; }
    void on_started() { origin_ = is_from_now() ? Origin::now : Origin::stated; }

private:
    /// How often an open from now is repeated, in the hope of an `age` that arrives sooner than the offer did.
    static constexpr std::uint8_t kRepeatsMax = 2;

    std::uint64_t from_ = 0;
    std::int64_t since_ = 0;
    Time subscribed_at_;
    Time born_;
    Origin origin_ = Origin::stated;
    bool is_journaled_ = false;
    std::uint8_t repeats_ = 0;  ///< since the last offer
};

}  // namespace bowline::topics
