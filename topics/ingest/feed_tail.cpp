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

}  // namespace

/// Only the last datagram with a number shows a source's place among the runs. So it is read again, unless the later
/// ones are too young to be mistaken for its predecessors.
std::int64_t FeedTail::sources_from_ns() const {
    constexpr std::int64_t kSkewNs = dataplane::ingest::kClockSkewMax.ns();
    if (last_stamp_ns <= 3 * kSkewNs) {
        return last_stamp_ns > 0 ? 1 : 0;
    }
    return (datagram.empty() ? last_stamp_ns : std::clamp(stamp_ns, last_stamp_ns - 2 * kSkewNs, last_stamp_ns)) -
           kSkewNs;
}

journal::Outcome<FeedTail> read_feed_tail(journal::Disk& disk, const std::string& path, std::uint64_t end,
                                          const dataplane::ingest::Format& format) {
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
    return tail;
}

}  // namespace bowline::topics
