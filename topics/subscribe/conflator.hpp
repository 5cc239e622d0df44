#pragma once

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <span>
#include <vector>

#include "dataplane/topics/key_set.hpp"
#include "protocol/time.hpp"
#include "topics/common/item.hpp"

namespace bowline::topics {

/// The items of one feed that wait for a slow application, in order. Once the oldest has waited for the lag, every
/// message that a newer one of its key has superseded is dropped (R31).
///
/// What is left then is a *pass*. It is handed out whole, while later items wait behind it. So a key that changes all
/// the time is shown once in each pass, and does not keep moving to the end of the queue.
///
/// Thread: the application's. Pure.
class Conflator {
public:
    /// With more than this waiting, it drops what is superseded before the lag has passed.
    static constexpr std::size_t kBytesMax = std::size_t{64} << 20U;

    Conflator(protocol::Duration lag, std::pmr::memory_resource* memory)
        : lag_(lag), pass_(memory), later_(memory), seen_(memory) {}

    /// Adds an event, or a copy of one record: a `message` whose count is 1, or an `initial_value`.
    void push(protocol::Time now, const Item& item);
    /// Drops what the lag allows, and returns how many messages it has dropped since the last call.
    std::uint64_t conflate(protocol::Time now);
    [[nodiscard]] bool empty() const { return taken_ == pass_.entries.size() && later_.entries.empty(); }
    /// Messages without a key have piled up. The feed should not be read until some have been handed out.
    [[nodiscard]] bool is_full() const { return pass_.unkeyed_bytes + later_.unkeyed_bytes > kBytesMax; }
    /// Removes the oldest item. It must not be empty(). A record's bytes are valid until the next call of any function,
    /// and its `second` is the time of its push().
    Item pop();
    void check_invariants() const;

private:
    struct Entry {
        Item item;
        std::size_t offset;  ///< of its record
        protocol::Time pushed_at;
    };
    struct Queue {
        explicit Queue(std::pmr::memory_resource* memory) : entries(memory), records(memory) {}
        [[nodiscard]] std::size_t bytes() const { return records.size() + entries.size() * sizeof(Entry); }
        void add(Entry entry, const std::byte* record);

        std::pmr::vector<Entry> entries;
        std::pmr::vector<std::byte> records;
        std::size_t unkeyed_bytes = 0;
        std::size_t conflated_bytes = 0;  ///< its size after it was last conflated; 0: never
    };

    [[nodiscard]] bool is_late(protocol::Time now, const Entry& entry) const;
    /// Removes the entries before `first`, and those that are superseded.
    void drop_superseded(Queue& queue, std::size_t first);
    void begin_pass();

    const protocol::Duration lag_;
    Queue pass_;
    std::size_t taken_ = 0;  ///< entries of the pass
    bool is_pass_final_ = false;
    Queue later_;
    dataplane::topics::KeySet seen_;
    std::uint64_t dropped_ = 0;
};

}  // namespace bowline::topics
