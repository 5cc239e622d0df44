#include "sim/forger.hpp"

#include <algorithm>

#include "protocol/wire/envelope.hpp"

namespace bowline::sim {

namespace wire = protocol::wire;

namespace {

enum class Trick : std::uint8_t { alter, alter_header, truncate, replay, redirect, splice, strip, count };

}  // namespace

void Forger::flip_bit(std::span<std::byte> bytes) {
    const std::uint64_t bit = random_.below(8 * bytes.size());
    bytes[bit / 8] ^= std::byte{1} << (bit % 8);
}

Forger::Datagram Forger::forge(Datagram seen) {
    std::vector<Datagram>& alike = wire::is_key_message(seen.payload) ? key_messages_ : packets_;
    (alike.size() < kRemembered ? alike.emplace_back() : alike[random_.below(kRemembered)]) = seen;
    const std::vector<Datagram>& stock = !key_messages_.empty() && random_.below(3) == 0 ? key_messages_ : alike;
    const Datagram& old = stock[random_.below(stock.size())];

    std::vector<std::byte>& bytes = seen.payload;
    switch (static_cast<Trick>(random_.below(static_cast<std::uint64_t>(Trick::count)))) {
        case Trick::alter:
            flip_bit(bytes);
            break;
        case Trick::alter_header:
            flip_bit(std::span(bytes).first(wire::kHeaderBytes));
            break;
        case Trick::truncate: {
            // With or without the trailer.
            const auto end = bytes.end() - static_cast<std::ptrdiff_t>(random_.below(2) * wire::kTrailerBytes);
            const auto kept =
                static_cast<std::ptrdiff_t>(random_.below(static_cast<std::uint64_t>(end - bytes.begin())));
            bytes.erase(bytes.begin() + kept, end);
            break;
        }
        case Trick::redirect:
            seen.to = static_cast<NodeId>(random_.below(nodes_));
            seen.from = static_cast<NodeId>((seen.to + 1 + random_.below(nodes_ - 1)) % nodes_);
            break;
        case Trick::splice:
            std::copy_n(old.payload.begin(), wire::kHeaderBytes, bytes.begin());
            break;
        case Trick::strip:
            bytes.resize(bytes.size() - wire::kTrailerBytes);
            flip_bit(bytes);
            bytes[0] = std::byte{wire::kMagicVersion};
            break;
        case Trick::replay:
        case Trick::count:
            return old;
    }
    return seen;
}

}  // namespace bowline::sim
