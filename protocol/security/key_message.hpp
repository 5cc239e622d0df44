#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/security/primitives.hpp"
#include "protocol/wire/envelope.hpp"

namespace bowline::protocol {

/// A message of the key exchange (§10.2 of docs/PROTOCOL.md). All have one size, so a stranger
/// gets no more bytes back than it sent.
struct KeyMessage {
    enum class Type : std::uint8_t {
        init = 1,  ///< the first Noise message
        response,  ///< the second
        retry,     ///< the INIT may be a replay: send it again with this ticket
        lost,      ///< the sender has no keys for this session
        refusal,   ///< keys or levels differ; only ever logged
    };
    using Bytes = std::array<std::byte, wire::kKeyMessageBytes>;
    /// In `max_packet`, this has the meaning of wire::kAdvertises. Older releases accept a new value in no other field.
    static constexpr std::uint16_t kAdvertises = 1;

    /// Safe on any input. Only a RESPONSE may have more bytes behind it.
    [[nodiscard]] static std::optional<KeyMessage> decode(ByteView payload);
    [[nodiscard]] Bytes encode() const;

    Type type = Type::refusal;
    Security level = Security::none;  ///< the sender's
    bool wants_hello = false;         ///< INIT: the sender also needs an association
    std::uint32_t session = 0;        ///< the initiator's id; in LOST the unknown one
    std::uint64_t ticket = 0;
    std::uint64_t stamp = 0;           ///< INIT: above the sender's earlier ones; RESPONSE: its latest
    std::uint16_t max_packet = 0;      ///< as in a HELLO; for `bowline doctor`
    std::array<std::byte, 54> body{};  ///< the Noise message; RETRY: the ticket that was turned down
    std::array<std::byte, 16> mac{};
};

/// Signs and checks the key messages of one pair of nodes, with keys that only these two can derive. A stranger's
/// message therefore costs an HMAC and never an X25519 operation. Sessions do not depend on these keys.
class PairMac {
public:
    /// Returns nullopt if `peer_key` is of low order.
    [[nodiscard]] static std::optional<PairMac> make(std::string_view own_name, const PrivateKey& own_key,
                                                     std::string_view peer_name, const PublicKey& peer_key);
    void sign(KeyMessage& message) const;
    [[nodiscard]] bool verifies(const KeyMessage& message) const;

private:
    Secret sending_;
    Secret receiving_;
};

}  // namespace bowline::protocol
