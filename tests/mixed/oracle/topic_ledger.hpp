#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

class ReaderLedger;

struct Published {
    std::uint64_t id = 0;  ///< unlike a number, it is never used again
    Time time = {};
    std::size_t size = 0;
    std::optional<std::uint64_t> key = {};
    bool retires_key = false;
    bool is_skipped = false;  ///< its number was left out with Publisher::skip()
};

/// A topic from one call of Engine::publish() to its end.
struct Opening {
    enum class State { open, closed, stopped, crashed };

    std::string topic = {};
    std::uint64_t epoch = 0;
    std::vector<Published> messages = {};  ///< from number 1, including those that the journal had
    std::uint64_t first = 1;               ///< the number of its own first message
    std::uint64_t synced = 0;
    State state = State::open;
    Time begin = {};
    Time close_called = kNever;
    Time end = kNever;
    /// The epochs that a recovery has begun, when its journal was served after an unclean end.
    std::vector<std::uint64_t> recovered = {};

    [[nodiscard]] std::uint64_t last() const { return messages.size(); }
    [[nodiscard]] const Published& at(std::uint64_t number) const { return messages.at(number - 1); }
};

/// What one name has published, across its processes, on the topics `FAMILY.*`. One of them is open at a time.
class TopicLedger {
public:
    TopicLedger(Feature& its_feature, std::string its_family, std::string node, bool has_journal);

    /// Checks what the journal has kept ("Rollbacks and epochs" in docs/learn/JOURNAL.md).
    void on_opened(const Publisher& topic);
    /// Sets the message's id and time, and returns its bytes. The send and on_send() follow.
    [[nodiscard]] std::string next_payload(Published& message);
    /// Returns whether the message was accepted.
    bool on_send(SendResult result);
    /// A send that does the work of a poll (R57) can reach a reader before it returns. Its message then counts as sent.
    void on_read(std::uint64_t epoch, std::uint64_t number);
    void on_synced(std::uint64_t last);
    void on_skipped(std::uint64_t count);
    void on_close_called();
    /// Does nothing if no topic is open.
    void on_ended(Opening::State how);
    /// A reader has started in an epoch that no opening has. Returns its opening, or null if no recovery explains it.
    const Opening* on_unknown_epoch(std::string_view topic, std::uint64_t epoch);

    [[nodiscard]] bool has(std::string_view topic) const { return topic.substr(0, topic.find('.')) == family; }
    [[nodiscard]] const std::deque<Opening>& openings() const { return openings_; }
    /// The topic's latest opening, or the latest with that epoch. Null if there is none.
    [[nodiscard]] const Opening* find(std::string_view topic, std::optional<std::uint64_t> epoch = {}) const;
    /// The oldest message that is certain to be in the publisher's memory: it is in the newer half of the history.
    [[nodiscard]] std::uint64_t kept_from(const Opening& opening) const;
    [[nodiscard]] bool is_stopping() const;

    Feature& feature;
    const std::string family;
    const std::string publisher;
    const bool is_journaled;
    PublishOptions options = {.history_bytes = 64U << 10U, .hold_limit = kHoldLimit, .keys_max = 64};
    std::vector<ReaderLedger*> readers;

private:
    void record_send();

    std::deque<Opening> openings_;
    std::optional<Published> being_sent_;  ///< and not recorded yet
    std::uint64_t last_id_ = 0;
};

}  // namespace bowline::mixed
