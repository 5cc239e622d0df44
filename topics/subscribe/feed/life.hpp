#pragma once

#include <cstdint>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "topics/common/context.hpp"
#include "topics/subscribe/feed/part.hpp"

namespace bowline::topics {

/// A feed's exchange with its publisher: the offer, the open and the answer (R16).
class FeedLife : FeedPart {
public:
    enum class State : std::uint8_t {
        closed,   ///< not wanted, not offered, or refused
        sharing,  ///< waits for the Neighbours
        opening,  ///< waits for the publisher's start, and on a new stream first for its offer
        open,
        away,  ///< it has read all that its shared log can give, and the publisher is down or has not offered again
    };

    explicit FeedLife(PeerIndex peer) : peer_(peer) {}

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] PeerIndex peer() const { return peer_; }
    [[nodiscard]] TopicId topic() const { return topic_; }
    /// Whether it has an offer of the present stream. Only then does the publisher get a close.
    [[nodiscard]] bool is_offered() const { return is_offered_; }
    /// These two say what the application has been told since the last start.
    [[nodiscard]] bool was_refused() const { return was_refused_; }
    [[nodiscard]] bool was_denied() const { return denial_ != Denial::none; }

    /// The feed of a replicated topic is going to read from that peer.
    void on_replica_chosen(PeerIndex peer) { peer_ = peer; }
    void on_offered(TopicId topic) {
        topic_ = topic;
        is_offered_ = true;
    }
    /// The publisher has taken its offer back, or this node has given its last answer to it.
    void on_offer_void() { is_offered_ = false; }
    /// The Neighbours have not answered at once.
    void on_log_pending() { state_ = State::sharing; }
    /// Its open is sent, or waits only for the upload of its keys.
    void on_opening() { state_ = State::opening; }
    void on_started() {
        BOWLINE_CHECK(state_ != State::closed);
        state_ = State::open;
        denial_ = Denial::none;
        if (!protocol::mutated("r16_refused_once")) {
            was_refused_ = false;
        }
    }
    /// The publisher has no room. Returns whether that is news to the application.
    [[nodiscard]] bool on_refused() { return !std::exchange(was_refused_, true); }
    /// The rules of either end forbid the reading (R29). Returns whether that is news to the subscription.
    [[nodiscard]] bool on_denied(Denial denial, std::uint64_t subscription) {
        BOWLINE_DCHECK(denial != Denial::none);
        const bool is_news = denial != denial_ || subscription != denied_subscription_;
        denial_ = denial;
        denied_subscription_ = subscription;
        return is_news;
    }
    /// It has another epoch, subscription or publishing process, so a refusal would be news again.
    void on_renewed() { was_refused_ = false; }
    /// It has given up the cursor in its shared log.
    void on_log_left() {
        BOWLINE_CHECK(state_ != State::closed);
        state_ = State::away;
    }
    /// Nothing that was said on the last stream counts. The next offer opens it again.
    void on_new_stream() {
        is_offered_ = false;
        if (state_ != State::closed) {
            state_ = State::opening;
        }
    }
    void on_closed() { state_ = State::closed; }

private:
    PeerIndex peer_;
    TopicId topic_ = 0;
    State state_ = State::closed;
    bool is_offered_ = false;
    bool was_refused_ = false;
    Denial denial_ = Denial::none;
    std::uint64_t denied_subscription_ = 0;  ///< with `denial_`
};

}  // namespace bowline::topics
