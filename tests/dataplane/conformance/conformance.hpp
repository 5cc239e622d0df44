#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/any_port.hpp"
#include "dataplane/transport.hpp"
#include "protocol/wire/header_template.hpp"
#include "tests/dataplane/conformance/datagrams.hpp"

/// What the engine expects of every transport. To hold a new one to it, write a Rig, and instantiate PortConformance
/// and, if it has a cold half, TransportConformance.
namespace bowline::dataplane::test {

/// Two ends of a transport that reach each other without loss. They have the numbers 0 and 1, as peers too.
class Rig {
public:
    static constexpr std::uint32_t kMtu = 1500;
    static constexpr std::uint32_t kPoolPackets = 1023;
    /// What a rig's rings should hold, if it can choose.
    static constexpr std::uint16_t kRingPackets = 64;

    virtual ~Rig() = default;

    [[nodiscard]] virtual AnyPort& port(std::size_t end) = 0;
    /// The headers of what this end sends to the other.
    [[nodiscard]] virtual wire::Endpoints way_from(std::size_t end) const = 0;
    /// Lets time pass, where that does not happen by itself.
    virtual void advance() {}
    [[nodiscard]] virtual Transport* transport(std::size_t /*end*/) { return nullptr; }
};

struct RigKind {
    std::string name;
    std::function<std::unique_ptr<Rig>()> make;
    bool wakes = false;  ///< its DeviceAlarm can be armed

    friend std::ostream& operator<<(std::ostream& out, const RigKind& kind) { return out << kind.name; }
};

/// Every test also finds that both pools are as full in the end as they were at first.
class PortConformance : public testing::TestWithParam<RigKind> {
protected:
    void SetUp() override;
    void TearDown() override;

    AnyPort& port(std::size_t end) { return rig->port(end); }
    /// The longest datagram that fits the MTU.
    [[nodiscard]] std::size_t longest() const;
    [[nodiscard]] static Bytes datagram(std::size_t from, std::uint32_t number, std::size_t size);
    [[nodiscard]] Packet* packet(std::size_t from, const Bytes& bytes);
    [[nodiscard]] std::vector<Packet*> take_all(std::size_t end);
    /// Lets the sender's port do what it does in passing. Nothing is on its way there.
    void turn(std::size_t from);
    /// Sends in bursts of 32, each after the one before has arrived. The receiver takes `most` at a time.
    std::vector<Arrival> carry(std::size_t from, const std::vector<Bytes>& datagrams, std::uint16_t most = 32);

    std::unique_ptr<Rig> rig;

private:
    std::size_t count_free(std::size_t end);

    std::array<std::size_t, 2> free_at_first_{};
};

class TransportConformance : public PortConformance {
protected:
    Transport& transport(std::size_t end) { return *rig->transport(end); }
};

}  // namespace bowline::dataplane::test
