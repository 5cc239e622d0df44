#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "topics/common/context.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// The key sets of subscribers, and the initial values that they ask for (R30).
class KeySets {
public:
    struct Set {
        std::shared_ptr<dataplane::topics::KeySet> keys;
        std::uint64_t version = 0;
    };

    KeySets(TopicContext& node, TopicTable& table) : node_(node), table_(table) {}

    /// These two return false for a frame that no subscriber sends.
    bool on_keys(PeerIndex peer, const Frame& frame);
    bool on_value_request(PeerIndex peer, const Frame& frame);
    void on_new_stream(PeerIndex peer) { by_peer_.erase(peer); }
    /// nullptr if the peer has sent none with that id.
    [[nodiscard]] const Set* find(PeerIndex peer, std::uint64_t id) const;
    void check_invariants() const;

private:
    using PeerKeys = std::pmr::map<std::uint64_t, Set>;

    TopicContext& node_;
    TopicTable& table_;
    std::pmr::map<PeerIndex, PeerKeys> by_peer_{node_.memory};  ///< on the present streams
};

}  // namespace bowline::topics
