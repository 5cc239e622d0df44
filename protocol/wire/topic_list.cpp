#include "protocol/wire/topic_list.hpp"

#include <algorithm>
#include <span>

#include "protocol/check.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::protocol::wire {

namespace {

constexpr std::size_t kListedLagBytes = 8;
constexpr unsigned kListedReplicated = 1;
constexpr unsigned kListedLeads = 2;
constexpr unsigned kListedUp = 1;
constexpr unsigned kListedHolds = 2;
constexpr unsigned kListedBlocks = 4;
constexpr unsigned kListedReplays = 8;

std::string_view listed_text(std::span<const std::byte> bytes) {
    return {static_cast<const char*>(static_cast<const void*>(bytes.data())), bytes.size()};
}

std::byte* storage_of(ListFrame& frame) { return std::as_writable_bytes(std::span(frame.storage)).data(); }

}  // namespace

std::optional<std::string_view> decode_list_pattern(const topics::Frame& frame) {
    const std::string_view pattern = listed_text(frame.bytes);
    return topics::fault_of_pattern(pattern) == nullptr ? std::optional(pattern) : std::nullopt;
}

std::optional<std::string_view> decode_listed_name(const topics::Frame& frame) {
    const std::string_view name = listed_text(frame.bytes);
    return topics::fault_of_name(name) == nullptr ? std::optional(name) : std::nullopt;
}

ListFrame encode_topic_figures(std::uint64_t serial, topics::TopicId topic, const TopicFigures& figures) {
    const unsigned flags = (figures.is_replicated ? kListedReplicated : 0) | (figures.leads ? kListedLeads : 0);
    ListFrame frame{.header = {.kind = topics::FrameKind::list_figures,
                               .flags = static_cast<std::uint8_t>(flags),
                               .topic = topic,
                               .a = serial,
                               .b = figures.sent},
                    .length = kTopicFiguresBytes};
    std::byte* const out = storage_of(frame);
    store_le64(out, figures.age_ns);
    store_le64(out + 8, figures.oldest);
    store_le64(out + 16, figures.synced);
    store_le64(out + 24, figures.journal_bytes);
    store_u8(out + 32, static_cast<std::uint8_t>(figures.journal));
    return frame;
}

/// A later version may append figures.
std::optional<TopicFigures> decode_topic_figures(const topics::Frame& frame) {
    if (frame.bytes.size() < kTopicFiguresBytes) {
        return std::nullopt;
    }
    const std::byte* const in = frame.bytes.data();
    const TopicFigures figures{.sent = frame.b,
                               .age_ns = load_le64(in),
                               .oldest = load_le64(in + 8),
                               .synced = load_le64(in + 16),
                               .journal_bytes = load_le64(in + 24),
                               .journal = static_cast<JournalState>(load_u8(in + 32)),
                               .is_replicated = (frame.flags & kListedReplicated) != 0,
                               .leads = (frame.flags & kListedLeads) != 0};
    const bool is_possible = std::max({figures.sent, figures.age_ns, figures.oldest}) < topics::kNumberLimit &&
                             figures.synced <= figures.sent && figures.journal <= JournalState::failed;
    return is_possible ? std::optional(figures) : std::nullopt;
}

ListFrame encode_subscriber_figures(std::uint64_t serial, topics::TopicId topic, const SubscriberFigures& figures) {
    BOWLINE_CHECK(figures.name.size() <= kNodeNameBytesMax);
    const unsigned flags = (figures.is_up ? kListedUp : 0) | (figures.holds ? kListedHolds : 0) |
                           (figures.blocks ? kListedBlocks : 0) | (figures.replays ? kListedReplays : 0);
    ListFrame frame{.header = {.kind = topics::FrameKind::list_subscriber,
                               .flags = static_cast<std::uint8_t>(flags),
                               .topic = topic,
                               .a = serial,
                               .b = figures.handled},
                    .length = kListedLagBytes + figures.name.size()};
    store_le64(storage_of(frame), figures.lag);
    std::ranges::copy(figures.name, &frame.storage[kListedLagBytes]);
    return frame;
}

std::optional<SubscriberFigures> decode_subscriber_figures(const topics::Frame& frame) {
    if (frame.bytes.size() < kListedLagBytes) {
        return std::nullopt;
    }
    const std::uint64_t lag = load_le64(frame.bytes.data());
    const std::string_view name = listed_text(frame.bytes.subspan(kListedLagBytes));
    if (std::max(frame.b, lag) >= topics::kNumberLimit || !NodeName::make(name)) {
        return std::nullopt;
    }
    return SubscriberFigures{.name = std::pmr::string(name),
                             .handled = frame.b,
                             .lag = lag,
                             .is_up = (frame.flags & kListedUp) != 0,
                             .holds = (frame.flags & kListedHolds) != 0,
                             .blocks = (frame.flags & kListedBlocks) != 0,
                             .replays = (frame.flags & kListedReplays) != 0};
}

}  // namespace bowline::protocol::wire
