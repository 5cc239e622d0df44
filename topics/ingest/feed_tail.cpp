#include "topics/ingest/feed_tail.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>

#include "dataplane/ingest/read_header.hpp"
#include "dataplane/ingest/run_history.hpp"
#include "journal/reader.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::topics {

namespace {

/// A journal with so many unnumbered messages at its end was written with another format.
constexpr std::uint64_t kSearchedMessagesMax = std::uint64_t{1} << 20U;

void follow_record(FeedTail& tail, const std::byte* record, const dataplane::ingest::Format& format) {
    for (const protocol::topics::Notice& notice : protocol::topics::Notices::of(record)) {
        if (notice.kind == protocol::topics::Notice::Kind::gap && notice.first == tail.next) {
            tail.next = notice.last + 1;
        }
    }
    tail.last_stamp_ns = protocol::topics::stamp_of(record).value_or(0);
    const protocol::topics::RecordWord word = protocol::topics::word_of(record);
    const std::span bytes(record + word.message_offset(), word.length());
    const std::optional<dataplane::ingest::Header> header = dataplane::ingest::read_header(format, bytes);
    if (header && !header->is_unsequenced && bytes.size() <= dataplane::ingest::kDatagramMax) {
        tail.state = FeedTail::State::found;
        tail.lacks_later = false;
        tail.datagram.assign(bytes.begin(), bytes.end());
        tail.stamp_ns = tail.last_stamp_ns;
        tail.next = header->end();
    }
}

/// Returns how many messages it has read.
journal::Outcome<std::uint64_t> follow_to(std::uint64_t end, journal::Reader& reader, FeedTail& tail,
                                          const dataplane::ingest::Format& format) {
    std::vector<std::byte> buffer;
    std::uint64_t messages = 0;
    while (reader.position() < end) {
        const journal::Outcome<journal::Item> item = reader.next_growing(buffer);
        BOWLINE_TRY(item);
        if (item->kind != journal::Item::Kind::batch) {
            tail.lacks_later = true;
            if (item->kind != journal::Item::Kind::gap) {
                break;
            }
        }
        for (journal::Bytes rest = item->records; !rest.empty(); ++messages) {
            follow_record(tail, rest.data(), format);
            rest = rest.subspan(protocol::topics::word_of(rest.data()).size());
        }
    }
    return messages;
}

/// Searches backwards from `end`, until it has all that a source with a fast clock can bring again.
journal::Outcome<void> read_unsequenced(std::uint64_t end, journal::Reader& reader, FeedTail& tail,
                                        const dataplane::ingest::Format& format) {
    const std::int64_t wanted_ns =
        std::max<std::int64_t>(tail.sources_from_ns() - dataplane::ingest::kClockSkewMax.ns(), 0);
    std::vector<std::byte> buffer;
    tail.unsequenced_from_ns = tail.last_stamp_ns;
    for (std::uint64_t from = end;
         from > reader.head().first && end - from < kSearchedMessagesMax && tail.unsequenced_from_ns >= wanted_ns;) {
        from -= std::min(from - reader.head().first, end - from + 1);
        tail.unsequenced.clear();
        for (reader.seek(from); reader.position() < end;) {
            const journal::Outcome<journal::Item> item = reader.next_growing(buffer);
            if (item.may_pass()) {
                return item.fault();
            }
            if (!item || (item->kind != journal::Item::Kind::batch && item->kind != journal::Item::Kind::gap)) {
                break;
            }
            for (journal::Bytes rest = item->records; !rest.empty();) {
                const protocol::topics::RecordWord word = protocol::topics::word_of(rest.data());
                const std::span bytes(rest.data() + word.message_offset(), word.length());
                const std::int64_t stamp_ns = protocol::topics::stamp_of(rest.data()).value_or(0);
                tail.unsequenced_from_ns = std::min(tail.unsequenced_from_ns, stamp_ns);
                if (const auto header = dataplane::ingest::read_header(format, bytes);
                    header && header->is_unsequenced && stamp_ns >= wanted_ns) {
                    tail.unsequenced.push_back({dataplane::ingest::UnsequencedFilter::hash_of(bytes), stamp_ns});
                }
                rest = rest.subspan(word.size());
            }
        }
    }
    return {};
}

}  // namespace

/// Only the last datagram with a number shows a source's place among the runs. So it is read again, unless the later
/// ones are too young to be mistaken for its predecessors.
std::int64_t FeedTail::sources_from_ns() const {
    constexpr std::int64_t kSkewNs = dataplane::ingest::kClockSkewMax.ns();
    if (lacks_later) {  // they would bring again what subscribers have had
        return 0;
    }
    if (last_stamp_ns <= 3 * kSkewNs) {
        return last_stamp_ns > 0 ? 1 : 0;
    }
    return (datagram.empty() ? last_stamp_ns : std::clamp(stamp_ns, last_stamp_ns - 2 * kSkewNs, last_stamp_ns)) -
           kSkewNs;
}

journal::Outcome<FeedTail> read_feed_tail(journal::Disk& disk, const std::string& path, std::uint64_t end,
                                          const dataplane::ingest::Format& format, bool has_sources) {
    if (end == 1 || format.kind == dataplane::ingest::Format::Kind::none || protocol::mutated("r46_journal_ignored")) {
        return FeedTail();
    }
    const journal::Outcome<std::unique_ptr<journal::Reader>> reader = journal::Reader::open(disk, path);
    if (reader.may_pass()) {
        return reader.fault();
    }
    FeedTail tail{.state = FeedTail::State::unknown};
    for (std::uint64_t from = end; reader && from > (*reader)->head().first && tail.state != FeedTail::State::found;) {
        from -= std::min(from - (*reader)->head().first, end - from + 1);
        (*reader)->seek(from);
        const journal::Outcome<std::uint64_t> messages = follow_to(end, **reader, tail, format);
        if (messages.may_pass()) {
            return messages.fault();
        }
        if (!messages || *messages >= kSearchedMessagesMax) {
            tail.lacks_later = tail.lacks_later || !messages;
            break;
        }
    }
    if (has_sources && format.has_unsequenced() && tail.last_stamp_ns > 0 && !tail.lacks_later) {
        BOWLINE_TRY(read_unsequenced(end, **reader, tail, format));
    }
    return tail;
}

}  // namespace bowline::topics
