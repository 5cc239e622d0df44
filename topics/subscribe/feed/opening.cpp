#include "topics/subscribe/feed/opening.hpp"

#include "protocol/mutant.hpp"

namespace bowline::topics {

void FeedOpening::begin(const FeedTerms& terms, FeedPosition& position, EpochHistory& epochs) {
    const Interest& interest = terms.interest;
    if (!position.is_pinned() && terms.given != nullptr) {
        position.pin(terms.given->epoch, terms.given->next);
    }
    origin_ = position.is_pinned() || interest.from_first || interest.since ? Origin::stated : Origin::now;
    subscribed_at_ = interest.made;
    // A log that has begun since the application asked for it is read whole, however late the two ends meet.
    const bool is_young =
        position.subscription() != 0 || (born_ >= interest.made && !protocol::mutated("r15_young_log_from_now"));
    if (position.is_pinned()) {
        // A journal may go on from an earlier epoch. Only its publisher knows how far.
        from_ = is_journaled_ || position.epoch() == terms.epoch ? position.next() : 1;
    } else if (terms.dropped_at && (is_journaled_ || born_ < *terms.dropped_at + kOfferDelayMax)) {
        // The application may have had any message from before its position was dropped (R49).
        from_ = born_ < *terms.dropped_at + kOfferDelayMax ? protocol::topics::kFromNow : protocol::topics::kFromBirth;
        origin_ = Origin::lost;
    } else if (is_journaled_ && interest.since) {
        from_ = protocol::topics::kFromTime;
        since_ = *interest.since;
    } else if (is_young && !is_journaled_) {
        from_ = 1;
        position.pin(terms.epoch, from_);
    } else if (is_young && !interest.from_first) {
        from_ = protocol::topics::kFromBirth;
    } else {
        from_ = interest.from_first ? protocol::topics::kFromFirst : protocol::topics::kFromNow;
    }
    // A publisher's process may return after its successor.
    const std::uint64_t left_at = epochs.leave({position.epoch(), position.next()}, terms.epoch);
    if (left_at != 0 && !is_journaled_) {
        from_ = left_at;
        position.pin(terms.epoch, from_);
    }
}

}  // namespace bowline::topics
