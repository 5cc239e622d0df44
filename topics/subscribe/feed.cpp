#include "topics/subscribe/feed.hpp"

#include <algorithm>

#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"
#include "topics/publish/values_doubt.hpp"

namespace bowline::topics {

using protocol::topics::measure_run;
using protocol::topics::RunSize;

[[gnu::noinline]] void Feed::skip_to(std::uint64_t number, std::vector<Item>& items) {
    if (number > next) {
        if (!protocol::mutated(protocol::Mutant::r15_gap_untold)) {
            items.push_back(
                {.number = next, .second = number - 1, .label = label, .peer = publisher, .kind = Item::Kind::gap});
        }
        doubt_values(*this);
        missed.store(missed + (number - next), std::memory_order_relaxed);
        next = number;
        if (!protocol::mutated(protocol::Mutant::r15_part_survives_gap)) {
            parts = {};
        }
    }
}

std::uint64_t Feed::leave_epoch_for(std::uint64_t next_epoch) {
    constexpr std::size_t kEpochsMax = 256;
    if (subscription == 0) {
        left_at.clear();  // a new subscription chooses its own start
    }
    if (known_next != 0) {
        left_at.emplace(left_at.begin(), known_epoch, known_next);
        left_at.resize(std::min(left_at.size(), kEpochsMax));
    }
    const auto left = std::ranges::find_if(left_at, [&](const auto& place) { return place.first == next_epoch; });
    return left != left_at.end() ? left->second : 0;
}

bool Feed::find_fork() {
    if (fork || has_started() || !is_journaled || known_next <= 1 || epochs.empty() || epochs.back().epoch != epoch ||
        lineage.empty() || lineage.back().epoch != known_epoch) {
        return false;
    }
    std::uint64_t end = known_next;
    for (auto own = lineage.rbegin(); own != lineage.rend(); end = std::min(end, own->first), ++own) {
        if (std::ranges::find(epochs, own->epoch, &JournalLink::Epoch::epoch) != epochs.end()) {
            fork = own != lineage.rbegin() ? std::optional(JournalLink::Epoch{own->epoch, end}) : std::nullopt;
            break;
        }
    }
    return fork.has_value();
}

void Feed::remember_epochs() {
    constexpr std::size_t kLineageMax = 256;
    if (remembers_epochs && !epochs.empty() && epochs.back().epoch == epoch) {
        const auto newest = std::span(epochs).last(std::min(epochs.size(), kLineageMax));
        lineage.assign(newest.begin(), newest.end());
    }
}

bool Feed::take_records(std::uint64_t number, std::span<const std::byte> records, std::vector<Item>& items) {
    if (number >= protocol::topics::kNumberLimit) [[unlikely]] {
        return false;
    }
    if (number != next) [[unlikely]] {
        skip_to(number, items);
        // A cursor that has been opened again may begin with messages that were taken before.
        records = records.subspan(measure_run(records, next - number).bytes);
    }
    const RunSize run = measure_run(records);
    if (run.count != 0) [[likely]] {
        add_run(records.data(), run, items);
    }
    return run.bytes == records.size();
}

[[gnu::noinline]] bool Feed::take_part(protocol::topics::Frame frame, std::vector<Item>& items,
                                       std::pmr::vector<Bytes>& assembled) {
    const std::size_t size = frame.b >> 32U;
    const std::size_t offset = frame.b & UINT32_MAX;
    if (size > protocol::topics::kRecordBytesMax || offset + frame.bytes.size() > size ||
        frame.a >= protocol::topics::kNumberLimit) {
        return false;
    }
    skip_to(frame.a, items);
    const bool takes_any = protocol::mutated(protocol::Mutant::r15_part_survives_gap);
    if (offset == 0 && !takes_any) {
        parts.clear();
        parts_of = frame.a;
    }
    if ((frame.a != next || parts_of != next || offset != parts.size()) && !takes_any) {
        return true;  // of a cursor from before the latest opening
    }
    parts.insert(parts.end(), frame.bytes.begin(), frame.bytes.end());
    return parts.size() != size || take_records(frame.a, assembled.emplace_back(std::exchange(parts, {})), items);
}

bool Feed::take_epochs(const protocol::topics::Frame& frame) {
    using protocol::topics::kEpochEntryBytes;
    if (frame.b == 0) {
        epochs.clear();
    }
    if (frame.b != epochs.size() || frame.bytes.size() % kEpochEntryBytes != 0) {
        return false;
    }
    for (std::size_t at = 0; at < frame.bytes.size(); at += kEpochEntryBytes) {
        const JournalLink::Epoch entry{protocol::wire::load_le64(&frame.bytes[at]),
                                       protocol::wire::load_le64(&frame.bytes[at + 8])};
        if (entry.first == 0 || entry.first >= protocol::topics::kNumberLimit ||
            epochs.size() == protocol::topics::kEpochListMax) {
            return false;
        }
        epochs.push_back(entry);
    }
    return true;
}

}  // namespace bowline::topics
