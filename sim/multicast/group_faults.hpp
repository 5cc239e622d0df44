#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sim/clock.hpp"

namespace bowline::sim {

/// What a link does to datagrams for a group, on top of what it does to all frames. Shares are in parts per million.
struct GroupFaults {
    std::array<std::uint32_t, 2> line_loss{};  ///< A and B, drawn for each receiver
    std::uint32_t shared_loss = 0;             ///< drawn once for all receivers of a frame
    Duration line_b_delay;
};

/// New values for those. Unset ones stay.
struct GroupChange {
    std::optional<std::uint32_t> multicast_loss;  ///< both lines, unless one of the next two is set
    std::optional<std::uint32_t> line_a_loss;
    std::optional<std::uint32_t> line_b_loss;
    std::optional<std::uint32_t> shared_loss;
    std::optional<Duration> line_b_delay;
    bool operator==(const GroupChange&) const = default;

    void apply(GroupFaults& to) const;
    /// nullptr unless `key` is that of a share in scenario files.
    [[nodiscard]] std::optional<std::uint32_t>* share_named(std::string_view key);
    /// As in a scenario file, each key behind a space.
    [[nodiscard]] std::string text() const;
};

}  // namespace bowline::sim
