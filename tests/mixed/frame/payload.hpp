#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace bowline::mixed {

/// Returns a message of at least `size` bytes that names its stream and its id. The other bytes depend on the id.
std::string make_payload(std::string_view stream, std::uint64_t id, std::size_t size = 0);
/// Returns the id if the message belongs to that stream. Throws if it does, but has been changed.
std::optional<std::uint64_t> payload_id(std::string_view stream, std::string_view payload);

inline std::string_view as_text(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

}  // namespace bowline::mixed
