#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include "bowline/batch.h"
#include "python/native/object.hpp"

namespace bowline::python {

/// How requests and replies begin: see include/bowline/request.hpp. The id follows.
inline constexpr std::string_view kRequestMark = "\377BLQ";
inline constexpr std::string_view kReplyMark = "\377BLR";
inline constexpr std::size_t kCallHeaderBytes = 12;

/// A message or an event that the program has yet to get. It refers to no Peer, which would keep the engine from
/// ending.
struct Record {
    bowline_batch_entry entry;
    std::uint64_t serial;  ///< counts the items that its lane has collected, from 1
    Ref data;              ///< of a message
    Ref topic;
    Ref submitter;
    std::int64_t submission_time_ns = 0;

    [[nodiscard]] bool is_message() const { return entry.kind == BOWLINE_BATCH_MESSAGE; }
    [[nodiscard]] bool has(bowline_batch_flag flag) const {
        return (entry.flags & static_cast<std::uint32_t>(flag)) != 0;
    }
    [[nodiscard]] bool is_fragment() const { return entry.remaining != 0 || has(BOWLINE_BATCH_LATER_FRAGMENT); }

    /// The id, if this is a whole unicast message that begins with `mark`.
    [[nodiscard]] std::optional<std::uint64_t> call_id(std::string_view mark) const {
        if (!is_message() || topic || is_fragment() || entry.length < kCallHeaderBytes) {
            return std::nullopt;
        }
        const std::string_view content = content_of(data.get());
        std::uint64_t id = 0;
        std::memcpy(&id, content.data() + mark.size(), sizeof id);
        return content.starts_with(mark) ? std::optional(id) : std::nullopt;
    }
    /// What follows the id.
    [[nodiscard]] Ref call_body() const { return bytes(content_of(data.get()).substr(kCallHeaderBytes)); }
};

}  // namespace bowline::python
