#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

/// Where an exchange's datagram has its sequence number, its count of messages and its session. Pure; any thread.
namespace bowline::dataplane::ingest {

/// No line carries a longer one.
inline constexpr std::size_t kDatagramMax = 9216;
/// A larger number is malformed, so that sums of numbers cannot overflow.
inline constexpr std::uint64_t kNumberMax = std::uint64_t{1} << 62U;

struct Field {
    std::uint16_t offset = 0;
    std::uint8_t width = 0;  ///< bytes; 0: there is no such field. Only a session is wider than 8
    bool is_big_endian = false;
    bool is_from_one = false;  ///< of a number: 0 marks a datagram that is outside the sequence
};

struct Format {
    enum class Kind : std::uint8_t { none, custom, moldudp64, mdp3, eobi, opra, iex_tp, pitch, xdp, miax, memx };

    Kind kind = Kind::none;
    Field number = {};  ///< with `custom`, like the next two
    Field count = {};
    Field session = {};

    /// Whether some of its datagrams may have no number, by which their copies could be recognized.
    [[nodiscard]] bool has_unsequenced() const {
        return kind == Kind::none || kind == Kind::custom || kind == Kind::pitch || kind == Kind::xdp ||
               kind == Kind::miax;
    }
};

/// A datagram uses up the numbers from `number` to before end().
struct Header {
    std::uint64_t session = 0;  ///< only compared; 0 if the format has none
    std::uint64_t number = 0;
    std::uint32_t count = 1;         ///< 0: a heartbeat, which says that `number` comes next
    bool is_retransmission = false;  ///< it says nothing about where its line has got to
    bool is_reset = false;           ///< the numbers begin anew with this one
    bool is_unsequenced = false;     ///< it is outside the sequence. Its number and count are 0

    [[nodiscard]] std::uint64_t end() const { return number + count; }
    [[nodiscard]] bool is_heartbeat() const { return count == 0; }
};

}  // namespace bowline::dataplane::ingest
