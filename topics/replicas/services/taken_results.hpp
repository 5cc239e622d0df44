#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "dataplane/control_messages.hpp"
#include "journal/format.hpp"
#include "protocol/topics/records.hpp"
#include "topics/replicas/services/last_results.hpp"

namespace bowline::topics::replicas {

/// One service's results in a leader's log, committed or not. It has the checksums of the latest, with which it
/// compares the copies that other instances send.
class TakenResults {
public:
    static constexpr std::size_t kCompared = 1024;

    /// As Summary::is_latest(), but for the whole log.
    [[nodiscard]] bool is_latest(std::uint64_t input) const { return input == input_ || input == 0 || input_ == 0; }
    /// nullptr until begin() has been called for that input. An unknown input counts as the latest one.
    [[nodiscard]] const LastResults* last(std::uint64_t input) const {
        if (is_latest(input)) {
            return &*last_;
        }
        const auto found = earlier_.find(input);
        return found != earlier_.end() ? &found->second : nullptr;
    }
    /// With the committed results of the service's latest input. Only the first call counts. All of the service's
    /// results in the log must be committed by then.
    void begin(std::uint64_t input, const LastResults& committed) {
        if (!last_) {
            input_ = input;
            last_ = committed;
        }
    }
    /// The same for another input, after begin().
    void begin_earlier(std::uint64_t input, const LastResults& committed) {
        if (!is_latest(input)) {
            earlier_.try_emplace(input, committed);
        }
    }

    /// Needs last().
    void add(std::uint64_t input, ResultId id, const std::byte* record) {
        if (input != input_ && input != 0) [[unlikely]] {
            change_input(input);
        }
        last_->add(id);
        count_ = std::exchange(epoch_, id.epoch) == id.epoch ? count_ : 0;
        recent_[count_++ % kCompared] = {id.number, checksum_of(record)};
    }
    /// For a result that is not new: whether the log is known to have another one in its place, or fewer for its cause.
    [[nodiscard]] bool differs(std::uint64_t input, ResultId id, const std::byte* record) const {
        if (!is_latest(input) || id.epoch != epoch_ || count_ == 0) {
            return false;
        }
        const std::size_t split = (count_ - 1) % kCompared + 1;
        const std::span<const Recent> newer = std::span(recent_).first(split);
        const std::span<const Recent> part =
            id.number >= newer.front().number || count_ == split ? newer : std::span(recent_).subspan(split);
        if (part.empty() || id.number < part.front().number || id.number > newer.back().number) {
            return false;
        }
        const auto found = std::ranges::lower_bound(part, id.number, {}, &Recent::number);
        if (found != part.end() && found->number == id.number) {
            return found->checksum != checksum_of(record);
        }
        // A cause without any result may be one of which the other instance was told that they are missing.
        return (found - 1)->number / kNumbersPerCause == id.cause();
    }

    /// After a difference, so that not every result causes an event.
    protocol::Time compare_from;
    /// The nodes that have sent them, or may.
    std::set<dataplane::PeerIndex> instances;

private:
    struct Recent {
        std::uint64_t number = 0;
        std::uint32_t checksum = 0;
    };

    [[gnu::cold, gnu::noinline]] void change_input(std::uint64_t input) {
        if (input_ != 0) {
            auto entry = earlier_.extract(input);
            entry.key() = input_;
            std::swap(entry.mapped(), *last_);
            earlier_.insert(std::move(entry));
            count_ = 0;
        }
        input_ = input;
    }
    /// Of the key and the message.
    [[nodiscard]] static std::uint32_t checksum_of(const std::byte* record) {
        const protocol::topics::RecordWord word = protocol::topics::word_of(record);
        return journal::crc32c({record, word.message_offset() + word.length()});
    }

    std::uint64_t input_ = 0;  ///< of the latest result that has one
    std::optional<LastResults> last_;
    std::map<std::uint64_t, LastResults> earlier_;  ///< by input
    std::uint64_t epoch_ = 0;                       ///< of the recent ones
    std::size_t count_ = 0;
    std::array<Recent, kCompared> recent_ = {};
};

}  // namespace bowline::topics::replicas
