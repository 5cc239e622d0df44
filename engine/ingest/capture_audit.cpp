#include "engine/ingest/capture_audit.hpp"

#include <fmt/format.h>

#include "dataplane/ingest/read_header.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

std::uint16_t CaptureAudit::count(const dataplane::UdpFlow& flow, dataplane::PacketSkip skip) {
    using dataplane::PacketSkip;
    using dataplane::ingest::LineTable;
    // A capture may have been taken with or without the tags.
    std::uint16_t line = table_.find(flow.destination, flow.port, flow.source, flow.vlan);
    if (line == LineTable::kNoLine) {
        line = table_.find(flow.destination, flow.port, flow.source, flow.vlan != 0 ? 0 : LineTable::kAnySegment);
    }
    if (line != LineTable::kNoLine) {
        Counts& counts = counts_[line];
        ++(skip == PacketSkip::none ? counts.whole : skip == PacketSkip::fragment ? counts.fragmented : counts.cut);
    }
    if (flow.port == 0) {
        has_cut_headers_ = has_cut_headers_ || skip == PacketSkip::truncated;
    } else if (!first_) {
        first_ = flow;
    }
    return line;
}

void CaptureAudit::check_format(std::uint16_t line, std::span<const std::byte> payload) {
    bool& has_format = counts_[line].has_format;
    has_format = has_format || dataplane::ingest::read_header(lines_[line].ingest->format(), payload).has_value();
}

std::string CaptureAudit::what_it_has() const {
    if (!first_) {
        return has_cut_headers_ ? "its packets are cut within their headers: capture with `tcpdump -s 0`"
                                : "it has no UDP at all";
    }
    return fmt::format("its first goes to {}/source={}{}",
                       protocol::wire::UdpAddress{first_->destination, first_->port}.to_string(0),
                       first_->source.to_string(), first_->vlan != 0 ? fmt::format("/vlan={}", first_->vlan) : "");
}

CaptureAudit::Verdict CaptureAudit::judge(const topics::Ingest& ingest, const Result<void>& ending) const {
    const topics::IngestFigures figures = ingest.figures(protocol::Time());
    Counts sum;
    std::vector<std::string> absent;
    for (std::size_t at = 0; at < lines_.size(); ++at) {
        if (lines_[at].ingest != &ingest) {
            continue;
        }
        const Counts& counts = counts_[at];
        sum = {sum.whole + counts.whole, sum.cut + counts.cut, sum.fragmented + counts.fragmented,
               sum.has_format || counts.has_format};
        if (const auto& line = figures.lines[lines_[at].line]; counts.whole == 0 && !line.is_for_retransmissions) {
            absent.push_back(line.address);
        }
    }
    const std::uint64_t all = sum.whole + sum.cut + sum.fragmented;
    std::string failure;
    const auto add = [&](const std::string& why) { failure += (failure.empty() ? "" : "; ") + why; };
    if (!ending) {
        add("the capture ends early: " + ending.error().message);
    } else if (all == 0) {
        add(fmt::format("the capture '{}' has no datagram for the ingest's lines; {}", figures.capture, what_it_has()));
    } else if (sum.whole != 0 && !sum.has_format) {
        add(fmt::format("none of the lines' {} datagrams in '{}' has the format {}: give the feed's 'format'",
                        sum.whole, figures.capture, figures.format));
    }
    if (sum.cut != 0) {
        add(
            fmt::format("{} of the lines' {} datagrams in '{}' were not captured in full: capture without a snap "
                        "length, as with `tcpdump -s 0`",
                        sum.cut, all, figures.capture));
    }
    if (sum.fragmented != 0) {
        add(
            fmt::format("{} of the lines' {} datagrams in '{}' lack IP fragments: capture by address, since a filter "
                        "by port keeps only the first fragment",
                        sum.fragmented, all, figures.capture));
    }
    return failure.empty() ? Verdict{{}, std::move(absent)} : Verdict{protocol::printable(failure), {}};
}

}  // namespace bowline::engine
