#include "sim/ingest/exchange.hpp"

#include <algorithm>

#include "protocol/wire/bytes.hpp"
#include "sim/content.hpp"

namespace bowline::sim {

namespace {

constexpr std::size_t kMoldNumberOffset = 14;  // of its lower half
constexpr std::size_t kMoldCountOffset = 18;
constexpr std::size_t kMoldHeaderBytes = 20;
constexpr std::uint16_t kMoldMessages = 2;

}  // namespace

ExchangeNumbers ExchangeNumbers::of(std::span<const std::byte> datagram) {
    const std::uint64_t first = protocol::wire::load_be32(&datagram[kMoldNumberOffset]);
    return {protocol::wire::load_le64(datagram.data()), first,
            first + protocol::wire::load_be16(&datagram[kMoldCountOffset])};
}

Exchange::Exchange(const ExchangeScript& script, protocol::Duration since, protocol::Random random)
    : script_(script), random_(random) {
    for (std::uint64_t place = 0; place <= script.datagrams; ++place) {
        const bool is_lost = script.lose != 0 && (place + 1) % script.lose == 0 && place != script.datagrams;
        for (std::uint16_t line = 0; line != 2 && !is_lost; ++line) {
            const protocol::Duration at =
                script.every * static_cast<std::int64_t>(place + 1) + script.lag * std::int64_t{line};
            if (at >= since && random_.below(100) >= script.loss) {
                coming_.emplace(at, Copy{datagram_at(place), line});
            }
        }
    }
}

std::vector<std::byte> Exchange::datagram_at(std::uint64_t place) const {
    const std::uint64_t session = std::min(place, script_.datagrams - 1) / session_datagrams_;
    const std::uint64_t number = 1 + (place - session * session_datagrams_) * kMoldMessages;
    std::vector<std::byte> bytes(place == script_.datagrams ? kMoldHeaderBytes : script_.size);
    protocol::wire::store_le64(bytes.data(), session);
    protocol::wire::store_be32(&bytes[kMoldNumberOffset], static_cast<std::uint32_t>(number));
    if (place != script_.datagrams) {  // the first message is empty
        const std::span<std::byte> second = std::span(bytes).subspan(ExchangeScript::kBytesMin);
        protocol::wire::store_be16(&bytes[kMoldCountOffset], kMoldMessages);
        protocol::wire::store_be16(&bytes[kMoldHeaderBytes + 2], static_cast<std::uint16_t>(second.size()));
        fill_content({.incarnation = session, .number = number}, second);
    }
    return bytes;
}

void Exchange::on_request(protocol::Duration now, std::span<const std::byte> request) {
    const ExchangeNumbers wanted = ExchangeNumbers::of(request);
    const std::uint64_t place = wanted.session * session_datagrams_ + (wanted.first - 1) / kMoldMessages;
    if (place < script_.datagrams && random_.below(100) >= script_.loss) {
        coming_.emplace(now + protocol::Duration::us(50), Copy{datagram_at(place), 2});
    }
}

}  // namespace bowline::sim
