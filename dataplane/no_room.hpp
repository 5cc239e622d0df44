#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace bowline::dataplane {

inline constexpr std::string_view kHasNoRoom = " has no room for this node";

/// What a node says of a member that has no peer slot for it. `slots` is 0 if that member has not told its limit.
inline std::string no_room_text(const std::string& who, std::uint16_t slots) {
    return who + std::string(kHasNoRoom) + ": all its " + (slots != 0 ? std::to_string(slots) + " " : "") +
           "peer slots are in use; a dead peer's is free after `retain_time`; otherwise raise `peers_max` there and "
           "restart it";
}

/// Whether a member's refusal is that text, and so the decision of the other end.
inline bool is_no_room_text(std::string_view refusal) { return refusal.contains(kHasNoRoom); }

}  // namespace bowline::dataplane
