// The input is the text form of an ingest on one line, followed by datagrams. Each has a byte that chooses its line and
// the time before it, and a byte with its size. A third or later line carries retransmissions. If the first byte is
// odd, the first numbered datagram is the last of a journal.
//
// Neither a header's reader nor the framing reads beyond a datagram. Each of the exchange's numbers is in one published
// datagram or in a gap, in order, and any repeat is marked. Error messages are printable.

#include "engine/config/ingest.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "../dataplane/ingest/arbitration.hpp"
#include "bowline/config.hpp"
#include "dataplane/ingest/framing.hpp"
#include "dataplane/ingest/read_header.hpp"
#include "protocol/printable.hpp"
#include "target.hpp"

namespace bowline::dataplane::ingest {
namespace {

/// Whatever arrives, each number of a run is in one datagram or gap, in order.
void check_decisions(const std::vector<test::Arbitration::Decision>& decisions, std::optional<std::uint64_t> next) {
    for (const test::Arbitration::Decision& it : decisions) {
        if (it.kind == Arbiter::Step::Kind::publish) {
            BOWLINE_CHECK(!next || (it.first + it.repeated == *next && (it.first == it.last || it.last > *next)));
        } else if (it.kind == Arbiter::Step::Kind::gap) {
            BOWLINE_CHECK(next == it.first && it.first <= it.last);
        }
        next = it.kind == Arbiter::Step::Kind::restart ? it.first
                                                       : it.last + (it.kind == Arbiter::Step::Kind::gap ? 1 : 0);
    }
}

/// Cutting at two places in turn gives what cutting at the second gives.
void try_framing(const Format& format, const Datagram& whole, std::size_t choice) {
    const std::uint64_t first = whole.header.number + 1 + choice % (whole.header.count - 1);
    std::vector<std::byte> once(whole.bytes.size());
    const std::optional<Datagram> rest = trimmed(format, whole, first, once);
    if (!rest) {
        return;
    }
    BOWLINE_CHECK(rest->bytes.size() < whole.bytes.size() && rest->header.session == whole.header.session);
    if (first + 1 != whole.header.end()) {
        std::vector<std::byte> twice(rest->bytes.size());
        std::vector<std::byte> direct(whole.bytes.size());
        const std::optional<Datagram> one = trimmed(format, *rest, first + 1, twice);
        const std::optional<Datagram> other = trimmed(format, whole, first + 1, direct);
        BOWLINE_CHECK(!one || (other && std::ranges::equal(one->bytes, other->bytes)));
    }
}

void try_datagrams(const IngestConfig& ingest, std::span<const std::byte> rest) {
    const protocol::Duration wait = protocol::Duration::ns(ingest.wait_ns);
    const Format format = engine::format_of(ingest);
    const std::size_t lines = ingest.lines.size();
    const std::size_t regular = std::min<std::size_t>(lines, 2);
    const std::size_t sources = engine::is_source(ingest.lines.front()) ? regular : 0;
    test::Arbitration arbitration(lines, {wait, wait * 4, lines - regular, format, sources}, ReorderBuffer::kBytesMin);
    bool is_resuming = !rest.empty() && std::to_integer<int>(rest[0]) % 2 != 0;
    std::optional<std::uint64_t> resumed_at;
    while (rest.size() >= 2) {
        const auto choice = std::to_integer<std::size_t>(rest[0]);
        const std::span<const std::byte> bytes =
            rest.subspan(2, std::min(std::to_integer<std::size_t>(rest[1]), rest.size() - 2));
        const std::vector<std::byte> datagram(bytes.begin(), bytes.end());  // so that a read beyond it is noticed
        rest = rest.subspan(2 + bytes.size());
        arbitration.run_until(arbitration.now + protocol::Duration::us(std::int64_t{1} << (choice / 11)));
        const std::optional<Header> header = read_header(format, datagram);
        if (!header) {
            continue;
        }
        BOWLINE_CHECK(header->number <= kNumberMax && header->count <= std::max<std::size_t>(datagram.size(), 1));
        BOWLINE_CHECK(!header->is_unsequenced || header->end() == 0);
        if (header->count > 1) {
            try_framing(format, {datagram, *header, arbitration.now}, choice);
        }
        if (is_resuming && !header->is_unsequenced) {
            is_resuming = false;
            resumed_at = header->end() + choice % 3;
            arbitration.arbiter().resume({datagram, *header, arbitration.now, -(std::int64_t{1} << (choice / 5))},
                                         *resumed_at, choice % 4 == 3);
            continue;
        }
        if (const auto line = static_cast<std::uint16_t>(choice % lines); line < sources) {
            arbitration.receive_from_source(line, *header, datagram, arbitration.now.ns());
            arbitration.serve();
        } else {
            arbitration.receive_bytes(line, *header, datagram);
        }
        const std::optional<Arbiter::Hole> hole = arbitration.arbiter().hole(arbitration.now);
        BOWLINE_CHECK(!hole || (hole->first <= hole->last &&
                                read_header(format, hole->next).value_or(Header()).number == hole->last + 1));
        BOWLINE_CHECK(arbitration.arbiter().deadline() > arbitration.now);
    }
    arbitration.finish();
    check_decisions(arbitration.decisions, resumed_at);
}

}  // namespace
}  // namespace bowline::dataplane::ingest

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    const std::string_view line = text.substr(0, text.find('\n'));
    bowline::Config config;
    if (const bowline::Result<void> set = config.set("ingest", line); set) {
        bowline::dataplane::ingest::try_datagrams(
            config.ingests.front(), std::as_bytes(std::span(text.substr(std::min(size, line.size() + 1)))));
    } else {
        BOWLINE_CHECK(bowline::protocol::is_printable(set.error().message));
    }
    return 0;
}
