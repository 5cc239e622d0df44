#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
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

    /// Needs begin().
    [[nodiscard]] const LastResults& last() const { return *last_; }
    /// Only the first call counts. All of the service's results in the log must be committed by then.
    void begin(const LastResults& committed) { last_ = last_.value_or(committed); }

    void add(ResultId id, const std::byte* record) {
        last_->add(id);
        count_ = std::exchange(epoch_, id.epoch) == id.epoch ? count_ : 0;
        recent_[count_++ % kCompared] = {id.number, checksum_of(record)};
    }
    /// For a result that is not new: whether the log is known to have another one in its place, or fewer for its cause.
    [[nodiscard]] bool differs(ResultId id, const std::byte* record) const {
        if (id.epoch != epoch_ || count_ == 0) {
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

    /// Of the key and the message.
    [[nodiscard]] static std::uint32_t checksum_of(const std::byte* record) {
        const protocol::topics::RecordWord word = protocol::topics::word_of(record);
        return journal::crc32c({record, word.message_offset() + word.length()});
    }

    std::optional<LastResults> last_;
    std::uint64_t epoch_ = 0;  ///< of the recent ones
    std::size_t count_ = 0;
    std::array<Recent, kCompared> recent_ = {};
};

}  // namespace bowline::topics::replicas
