#include "dataplane/ingest/reorder_buffer.hpp"

#include <algorithm>
#include <new>
#include <tuple>

#include "protocol/check.hpp"

namespace bowline::dataplane::ingest {

namespace {

constexpr std::size_t kEntryBytes = sizeof(ReorderBuffer::Entry);

constexpr std::size_t bytes_of_entry(std::size_t size) {
    return kEntryBytes + (size + kEntryBytes - 1) / kEntryBytes * kEntryBytes;
}

}  // namespace

Datagram ReorderBuffer::Entry::datagram() const {
    return {{static_cast<const std::byte*>(static_cast<const void*>(this + 1)), size}, header, at, stamp_ns, line};
}

ReorderBuffer::ReorderBuffer(std::span<std::byte> memory)
    : ring_(memory.first(memory.size() / (kEntryBytes + sizeof(std::uint32_t)) * kEntryBytes)),
      heap_(static_cast<std::uint32_t*>(static_cast<void*>(memory.data() + ring_.size()))) {
    BOWLINE_CHECK(memory.size() >= kBytesMin);
}

auto ReorderBuffer::heap_order() const {
    return [this](std::uint32_t a, std::uint32_t b) {
        const auto rank = [](const Entry& entry) {
            return std::tuple(entry.run, entry.header.number, !entry.header.is_heartbeat(), entry.position);
        };
        return rank(entry_at(a)) > rank(entry_at(b));
    };
}

bool ReorderBuffer::add(const Datagram& datagram, Run run) {
    const std::size_t bytes = bytes_of_entry(datagram.bytes.size());
    const std::size_t to_end = ring_.size() - head_ % ring_.size();
    const std::size_t skipped = bytes > to_end ? to_end : 0;
    if (head_ - tail_ + skipped + bytes > ring_.size()) {
        return false;
    }
    if (skipped != 0) {
        Entry* const filler = new (&entry_at(index_of(head_))) Entry();
        filler->size = static_cast<std::uint32_t>(skipped - kEntryBytes);
        filler->is_removed = true;
        head_ += skipped;
    }
    const std::uint32_t index = index_of(head_);
    new (&entry_at(index)) Entry{.header = datagram.header,
                                 .at = datagram.at,
                                 .stamp_ns = datagram.stamp_ns,
                                 .position = head_,
                                 .run = run,
                                 .size = static_cast<std::uint32_t>(datagram.bytes.size()),
                                 .line = datagram.line};
    std::copy_n(datagram.bytes.data(), datagram.bytes.size(), ring_.data() + (std::size_t{index} + 1) * kEntryBytes);
    head_ += bytes;
    heap_[count_++] = index;
    std::push_heap(heap_, heap_ + count_, heap_order());
    return true;
}

void ReorderBuffer::remove_lowest() {
    std::pop_heap(heap_, heap_ + count_, heap_order());
    free_entry(heap_[--count_]);
}

void ReorderBuffer::remove_oldest() {
    const std::uint32_t index = index_of(tail_);
    std::uint32_t* const place = std::find(heap_, heap_ + count_, index);
    *place = heap_[--count_];
    std::make_heap(heap_, heap_ + count_, heap_order());
    free_entry(index);
}

void ReorderBuffer::free_entry(std::uint32_t index) {
    entry_at(index).is_removed = true;
    if (count_ == 0) {
        head_ = tail_ = 0;
        return;
    }
    // Otherwise the datagrams that fill a long hole would use up the ring, although none of them stays.
    if (const Entry& entry = entry_at(index); entry.position + bytes_of_entry(entry.size) == head_) {
        head_ = entry.position;
    }
    while (oldest().is_removed) {
        tail_ += bytes_of_entry(oldest().size);
    }
}

void ReorderBuffer::check_invariants() const {
    BOWLINE_CHECK(head_ - tail_ <= ring_.size() && (count_ == 0) == (head_ == tail_));
    BOWLINE_CHECK(std::is_heap(heap_, heap_ + count_, heap_order()));
    BOWLINE_CHECK(empty() || (!oldest().is_removed && !lowest().is_removed));
}

}  // namespace bowline::dataplane::ingest
