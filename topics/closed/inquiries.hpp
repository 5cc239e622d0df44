#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/topics/inquiry_frames.hpp"
#include "topics/closed/tails.hpp"
#include "topics/subscribe/endings.hpp"

namespace bowline::topics {

/// Asks each publisher what has become of the positions in topics that it does not offer, and which topics it has
/// closed unheard. It then has those served, one at a time (R56).
///
/// A *round* begins with a `clock_request`, whose answer follows all that the publisher has offered and ended so far.
/// It goes on with an `inquiry` for each subscription that may lack something.
class Inquiries {
public:
    Inquiries(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Bookmarks& bookmarks, Tails& tails,
              Endings& endings)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          bookmarks_(bookmarks),
          tails_(tails),
          endings_(endings) {}

    void on_hello(PeerIndex peer);
    void on_new_stream(PeerIndex peer) { rounds_.erase(peer); }
    /// The subscription is new, or has come to want closed topics.
    void on_subscribed(std::uint64_t subscription);
    /// Call after the Endings have taken the last `end` of a topic. `feed`: that has been reading it, or nullptr.
    void on_gone(PeerIndex peer, const Feed* feed);
    /// These three return false for a frame that no publisher sends.
    bool on_clock(Time now, PeerIndex peer, const protocol::topics::ClockFrame& frame);
    bool on_closed(PeerIndex peer, const protocol::topics::ClosedFrame& frame);
    bool on_answered(PeerIndex peer, const protocol::topics::AnsweredFrame& frame);
    /// Whether a publisher that is up may yet name or serve a closed topic for that subscription.
    [[nodiscard]] bool are_open_for(std::uint64_t subscription) const;
    /// The node is stopping, so no publisher need wait for its questions.
    void leave();
    /// Returns false if the budget has run out.
    bool serve(Time now, WorkBudget& budget);

private:
    enum class Step : std::uint8_t { idle, awaits_clock, asking, uploading, awaits_answer, awaits_serving };
    /// What the present round knows of the publisher's clock.
    struct Clock {
        Time asked_at;
        Duration round_trip;
        std::int64_t offset_ns = 0;  ///< from this node's clock; too low by as long as the answer took
        std::int64_t closed_ns = 0;  ///< see ClockFrame
    };
    struct Round {
        explicit Round(std::pmr::memory_resource* memory) : due(memory), asking(memory), wanted(memory) {}

        Step step = Step::idle;
        bool wants_round = false;
        bool has_missed = false;       ///< the stream may not have told all that has been closed since `heard_`
        bool asks_for_missed = false;  ///< the same for the present round
        bool may_inquire = false;      ///< as the publisher was last told
        unsigned ends = 0;             ///< that it has heard since the last round
        Clock clock;
        std::pmr::set<std::uint64_t> due;     ///< subscriptions, for the next round
        std::pmr::set<std::uint64_t> asking;  ///< for this one, beginning with the present
        bool resumes = false;                 ///< of the present inquiry, like the next three
        bool wants_old = false;
        std::vector<std::string> topics;  ///< whose positions have yet to be sent
        bool has_sent_position = false;
        std::pmr::list<NameId> wanted;  ///< to be served, beginning with the present
    };

    [[nodiscard]] bool answers(PeerIndex peer) const {
        return node_.inquires && !subscriptions_.has_left() &&
               node_.outbox.has_said(peer, protocol::topics::kHelloInquiries);
    }
    Round& round_of(PeerIndex peer) { return rounds_.try_emplace(peer, node_.memory).first->second; }
    void ask_for_missed(PeerIndex peer);
    /// Takes the next step, and returns false if it has to wait.
    bool advance(Time now, PeerIndex peer, Round& round);
    void begin_round(Time now, PeerIndex peer, Round& round);
    void begin_inquiry(PeerIndex peer, Round& round);
    void send_position(PeerIndex peer, Round& round);
    void send_inquiry(PeerIndex peer, Round& round);
    void end_inquiry(PeerIndex peer, Round& round);
    void request_next(PeerIndex peer, Round& round);
    void note_heard(PeerIndex peer, Time at);
    [[nodiscard]] std::int64_t closed_since_ns(PeerIndex peer, const Round& round, const Interest& interest) const;
    [[nodiscard]] bool is_offered(PeerIndex peer, std::string_view topic) const;

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Bookmarks& bookmarks_;
    Tails& tails_;
    Endings& endings_;
    std::pmr::map<PeerIndex, Round> rounds_{node_.memory};  ///< of the present streams
    std::pmr::set<PeerIndex> busy_{node_.memory};           ///< whose rounds may have a step to take
    /// By publisher, for the latest ones: this node has heard of all topics that it had closed by then.
    std::pmr::map<NameId, Time> heard_{node_.memory};
};

}  // namespace bowline::topics
