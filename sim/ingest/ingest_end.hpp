#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "dataplane/ingest/inbox.hpp"
#include "dataplane/topics/held_cursor.hpp"
#include "sim/clock.hpp"
#include "sim/ingest/exchange.hpp"
#include "sim/ingest/ingest_oracle.hpp"
#include "topics/ingest/ingest.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::sim {

/// The ingest of a simulated process: the shipping one, in the shipping poll. Only the worker's part is made up, which
/// puts the Exchange's datagrams into the inbox.
class IngestEnd {
public:
    static constexpr dataplane::ingest::Format kFormat{.kind = dataplane::ingest::Format::Kind::moldudp64};

    struct Parts {
        const Clock& clock;
        TopicOracle& oracle;
        topics::TopicManager& manager;
        topics::Topic& topic;
        LogId id;
        std::function<void()> on_published;
    };

    IngestEnd(const Parts& parts, Time local, const ExchangeScript& script, topics::FeedTail tail,
              protocol::Random random);

    [[nodiscard]] const topics::Topic& topic() const { return parts_.topic; }
    /// Before a poll.
    void receive(Time local);
    /// Shows the oracle what has been published, and the exchange what has been requested.
    void observe();
    /// After a poll.
    void check_progress();
    void begin_stop() {
        exchange_.coming().clear();
        newest_.reset();
    }
    [[nodiscard]] Time deadline(Time local);
    [[nodiscard]] bool is_busy() const { return !exchange_.has_ended() || (has_deadline() && !ingest_->is_blocked()); }

private:
    [[nodiscard]] Duration script_time() const { return parts_.clock.now() - parts_.oracle.origin(); }
    [[nodiscard]] bool has_deadline() const { return ingest_->has_waiting() && !ingest_->deadline().is_never(); }
    [[nodiscard]] bool has_unread() const { return inbox_->arrivals().pushed() != inbox_->arrivals().popped(); }

    const Parts parts_;
    Exchange exchange_;
    IngestOracle oracle_{parts_.oracle, parts_.id};
    dataplane::topics::HeldCursor cursor_{parts_.topic.writer.view()};
    topics::Ingest* ingest_ = nullptr;
    dataplane::ingest::Inbox* inbox_ = nullptr;
    std::deque<std::vector<std::byte>> packets_;  ///< of the arrivals in the inbox
    std::optional<ExchangeNumbers> newest_;       ///< of those that have arrived since it was last idle
};

}  // namespace bowline::sim
