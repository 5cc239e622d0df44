#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "dataplane/port.hpp"

namespace bowline::dataplane {

/// A Port whose type is not known, for diagnosis and tests. Never on the way of a message.
class AnyPort {
public:
    static constexpr PortTraits kTraits{};

    virtual ~AnyPort() = default;

    virtual std::uint16_t rx_burst(Packet** packets, std::uint16_t count) = 0;
    virtual std::uint16_t tx_burst(Packet** packets, std::uint16_t count) = 0;
    virtual Packet* alloc() = 0;
    virtual void free(Packet* packet) = 0;
    virtual void free_bulk(Packet** packets, std::uint32_t count) = 0;
    virtual void ref(Packet* packet) = 0;
    virtual bool exclusive(Packet* packet) = 0;
    virtual RxFrame rx_frame(Packet* packet) = 0;
    virtual std::byte* payload(Packet* packet) = 0;
    [[nodiscard]] virtual std::uint32_t payload_capacity() const = 0;
    virtual void seal(Packet* packet, std::uint32_t header_bytes, std::uint32_t payload_bytes) = 0;
    virtual void seal_with_checksum(Packet* packet, std::uint32_t header_bytes, std::uint32_t payload_bytes) = 0;
    [[nodiscard]] virtual bool checksum_offload() const = 0;
};

static_assert(Port<AnyPort>);

/// The AnyPort that is a P.
template <Port P>
class AnyPortOf final : public AnyPort {
public:
    /// The arguments go to P.
    template <typename... Args>
    explicit AnyPortOf(Args&&... args) : port_(std::forward<Args>(args)...) {}

    std::uint16_t rx_burst(Packet** packets, std::uint16_t count) override { return port_.rx_burst(packets, count); }
    std::uint16_t tx_burst(Packet** packets, std::uint16_t count) override { return port_.tx_burst(packets, count); }
    Packet* alloc() override { return port_.alloc(); }
    void free(Packet* packet) override { port_.free(packet); }
    void free_bulk(Packet** packets, std::uint32_t count) override { port_.free_bulk(packets, count); }
    void ref(Packet* packet) override { port_.ref(packet); }
    bool exclusive(Packet* packet) override { return port_.exclusive(packet); }
    RxFrame rx_frame(Packet* packet) override { return port_.rx_frame(packet); }
    std::byte* payload(Packet* packet) override { return port_.payload(packet); }
    [[nodiscard]] std::uint32_t payload_capacity() const override { return port_.payload_capacity(); }
    void seal(Packet* packet, std::uint32_t header_bytes, std::uint32_t payload_bytes) override {
        port_.seal(packet, header_bytes, payload_bytes);
    }
    void seal_with_checksum(Packet* packet, std::uint32_t header_bytes, std::uint32_t payload_bytes) override {
        port_.seal_with_checksum(packet, header_bytes, payload_bytes);
    }
    [[nodiscard]] bool checksum_offload() const override { return port_.checksum_offload(); }

    [[nodiscard]] P& port() { return port_; }

private:
    P port_;
};

}  // namespace bowline::dataplane
