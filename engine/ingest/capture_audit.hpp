#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/capture/udp_payload.hpp"
#include "dataplane/ingest/line_table.hpp"
#include "topics/ingest/ingest.hpp"

namespace bowline::engine {

/// Counts what a capture has for each line, and judges at its end whether an ingest has had all of it.
///
/// Thread: the capture's.
class CaptureAudit {
public:
    struct Verdict {
        std::string failure;                    ///< empty: none
        std::vector<std::string> absent_lines;  ///< those that never occur, although others do
    };

    /// `table` has the capture's lines, whose segment is their VLAN. `lines` are all of the node.
    CaptureAudit(dataplane::ingest::LineTable table, std::vector<topics::IngestLine> lines)
        : table_(std::move(table)), lines_(std::move(lines)), counts_(lines_.size()) {}

    /// Counts a datagram, which is whole if `skip` is `none`. Returns its line, or LineTable::kNoLine.
    std::uint16_t count(const dataplane::UdpFlow& flow, dataplane::PacketSkip skip);
    /// After count(), for a whole datagram of that line.
    void check_format(std::uint16_t line, std::span<const std::byte> payload);
    /// `ending`: how the reading has ended.
    [[nodiscard]] Verdict judge(const topics::Ingest& ingest, const Result<void>& ending) const;

private:
    struct Counts {
        std::uint64_t whole = 0;
        std::uint64_t cut = 0;
        std::uint64_t fragmented = 0;
        bool has_format = false;  ///< some datagram has its ingest's
    };

    [[nodiscard]] std::string what_it_has() const;

    dataplane::ingest::LineTable table_;
    std::vector<topics::IngestLine> lines_;
    std::vector<Counts> counts_;
    std::optional<dataplane::UdpFlow> first_;
    bool has_cut_headers_ = false;
};

}  // namespace bowline::engine
