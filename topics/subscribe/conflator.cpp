#include "topics/subscribe/conflator.hpp"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::topics {

using protocol::Time;

namespace {

/// Below this size, conflating the later items saves too little memory to be worth the time.
constexpr std::size_t kLaterBytesMin = std::size_t{1} << 20U;

/// The last message of a key counts like one without a key. Otherwise keys that come and go would pile up without
/// limit.
bool may_be_superseded(const std::byte* record) {
    return protocol::topics::word_of(record).is_keyed() && !protocol::topics::retires_key(record);
}

}  // namespace

void Conflator::Queue::add(Entry entry, const std::byte* record) {
    entry.offset = records.size();
    if (entry.item.has_records()) {
        records.resize(entry.offset + entry.item.size);
        std::memcpy(&records[entry.offset], record, entry.item.size);
        unkeyed_bytes += may_be_superseded(record) ? 0 : entry.item.size + sizeof(Entry);
    }
    entries.push_back(entry);
}

bool Conflator::is_late(Time now, const Entry& entry) const {
    return now - entry.pushed_at >= lag_ || protocol::mutated("r31_no_lag");
}

void Conflator::push(Time now, const Item& item) {
    later_.add({item, 0, now}, item.bytes);
    // It has doubled each time, so the work for each message is constant.
    if (later_.bytes() >= std::max(kLaterBytesMin, 2 * later_.conflated_bytes) &&
        (later_.bytes() > kBytesMax || is_late(now, later_.entries.front()))) {
        drop_superseded(later_, 0);
    }
}

void Conflator::drop_superseded(Queue& queue, std::size_t first) {
    seen_.clear();
    const std::size_t count = queue.entries.size();
    for (std::size_t step = first; step != count; ++step) {
        Entry& entry = queue.entries[protocol::mutated("r31_drops_newest") ? step : count - 1 - (step - first)];
        if (entry.item.kind == Item::Kind::values_complete) {
            seen_.clear();  // each key needs a value before this event
        }
        const std::optional<std::uint64_t> key =
            entry.item.has_records() ? protocol::topics::key_of(&queue.records[entry.offset]) : std::nullopt;
        if (key || (entry.item.is_message() && protocol::mutated("r31_drops_unkeyed"))) {
            seen_.reserve(1);
            if (!seen_.insert(key.value_or(0)) && !protocol::topics::retires_key(&queue.records[entry.offset])) {
                dropped_ += entry.item.is_message() ? 1U : 0U;
                entry.item.count = 0;
            }
        }
    }
    std::size_t kept = 0;
    std::size_t bytes = 0;
    for (Entry entry : std::span(queue.entries).subspan(first)) {
        if (entry.item.count != 0 && entry.item.has_records()) {
            std::memmove(&queue.records[bytes], &queue.records[entry.offset], entry.item.size);
            entry.offset = std::exchange(bytes, bytes + entry.item.size);
        }
        if (entry.item.count != 0) {
            queue.entries[kept++] = entry;
        }
    }
    queue.entries.resize(kept);
    queue.records.resize(bytes);
    queue.conflated_bytes = queue.bytes();
}

void Conflator::begin_pass() {
    pass_.entries.clear();
    pass_.records.clear();
    pass_.unkeyed_bytes = pass_.conflated_bytes = taken_ = 0;
    is_pass_final_ = false;
    std::swap(pass_, later_);
}

std::uint64_t Conflator::conflate(Time now) {
    if (taken_ == pass_.entries.size()) {
        begin_pass();
    }
    // A pass that was conflated while it waited has lost its oldest entries, but it is late all the same.
    if ((!is_pass_final_ || protocol::mutated("r31_pass_restarts")) && taken_ != pass_.entries.size() &&
        (pass_.conflated_bytes != 0 || is_late(now, pass_.entries[taken_]))) {
        for (const Entry& entry : later_.entries) {
            pass_.add(entry, later_.records.data() + entry.offset);
        }
        later_.entries.clear();
        later_.records.clear();
        later_.unkeyed_bytes = later_.conflated_bytes = 0;
        drop_superseded(pass_, std::exchange(taken_, 0));
        is_pass_final_ = true;
    }
    return std::exchange(dropped_, 0);
}

Item Conflator::pop() {
    if (taken_ == pass_.entries.size()) {
        begin_pass();
    }
    const Entry& entry = pass_.entries[taken_++];
    Item item = entry.item;
    if (item.has_records()) {
        item.bytes = &pass_.records[entry.offset];
        item.second = static_cast<std::uint64_t>(std::max<std::int64_t>((entry.pushed_at - Time()).ns(), 1));
        pass_.unkeyed_bytes -= may_be_superseded(item.bytes) ? 0 : item.size + sizeof(Entry);
    }
    return item;
}

void Conflator::check_invariants() const {
    BOWLINE_CHECK(taken_ <= pass_.entries.size());
    BOWLINE_CHECK(taken_ != pass_.entries.size() || pass_.unkeyed_bytes == 0);
    BOWLINE_CHECK(later_.unkeyed_bytes <= later_.bytes());
}

}  // namespace bowline::topics
