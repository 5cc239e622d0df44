#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory_resource>
#include <set>
#include <utility>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/selections.hpp"
#include "topics/subscribe/value_requests.hpp"

namespace bowline::topics {

/// The copies that publishers have of the subscriptions' keys, so that they can filter (R30).
class KeyUploads {
public:
    struct Change {
        std::uint64_t set;
        KeyList keys;  ///< nullptr: none
        KeyAction action = KeyAction::add;
        std::uint64_t version = 0;
        std::size_t sent = 0;  ///< keys
    };

    KeyUploads(TopicContext& node, FeedTable& feeds, Selections& selections, ValueRequests& requests)
        : node_(node), feeds_(feeds), selections_(selections), requests_(requests) {}

    /// For each publisher that has the set.
    void add(const Change& change);
    /// The subscription has been cancelled, and its feeds have lost their selection.
    void drop(std::uint64_t id);
    void forget(const Feed& feed) {
        if (const auto upload = by_peer_.find(feed.peer()); upload != by_peer_.end()) {
            std::erase(upload->second.waiting, &feed);
        }
    }
    void on_new_stream(PeerIndex peer) { by_peer_.erase(peer); }
    /// Returns false if the feed's open has to wait until the publisher has the key set.
    bool prepare_open(Feed& feed);
    [[nodiscard]] bool is_waiting(const Feed& feed) const;
    /// Sends keys, and calls `open(feed)` for the feeds that have waited for them. Call in each poll, unless it
    /// is_idle().
    template <typename Open>
    void serve(Open&& open) {
        has_work_ = false;
        for (auto& [peer, upload] : by_peer_) {
            send_changes(peer, upload);
            has_work_ = has_work_ || !upload.changes.empty();
            for (; upload.changes.empty() && !upload.waiting.empty(); upload.waiting.pop_back()) {
                if (Feed& feed = *upload.waiting.back(); feed.selection()->filter.awaits_upload()) {
                    feed.selection()->filter.on_uploaded();
                    open(feed);
                }
            }
        }
        std::erase_if(by_peer_,
                      [](const auto& entry) { return entry.second.sets.empty() && entry.second.changes.empty(); });
    }
    /// Whether serve() may have something to send.
    [[nodiscard]] bool has_work() const { return has_work_; }
    [[nodiscard]] bool is_idle() const { return by_peer_.empty(); }
    void check_invariants() const;

private:
    /// The key sets that a publisher has on the present stream, and what it still lacks of them.
    struct Upload {
        explicit Upload(std::pmr::memory_resource* memory) : sets(memory), changes(memory), waiting(memory) {}

        std::pmr::set<std::uint64_t> sets;
        std::pmr::list<Change> changes;
        std::pmr::vector<Feed*> waiting;  ///< to send their opens
    };

    void send_changes(PeerIndex peer, Upload& upload);

    TopicContext& node_;
    FeedTable& feeds_;
    Selections& selections_;
    ValueRequests& requests_;
    std::pmr::map<PeerIndex, Upload> by_peer_{node_.memory};
    bool has_work_ = false;
};

}  // namespace bowline::topics
