#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

namespace chaos {

/// The first bytes of a message, which name it without the engine's help. All other bytes follow from them.
struct Label {
    std::uint32_t life = 0;    ///< which start of the sending node
    std::uint32_t lane = 0;    ///< 0: Peer::send; otherwise one of the Senders
    std::uint32_t serial = 0;  ///< counts the lane's accepted messages from 1
    std::uint32_t size = 0;    ///< of the whole message, in bytes
};

/// The message with this label from one node to another. Requires label.size >= sizeof(Label).
inline std::vector<std::byte> make_payload(const Label& label, std::string_view from, std::string_view to) {
    std::vector<std::byte> bytes(label.size);
    std::memcpy(bytes.data(), &label, sizeof label);
    std::uint64_t state = std::hash<std::string_view>{}(from);
    for (const std::uint64_t part : {std::uint64_t{std::hash<std::string_view>{}(to)}, std::uint64_t{label.life},
                                     std::uint64_t{label.lane}, std::uint64_t{label.serial}}) {
        state = (state * 0x9E3779B97F4A7C15U) + part;
    }
    for (std::byte& byte : std::span(bytes).subspan(sizeof label)) {
        state = (state * 6364136223846793005U) + 1442695040888963407U;  // Knuth's generator for MMIX
        byte = static_cast<std::byte>(state >> 56U);
    }
    return bytes;
}

/// All zeros if the message is too short to have one.
inline Label label_of(std::span<const std::byte> bytes) {
    Label label;
    if (bytes.size() >= sizeof label) {
        std::memcpy(&label, bytes.data(), sizeof label);
    }
    return label;
}

inline bool is_intact(const std::vector<std::byte>& bytes, std::string_view from, std::string_view to) {
    const Label label = label_of(bytes);
    return bytes.size() >= sizeof label && label.size == bytes.size() && make_payload(label, from, to) == bytes;
}

}  // namespace chaos
