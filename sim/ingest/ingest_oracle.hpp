#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "protocol/topics/notices.hpp"
#include "sim/ingest/exchange.hpp"
#include "sim/topics/topic_oracle.hpp"

namespace bowline::sim {

/// Checks R46 in two halves. An ingest's topic has each of the exchange's numbers once, in a datagram or in a gap, also
/// across the processes that share a journal. And each subscriber is told exactly the notices of each message, right
/// before it. TopicOracle compares the records in journals and recordings.
class IngestOracle {
public:
    /// For the ingest that has just opened the log `id`.
    IngestOracle(TopicOracle& topics, LogId id);

    /// Each record of the topic in turn.
    void on_record(std::uint64_t number, const std::byte* record);
    /// The ingest has nothing left to do. `newest`: the latest datagram that it has been given.
    void on_idle(const ExchangeNumbers& newest);
    /// Each item that a subscriber is handed. Returns what is wrong, or nothing.
    [[nodiscard]] static std::string on_item(const LogRecord& log, protocol::topics::Notices& told,
                                             const topics::Item& item);

private:
    [[nodiscard]] std::string check(const ExchangeNumbers& numbers, const protocol::topics::Notices& notices) const;

    TopicOracle& topics_;
    const LogId id_;
    std::optional<ExchangeNumbers> last_;
    bool may_lack_last_ = false;  ///< the files may have lost that datagram
};

}  // namespace bowline::sim
