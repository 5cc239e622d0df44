#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>

namespace bowline::dataplane {

/// The peers that have some kind of work, so that a turn never looks at idle ones. Never allocates after construction.
/// `Entry` names a peer; the caller sees to it that none is added twice.
template <typename Entry>
class PeerList {
public:
    explicit PeerList(std::size_t peers) : entries_(std::make_unique<Entry[]>(peers)) {}

    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] bool has_one() const { return size_ == 1; }
    [[nodiscard]] Entry front() const { return entries_[0]; }
    [[nodiscard]] const Entry* begin() const { return entries_.get(); }
    [[nodiscard]] const Entry* end() const { return begin() + size_; }

    void push(Entry entry) { entries_[size_++] = entry; }
    void clear() { size_ = 0; }

    /// Calls `serve` for each entry in order, and keeps those for which it returns true.
    template <typename Serve>
    [[gnu::always_inline]] void keep_if(Serve&& serve) {
        std::size_t kept = 0;
        for (std::size_t at = 0; at != size_; ++at) {
            if (const Entry entry = entries_[at]; serve(entry)) {
                entries_[kept++] = entry;
            }
        }
        size_ = kept;
    }

    /// Reads up to `limit` items, an equal share from each peer, so that one that floods cannot starve the others.
    /// `read(entry, most)` returns how many it has read, `has_more(entry)` whether the peer stays in the list.
    template <typename Read, typename HasMore>
    [[gnu::always_inline]] std::size_t read_fairly(std::size_t limit, Read&& read, HasMore&& has_more) {
        const std::size_t size = size_;
        const std::size_t share = size <= 1 ? limit : std::max<std::size_t>(limit / size, 1);
        std::size_t count = 0;
        keep_if([&](Entry entry) {
            if (count < limit) {
                count += read(entry, std::min(share, limit - count));
            }
            return has_more(entry);
        });
        if (size > 1 && size_ == size) {
            std::rotate(entries_.get(), entries_.get() + 1, entries_.get() + size);  // another one goes first
        }
        return count;
    }

private:
    std::unique_ptr<Entry[]> entries_;
    std::size_t size_ = 0;
};

}  // namespace bowline::dataplane
