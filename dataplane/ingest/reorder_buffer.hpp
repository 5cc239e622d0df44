#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/ingest/datagram.hpp"

namespace bowline::dataplane::ingest {

/// Copies of the datagrams that wait. They lie in a ring in the order of their arrival, and a heap sorts them by
/// number. So the room that one takes does not depend on how far ahead it is.
///
/// Thread: one. Pure, and without heap memory.
class ReorderBuffer {
public:
    struct alignas(64) Entry {
        [[nodiscard]] Datagram datagram() const;

        Header header;
        protocol::Time at;
        std::int64_t stamp_ns = 0;
        std::uint64_t position = 0;  ///< in the ring, without wrapping
        Run run = 0;
        std::uint32_t size = 0;  ///< of the bytes that follow it
        std::uint16_t line = 0;
        bool is_removed = false;
    };

    static constexpr std::size_t kBytesMin = 64U << 10U;

    /// `memory` is aligned like an Entry, has at least kBytesMin, and outlives this. Only as much of it is touched as
    /// has been needed without a break.
    explicit ReorderBuffer(std::span<std::byte> memory);

    [[nodiscard]] bool empty() const { return count_ == 0; }
    /// Unless it is, the next two datagrams fit, and `more` besides.
    [[nodiscard]] bool is_nearly_full(std::size_t more = 0) const {
        return ring_.size() - (head_ - tail_) < (3 + more) * (sizeof(Entry) + kDatagramMax);
    }
    [[nodiscard]] bool is_half_full() const { return head_ - tail_ > ring_.size() / 2; }
    /// False if there is no room.
    [[nodiscard]] bool add(const Datagram& datagram, Run run);
    void clear() { count_ = head_ = tail_ = 0; }

    // These need an entry.

    /// By run and number. Among equals, a heartbeat comes first, and then the earlier arrival.
    [[nodiscard]] const Entry& lowest() const { return entry_at(heap_[0]); }
    [[nodiscard]] const Entry& oldest() const { return entry_at(index_of(tail_)); }
    void remove_lowest();
    /// Takes time in proportion to the entries.
    void remove_oldest();

    void check_invariants() const;

private:
    [[nodiscard]] std::uint32_t index_of(std::uint64_t position) const {
        return static_cast<std::uint32_t>(position % ring_.size() / sizeof(Entry));
    }
    [[nodiscard]] Entry& entry_at(std::uint32_t index) const {
        return static_cast<Entry*>(static_cast<void*>(ring_.data()))[index];
    }
    [[nodiscard]] auto heap_order() const;
    void free_entry(std::uint32_t index);

    std::span<std::byte> ring_;
    std::uint32_t* heap_;
    std::size_t count_ = 0;
    std::uint64_t head_ = 0;
    std::uint64_t tail_ = 0;
};

}  // namespace bowline::dataplane::ingest
