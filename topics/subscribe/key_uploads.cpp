#include "topics/subscribe/key_uploads.hpp"

#include <algorithm>
#include <span>

#include "protocol/check.hpp"

namespace bowline::topics {

void KeyUploads::add(const Change& change) {
    for (auto& [peer, upload] : by_peer_) {
        if (upload.sets.contains(change.set)) {
            has_work_ = true;
            upload.changes.push_back(change);
        }
    }
}

void KeyUploads::drop(std::uint64_t id) {
    for (auto& [peer, upload] : by_peer_) {
        std::erase_if(upload.waiting, [](const Feed* feed) { return feed->selection() == nullptr; });
        std::erase_if(upload.changes, [id](const Change& change) { return change.set == id; });
        if (upload.sets.erase(id) != 0) {
            has_work_ = true;
            upload.changes.push_back({.set = id, .keys = nullptr, .action = KeyAction::drop_set});
        }
    }
}

/// A publisher that shares its log, or does not know key sets, leaves the filtering to this node.
bool KeyUploads::prepare_open(Feed& feed) {
    FeedSelection& own = *feed.selection();
    if (!own.shared.keys || feed.log.is_direct() || feed.peer() == node_.self() ||
        !node_.outbox.knows_symbols(feed.peer())) {
        if (own.filter.is_remote()) {
            requests_.end_remote_filter(feed);
        }
        return true;
    }
    Upload& upload = by_peer_.try_emplace(feed.peer(), node_.memory).first->second;
    if (upload.sets.insert(own.shared.id).second) {
        has_work_ = true;
        upload.changes.push_back(
            {.set = own.shared.id, .keys = selections_.all_keys_of(own.shared), .version = own.shared.version});
    }
    if (upload.changes.empty()) {
        own.filter.on_named();
    } else if (!own.filter.awaits_upload()) {
        own.filter.on_upload_pending();
        has_work_ = true;
        upload.waiting.push_back(&feed);
        feeds_.look_soon();
    }
    return upload.changes.empty();
}

bool KeyUploads::is_waiting(const Feed& feed) const {
    const auto upload = by_peer_.find(feed.peer());
    return upload != by_peer_.end() && std::ranges::count(upload->second.waiting, &feed) != 0;
}

/// While the peer's mailbox has room. After a backlog, the worker rings when there is more.
void KeyUploads::send_changes(PeerIndex peer, Upload& upload) {
    while (!upload.changes.empty() && node_.outbox.backlog(peer) == 0) {
        Change& change = upload.changes.front();
        const auto left =
            change.keys != nullptr ? std::span(*change.keys).subspan(change.sent) : std::span<const std::uint64_t>();
        const Words keys = Words(left).first(protocol::topics::kBodyWordsMax);
        const bool is_last = keys.size() == left.size();
        node_.outbox.send(peer, KeysFrame{.set = change.set,
                                          .action = change.action,
                                          .is_last = is_last,
                                          .version = change.version,
                                          .keys_left = left.size(),
                                          .keys = keys});
        change.sent += keys.size();
        if (is_last) {
            upload.changes.pop_front();
        }
    }
}

void KeyUploads::check_invariants() const {
    for (const auto& [peer, upload] : by_peer_) {
        BOWLINE_CHECK(
            std::ranges::all_of(upload.waiting, [](const Feed* feed) { return feed->selection() != nullptr; }));
        for (const Change& change : upload.changes) {
            BOWLINE_CHECK(upload.sets.contains(change.set) != (change.action == KeyAction::drop_set));
        }
    }
}

}  // namespace bowline::topics
