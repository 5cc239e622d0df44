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
    explicit PeerList(std::size_t peers) : entries_(std::make_unique<Entry[]>(peers)), end_(entries_.get()) {}

    [[nodiscard]] bool empty() const { return end_ == begin(); }
    [[nodiscard]] bool has_one() const { return end_ == begin() + 1; }
    [[nodiscard]] const Entry* begin() const { return entries_.get(); }
    [[nodiscard]] const Entry* end() const { return end_; }

    void push(Entry entry) { *end_++ = entry; }
    void clear() { end_ = entries_.get(); }

    /// Calls `serve` for each entry in order, and keeps those for which it returns true.
    template <typename Serve>
    [[gnu::always_inline]] void keep_if(Serve&& serve) {
        Entry* kept = entries_.get();
        for (const Entry* at = kept; at != end_; ++at) {
            if (const Entry entry = *at; serve(entry)) {
                *kept++ = entry;
            }
        }
        end_ = kept;
    }

    /// Reads up to `limit` items, an equal share from each peer, so that one that floods cannot starve the others.
    /// `read(entry, most)` returns how many it has read, `has_more(entry)` whether the peer stays in the list.
    template <typename Read, typename HasMore>
    [[gnu::always_inline]] std::size_t read_fairly(std::size_t limit, Read&& read, HasMore&& has_more) {
        const auto size = static_cast<std::size_t>(end_ - begin());
        const std::size_t share = size <= 1 ? limit : std::max<std::size_t>(limit / size, 1);
        std::size_t count = 0;
        keep_if([&](Entry entry) {
            if (count < limit) {
                count += read(entry, std::min(share, limit - count));
            }
            return has_more(entry);
        });
        if (size > 1 && end_ == begin() + size) {
            std::rotate(entries_.get(), entries_.get() + 1, end_);  // another one goes first
        }
        return count;
    }

private:
    std::unique_ptr<Entry[]> entries_;
    Entry* end_;
};

}  // namespace bowline::dataplane
