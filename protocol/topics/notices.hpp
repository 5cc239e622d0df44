#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "protocol/event_kinds.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/records.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::protocol::topics {

/// What an ingest says about the exchange's numbers. Each kind becomes an event, whose `first` and `last` it has.
struct Notice {
    enum class Kind : std::uint8_t { gap = 1, restart = 2, start = 3, overlap = 4, incomplete = 5 };

    Kind kind = Kind::gap;
    std::uint64_t first = 0;
    std::uint64_t last = 0;

    [[nodiscard]] bool is_valid() const {
        const bool is_range = kind == Kind::gap || kind == Kind::overlap;
        return kind >= Kind::gap && kind <= Kind::incomplete && (!is_range || first <= last);
    }
    bool operator==(const Notice&) const = default;
};

/// Nothing if no notice becomes an event of that kind.
[[nodiscard]] inline std::optional<Notice> notice_of(EventKind event, std::uint64_t first, std::uint64_t last) {
    constexpr std::array kEvents = {EventKind::ingest_gap, EventKind::ingest_restarted, EventKind::feed_started,
                                    EventKind::feed_overlap, EventKind::feed_incomplete};
    const auto* const found = std::find(kEvents.begin(), kEvents.end(), event);
    const Notice notice{static_cast<Notice::Kind>(found - kEvents.begin() + 1), first, last};
    return notice.is_valid() ? std::optional(notice) : std::nullopt;
}

/// The notices that come before one message (R46). They lie in its record, as a Submission without a name. So they use
/// up no number, go wherever the record goes, and mean nothing to a release that does not know them. Pure.
class Notices {
public:
    static constexpr std::uint32_t kBytes = Submission::kBytesMax;

    /// These two take a well-formed record.
    [[nodiscard]] static bool are_in(const std::byte* record) {
        return word_of(record).submission_bytes() == kBytes &&
               submission_in(record)[Submission::kNameOffset] == std::byte{};
    }
    [[nodiscard]] static Notices of(const std::byte* record) {
        Notices found;
        for (std::size_t i = 0; i != kMax && are_in(record); ++i) {
            const std::byte* const at = submission_in(record);
            const auto kind = static_cast<Notice::Kind>(wire::load_u8(at + kKindsOffset + i));
            const Notice notice{kind, wire::load_le64(at + kNumbersOffset + 16 * i),
                                wire::load_le64(at + kNumbersOffset + 16 * i + 8)};
            if (notice.is_valid()) {
                found.add(notice);
            }
        }
        return found;
    }
    /// The same from the address of a message that is still in its record.
    [[nodiscard]] static Notices behind(const std::byte* message, bool is_keyed) {
        return of(message - RecordWord::of(0, is_keyed).message_offset());
    }

    /// There are too many only after runs of numbers that had no message. Those are left out first.
    void add(const Notice& notice) {
        if (size_ == kMax) {
            std::copy(all_.begin() + 2, all_.end(), all_.begin() + 1);
            --size_;
        }
        all_[size_++] = notice;
    }
    /// Writes kBytes.
    void store(std::byte* to) const {
        std::fill_n(to, kBytes, std::byte{});
        for (std::size_t i = 0; i != size_; ++i) {
            wire::store_u8(to + kKindsOffset + i, static_cast<std::uint8_t>(all_[i].kind));
            wire::store_le64(to + kNumbersOffset + 16 * i, all_[i].first);
            wire::store_le64(to + kNumbersOffset + 16 * i + 8, all_[i].last);
        }
    }

    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] std::size_t size() const { return size_; }
    /// In a record.
    [[nodiscard]] std::uint32_t bytes() const { return empty() ? 0 : kBytes; }
    [[nodiscard]] const Notice* begin() const { return all_.data(); }
    [[nodiscard]] const Notice* end() const { return all_.data() + size_; }
    bool operator==(const Notices&) const = default;

private:
    static constexpr std::size_t kMax = 4;
    static constexpr std::size_t kKindsOffset = 24;
    static constexpr std::size_t kNumbersOffset = 32;

    std::array<Notice, kMax> all_{};
    std::size_t size_ = 0;
};

}  // namespace bowline::protocol::topics
