#include "sim/ingest/ingest_oracle.hpp"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include <fmt/core.h>

namespace bowline::sim {

IngestOracle::IngestOracle(TopicOracle& topics, LogId id) : topics_(topics), id_(id) {
    const LogRecord& log = topics_.logs_[id - 1];
    if (const auto last = log.messages.rbegin(); last != log.messages.rend() && last->second.datagram != nullptr) {
        last_ = ExchangeNumbers::of(last->second.datagram->bytes);
        may_lack_last_ = topics_.check_missing(log, {last->first, last->first}).empty();
    }
}

void IngestOracle::on_record(std::uint64_t number, const std::byte* record) {
    const protocol::topics::RecordWord word = protocol::topics::word_of(record);
    const std::span bytes(record + word.message_offset(), word.length());
    const protocol::topics::Notices notices = protocol::topics::Notices::of(record);
    topics_.on_publish(id_, number, bytes.size(), std::nullopt);
    LogRecord& log = topics_.logs_[id_ - 1];
    MessageRecord& message = log.messages[number];
    message.datagram = std::make_shared<DatagramRecord>(DatagramRecord{{bytes.begin(), bytes.end()}, notices});
    const ExchangeNumbers numbers = ExchangeNumbers::of(bytes);
    if (const std::string wrong = check(numbers, notices); !wrong.empty()) {
        topics_.fail(log.node, fmt::format("message {} of {} has the exchange's number {} of session {}, {}", number,
                                           log.name, numbers.first, numbers.session, wrong));
    }
    last_ = numbers;
    may_lack_last_ = false;
}

std::string IngestOracle::check(const ExchangeNumbers& numbers, const protocol::topics::Notices& notices) const {
    using Kind = protocol::topics::Notice::Kind;
    if (!last_) {
        const bool tells_first = std::ranges::any_of(notices, [&](const protocol::topics::Notice& it) {
            return (it.kind == Kind::start || it.kind == Kind::restart) && it.first == numbers.first;
        });
        return tells_first ? "" : "and nothing says that the feed begins there";
    }
    if (may_lack_last_) {  // it may then report too much, but never too little
        const bool skips = std::pair(numbers.session, numbers.first) > std::pair(last_->session, last_->end);
        return skips && notices.empty() ? "and nothing says that earlier ones may be missing" : "";
    }
    std::uint64_t next = last_->end;
    bool has_restarted = false;
    for (const protocol::topics::Notice& notice : notices) {
        if (notice.kind == Kind::incomplete && notice.first == next) {
            continue;  // the Exchange marks the end of no session
        }
        const bool is_gap = notice.kind == Kind::gap;
        if (is_gap ? notice.first != next : notice.first != 1 || notice.last + 1 != next) {
            return fmt::format("after a {} with {} and {}, where {} is due", is_gap ? "gap" : "restart", notice.first,
                               notice.last, next);
        }
        next = is_gap ? notice.last + 1 : notice.first;
        has_restarted = has_restarted || !is_gap;
    }
    if (has_restarted ? numbers.session <= last_->session : numbers.session != last_->session) {
        return fmt::format("after session {}, {} a restart", last_->session, has_restarted ? "with" : "without");
    }
    return numbers.first == next ? "" : fmt::format("where {} is due", next);
}

/// A single datagram does not prove that a session has begun.
void IngestOracle::on_idle(const ExchangeNumbers& newest) {
    if (!last_ || (last_->session == newest.session && last_->end < newest.end && !may_lack_last_)) {
        topics_.fail(
            topics_.logs_[id_ - 1].node,
            fmt::format("its ingest has neither published nor reported the exchange's number {}", newest.end - 1));
    }
}

std::string IngestOracle::on_item(const LogRecord& log, protocol::topics::Notices& told, const topics::Item& item) {
    if (item.is_notice()) {
        if (const auto notice = protocol::topics::notice_of(item.event_kind(), item.number, item.second);
            notice && item.size == 0) {
            told.add(*notice);
        }
        return {};
    }
    const auto sent = item.is_message() ? log.messages.find(item.number) : log.messages.end();
    const bool is_datagram = sent != log.messages.end() && sent->second.datagram != nullptr;
    const protocol::topics::Notices due = is_datagram ? sent->second.datagram->notices : protocol::topics::Notices();
    return std::exchange(told, {}) == due || item.kind == topics::Item::Kind::started ||
                   item.kind == topics::Item::Kind::rewound || item.kind == topics::Item::Kind::refused
               ? ""
               : fmt::format("it is not told the exchange's gaps and restarts that come before {}", item.number);
}

}  // namespace bowline::sim
