#include <array>
#include <cstddef>
#include <memory>
#include <span>

#include <gtest/gtest.h>

#include "protocol/random.hpp"
#include "sim/clock.hpp"
#include "sim/network.hpp"
#include "sim/packet_pool.hpp"
#include "sim/sim_port.hpp"
#include "tests/dataplane/conformance/conformance.hpp"

namespace bowline::dataplane::test {
namespace {

class SimRig final : public Rig {
public:
    explicit SimRig(const sim::SimPortConfig& config) : ends_{End(*this, config, 0), End(*this, config, 1)} {}

    AnyPort& port(std::size_t end) override { return ends_[end].port; }
    [[nodiscard]] wire::Endpoints way_from(std::size_t end) const override {
        const auto from = static_cast<sim::NodeId>(end);
        const auto to = static_cast<sim::NodeId>(1 - end);
        return {sim::Network::mac_of(from),
                sim::Network::mac_of(to),
                sim::Network::ip_of(from),
                sim::Network::ip_of(to),
                7727,
                7727};
    }
    void advance() override {
        while (!clock_.empty()) {
            network_.arrive(clock_.pop().subject);
        }
        for (End& end : ends_) {
            end.port.port().advance(clock_.now());
        }
    }

private:
    struct End final : sim::FrameSink {
        End(SimRig& rig, const sim::SimPortConfig& config, sim::NodeId node) : port(config, pool, rig.network_, node) {
            pool.reset(kPoolPackets);
            rig.network_.attach(node, *this);
        }
        void on_frame(std::span<const std::byte> frame) override { port.port().receive(frame); }

        sim::PacketPool pool;
        AnyPortOf<sim::SimPort> port;
    };

    sim::Clock clock_;
    sim::Network network_{clock_, protocol::Random(1), 2};
    std::array<End, 2> ends_;
};

RigKind sim_kind(const char* name, const sim::SimPortConfig& config) {
    return {name, [config] { return std::make_unique<SimRig>(config); }};
}

INSTANTIATE_TEST_SUITE_P(Sim, PortConformance,
                         testing::Values(sim_kind("ThatCopies", {}),
                                         sim_kind("ThatHoldsPackets",
                                                  {.tx_ring = Rig::kRingPackets, .tx_hold = sim::Duration::us(1)})),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace bowline::dataplane::test
