#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "sim/network.hpp"

namespace bowline::sim {

/// Keeps every frame that the network hands it.
class RecordingSink final : public FrameSink {
public:
    void on_frame(std::span<const std::byte> frame) override { frames.emplace_back(frame.begin(), frame.end()); }
    std::vector<std::vector<std::byte>> frames;
};

}  // namespace bowline::sim
