// Part of Reader: finding a time among the messages' send times, which are the same in every copy of a log (R22).
#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "journal/clock_steps.hpp"
#include "journal/reader.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::journal {

namespace {

/// Threads that share a topic, and the clocks of successive leaders, put send times out of order. A search reads all
/// messages of this period before its time, so that a smaller disorder does not change the result.
constexpr std::int64_t kSendTimeDisorderNs = 100'000'000;

/// Searches one part of a log after another. It moves the reader.
class SendTimeSearch {
public:
    SendTimeSearch(Reader& reader, std::int64_t time_ns)
        : reader_(reader), time_ns_(time_ns), number_(reader.head().first) {}

    /// The number after the last older message. A gap that follows may be of the wanted time.
    [[nodiscard]] std::uint64_t number() const { return number_; }
    void pass_to(std::uint64_t number) { number_ = number; }

    /// Returns the time of the first message from `first` to before `end` that is not older, if there is one.
    /// `known_end`: the numbers below it exist.
    Outcome<std::optional<std::int64_t>> search(std::uint64_t first, std::uint64_t end, std::uint64_t known_end) {
        std::uint64_t low = first;
        std::uint64_t high = std::min(end, known_end);
        // The last message comes first, since most parts are older as a whole.
        for (std::uint64_t middle = high - 1; low < high; middle = low + (high - low) / 2) {
            reader_.seek(middle);
            const auto met = read_to(time_ns_ - kSendTimeDisorderNs, high, true);
            BOWLINE_TRY(met);
            low = number_ > middle ? number_ : low;
            high = number_ <= middle ? middle : *met ? number_ : high;
        }
        reader_.seek(low);
        return read_to(time_ns_, end, false);
    }

private:
    /// Passes the messages before `end` that are older than `time_ns`. Returns the time of the one that stops it.
    Outcome<std::optional<std::int64_t>> read_to(std::int64_t time_ns, std::uint64_t end, bool is_one_batch) {
        while (reader_.position() < end) {
            const Outcome<Item> item = reader_.next_growing(buffer_);
            BOWLINE_TRY(item);
            if (item->kind == Item::Kind::gap) {
                continue;
            }
            if (item->kind != Item::Kind::batch) {
                break;
            }
            const std::byte* record = item->records.data();
            for (std::uint64_t number = item->first; number < std::min(end, item->first + item->count); ++number) {
                const std::int64_t sent_ns =
                    protocol::topics::stamp_of(record).value_or(static_cast<std::int64_t>(item->time_ns));
                if (sent_ns >= time_ns) {
                    return std::optional(sent_ns);
                }
                number_ = number + 1;
                record += protocol::topics::word_of(record).size();
            }
            if (is_one_batch) {
                break;
            }
        }
        return std::optional<std::int64_t>();
    }

    Reader& reader_;
    const std::int64_t time_ns_;
    std::uint64_t number_;
    std::vector<std::byte> buffer_;
};

/// Send times may go back where an epoch begins, and where the clock was set. So these divide the log into parts.
Outcome<std::uint64_t> search_send_times(Reader& reader, std::uint64_t known_end, std::uint64_t time_ns,
                                         std::uint64_t now_ns) {
    const Head head = reader.head();  // a copy, since reading replaces it
    std::set<std::uint64_t> ends{UINT64_MAX};
    std::ranges::for_each(head.epochs, [&ends](const Epoch& epoch) { ends.insert(epoch.first); });
    std::ranges::for_each(head.clock_steps, [&ends](const ClockStep& step) { ends.insert(step.number); });
    ends.erase(ends.begin(), ends.upper_bound(head.first));
    SendTimeSearch search(reader, static_cast<std::int64_t>(std::min<std::uint64_t>(time_ns, INT64_MAX)));
    std::uint64_t first = head.first;
    for (const std::uint64_t end : ends) {
        const auto met = search.search(std::exchange(first, end), end, known_end);
        BOWLINE_TRY(met);
        const std::optional<std::int64_t> sent_ns = *met;
        if (!sent_ns) {
            continue;
        }
        const auto step = std::ranges::find_if(head.clock_steps, [end](const auto& it) { return it.number >= end; });
        if (step == head.clock_steps.end() || !is_in_future(static_cast<std::uint64_t>(*sent_ns), now_ns) ||
            corrected_time(head, step->segment, now_ns).value_or(time_ns) >= time_ns) {
            break;
        }
        search.pass_to(std::min(end, known_end));
    }
    return search.number();
}

}  // namespace

Outcome<std::uint64_t> Reader::number_by_send_time(std::uint64_t time_ns) {
    const std::tuple place(number_, has_read_, epoch_serial_);
    Outcome<std::uint64_t> number = search_send_times(*this, view_.end(), time_ns, view_.clock_for(time_ns));
    stretch_.reset();
    std::tie(number_, has_read_, epoch_serial_) = place;
    return number;
}

}  // namespace bowline::journal
