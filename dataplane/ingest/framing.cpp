#include "dataplane/ingest/framing.hpp"

#include <algorithm>

#include "dataplane/ingest/read_header.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::ingest {

namespace {

/// A field with no width is one that the format lacks.
struct Framing {
    std::size_t header_bytes = 0;
    Field length = {};               ///< of a message, counted from where that begins
    bool length_has_itself = false;  ///< the length is that of the whole message, and not of what follows the field
    Field number = {};               ///< this and the rest are in the header
    Field count = {};
    Field size = {};           ///< of the datagram or of its messages
    Field stream_offset = {};  ///< of the first message, in the bytes of all messages of the session
    Field type = {};           ///< of a message, if only those of kNumberedType use up a number
};

constexpr std::uint64_t kNumberedType = 3;

/// read_header.hpp names the specifications.
std::optional<Framing> framing_of(const Format& format, std::span<const std::byte> datagram) {
    switch (format.kind) {
        case Format::Kind::moldudp64:
            return Framing{.header_bytes = 20, .length = {0, 2, true}, .number = {10, 8, true}, .count = {18, 2, true}};
        case Format::Kind::iex_tp:
            return Framing{.header_bytes = 40,
                           .length = {0, 2},
                           .number = {24, 8},
                           .count = {14, 2},
                           .size = {12, 2},
                           .stream_offset = {16, 8}};
        case Format::Kind::pitch:
            return Framing{.header_bytes = 8,
                           .length = {0, 1},
                           .length_has_itself = true,
                           .number = {4, 4},
                           .count = {2, 1},
                           .size = {0, 2}};
        case Format::Kind::xdp:
            return Framing{.header_bytes = 16,
                           .length = {0, 2},
                           .length_has_itself = true,
                           .number = {4, 4},
                           .count = {3, 1},
                           .size = {0, 2}};
        case Format::Kind::miax:  // each message has a header of its own
            return Framing{.length = {8, 2}, .length_has_itself = true, .type = {10, 1}};
        case Format::Kind::memx: {
            const std::uint16_t count_at = datagram.size() > 1 ? protocol::wire::load_u8(&datagram[1]) : 0;
            return Framing{.header_bytes = std::max<std::size_t>(count_at, 18) + 2,
                           .length = {0, 2, true},
                           .number = {10, 8, true},
                           .count = {count_at, 2, true}};
        }
        default:
            return std::nullopt;
    }
}

/// The offset behind the first `count` numbered messages, if that is in the datagram.
std::optional<std::size_t> end_of_messages(const Framing& framing, std::span<const std::byte> datagram,
                                           std::uint64_t count) {
    const std::size_t prefix =
        std::max<std::size_t>(framing.length.offset + framing.length.width, framing.type.offset + framing.type.width);
    std::size_t end = framing.header_bytes;
    while (count != 0 && end + prefix <= datagram.size()) {
        const std::span<const std::byte> message = datagram.subspan(end);
        const std::size_t bytes =
            formats::read_field(framing.length, message) + (framing.length_has_itself ? 0 : prefix);
        if (bytes < prefix) {
            return std::nullopt;
        }
        end += bytes;
        count -= framing.type.width == 0 || formats::read_field(framing.type, message) == kNumberedType ? 1U : 0U;
    }
    return count == 0 && end <= datagram.size() ? std::optional(end) : std::nullopt;
}

/// It wraps around, so `more` can be the negation of an amount.
void add_to_field(const Field& field, std::span<std::byte> datagram, std::uint64_t more) {
    std::uint64_t value = formats::read_field(field, datagram) + more;
    for (std::size_t i = 0; i < field.width; ++i, value >>= 8U) {
        datagram[field.offset + (field.is_big_endian ? field.width - 1 - i : i)] = static_cast<std::byte>(value);
    }
}

}  // namespace

std::optional<Datagram> trimmed(const Format& format, const Datagram& datagram, std::uint64_t first,
                                std::span<std::byte> out) {
    const std::span<const std::byte> bytes = datagram.bytes;
    BOWLINE_DCHECK(datagram.header.number < first && first < datagram.header.end() && bytes.size() <= out.size());
    const std::uint64_t count = first - datagram.header.number;
    const std::optional<Framing> framing = framing_of(format, bytes);
    const std::optional<std::size_t> cut = framing ? end_of_messages(*framing, bytes, count) : std::nullopt;
    if (!framing || !cut) {
        return std::nullopt;
    }
    const std::uint64_t removed = *cut - framing->header_bytes;
    std::copy_n(bytes.data() + *cut, bytes.size() - *cut, std::copy_n(bytes.data(), framing->header_bytes, out.data()));
    out = out.first(bytes.size() - removed);
    add_to_field(framing->number, out, count);
    add_to_field(framing->count, out, 0 - count);
    add_to_field(framing->size, out, 0 - removed);
    add_to_field(framing->stream_offset, out, removed);

    // A number may have wrapped, or a length may have reached beyond the size in the header.
    const std::optional<Header> header = read_header(format, out);
    if (!header || header->number != first || header->end() != datagram.header.end()) {
        return std::nullopt;
    }
    return Datagram{out, *header, datagram.at, datagram.stamp_ns, datagram.line};
}

}  // namespace bowline::dataplane::ingest
