#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/time.hpp"
#include "protocol/topics/permissions.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::topics::replicas {

/// A service's results are submitted under this and its name. No node's name has a space.
inline constexpr std::string_view kServicePrefix = "service ";
inline constexpr std::size_t kServiceNameMax = 63 - kServicePrefix.size();
/// A result's number is its cause times this, plus its place among the results of that cause, counted from 1.
inline constexpr std::uint64_t kNumbersPerCause = 1'000'000;
inline constexpr std::uint64_t kCauseMax = 4'000'000'000'000;
/// The id of a service's input is a hash of that topic's name. 0: the input is not known.
inline constexpr std::uint64_t kInputIdMax = (std::uint64_t{1} << 48U) - 1;
/// Added to the stamp of a result whose cause is not of the epoch that the last `submitter_start` has named.
inline constexpr std::uint64_t kStampOfOtherEpoch = std::uint64_t{1} << 62U;
/// The withdrawn ranges that a leader leaves out after one start.
inline constexpr std::size_t kSkippedRangesMax = 32'768;

/// A service's own log has each result's number in place of a timestamp, possibly with kStampOfOtherEpoch.
[[nodiscard]] inline std::uint64_t result_number_of(const std::byte* record) {
    return static_cast<std::uint64_t>(*protocol::topics::stamp_of(record));
}

/// What a submitter asks of its leaders. It has at most one of the two. With either, each of its records has a stamp.
struct Terms {
    [[nodiscard]] bool expires() const { return expire_after != protocol::Duration(); }
    [[nodiscard]] bool is_service() const { return !service.empty(); }
    [[nodiscard]] bool is_plain() const { return !expires() && !is_service(); }
    [[nodiscard]] bool are_permitted(const protocol::topics::Permissions& rules, std::string_view node,
                                     std::string_view topic) const {
        return is_service() ? rules.may_serve(node, topic, service) : rules.may_submit(node, topic);
    }

    protocol::Duration expire_after = {};  ///< the stamp is the time of the send (R42)
    std::string service = {};              ///< the stamp is the result's number (R43)
};

}  // namespace bowline::topics::replicas
