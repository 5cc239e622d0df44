#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "dataplane/ingest/format.hpp"

namespace bowline::dataplane::ingest::test {

/// What an exchange puts into one datagram.
struct Contents {
    std::uint64_t session = 1;  ///< for the formats that name their runs
    std::uint64_t number = 1;   ///< of a heartbeat: the next one
    std::uint32_t count = 1;
    std::uint64_t sent_ns = 0;
    std::uint64_t day = 0;  ///< the messages of different days have different bytes
    bool is_end = false;    ///< of the session, in a heartbeat
};

/// Writes datagrams as the specifications describe them. The length and the bytes of a message follow from its number.
class Encoder {
public:
    [[nodiscard]] static std::vector<std::byte> encode(Format::Kind kind, const Contents& it) {
        Encoder body;
        for (std::uint64_t number = it.number; number != it.number + it.count; ++number) {
            body.add_message(kind, number, it.day);
        }
        Encoder out;
        out.add_header(kind, it, body.bytes_.size());
        out.bytes_.insert(out.bytes_.end(), body.bytes_.begin(), body.bytes_.end());
        return out.bytes_;
    }

private:
    static constexpr std::uint64_t kSecond = 1'000'000'000;

    static std::uint64_t size_of(std::uint64_t number) { return 8 + number % 2 * 3; }

    Encoder& little(std::uint64_t value, std::size_t width) {
        for (; width != 0; --width, value >>= 8U) {
            bytes_.push_back(static_cast<std::byte>(value));
        }
        return *this;
    }
    Encoder& big(std::uint64_t value, std::size_t width) {
        little(value, width);
        std::reverse(bytes_.end() - static_cast<std::ptrdiff_t>(width), bytes_.end());
        return *this;
    }

    void add_message(Format::Kind kind, std::uint64_t number, std::uint64_t day) {
        using enum Format::Kind;
        const std::uint64_t size = size_of(number);
        if (kind == moldudp64 || kind == memx) {
            big(size, 2);
        } else if (kind == iex_tp) {
            little(size, 2);
        } else if (kind == pitch) {
            little(1 + size, 1);
        } else if (kind == xdp) {
            little(4 + size, 2).little(100, 2);
        } else if (kind == miax) {
            little(number, 8).little(12 + size, 2).little(3, 1).little(1, 1);
        } else {
            little(0x206B43, 3);
        }
        little(day << 32U | number, size);
    }

    void add_header(Format::Kind kind, const Contents& it, std::size_t body) {
        using enum Format::Kind;
        const bool is_heartbeat = it.count == 0;
        if (kind == moldudp64) {
            little(it.session, 10).big(it.number, 8).big(it.is_end ? 0xFFFF : it.count, 2);
        } else if (kind == memx) {
            little(it.is_end ? 1 : is_heartbeat ? 0 : 2, 1).little(18, 1).big(it.session, 8);
            is_heartbeat ? big(it.number - 1, 8) : big(it.number, 8).big(it.count, 2);
        } else if (kind == iex_tp) {
            const std::uint64_t offset = (it.number - 1) * 10 + it.number / 2 * 3;
            little(0x80030001, 4).little(1, 4).little(it.session, 4).little(body, 2).little(it.count, 2);
            little(offset, 8).little(it.number, 8).little(it.sent_ns, 8);
        } else if (kind == pitch) {
            little(8 + body, 2).little(it.count, 1).little(1, 1).little(it.number, 4);
        } else if (kind == xdp) {
            little(16 + body, 2).little(is_heartbeat ? 1 : 11, 1).little(it.count, 1).little(it.number, 4);
            little(it.sent_ns / kSecond, 4).little(it.sent_ns % kSecond, 4);
        } else if (kind == miax && is_heartbeat) {
            little(it.number - 1, 8).little(12, 2).little(it.is_end ? 2 : 0, 1).little(1, 1);
        } else if (kind == opra) {
            little(6, 1).big(21 + (is_heartbeat ? 3 : body), 2).big(0x4F2000, 3);
            big(it.number - (is_heartbeat ? 1 : 0), 4).little(std::max(it.count, 1U), 1);
            big(it.sent_ns / kSecond, 4).big(it.sent_ns % kSecond, 4).little(0, 2).big(0x4F484E, is_heartbeat ? 3 : 0);
        }
    }

    std::vector<std::byte> bytes_;
};

}  // namespace bowline::dataplane::ingest::test
