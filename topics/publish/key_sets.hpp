#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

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
    bool on_keys(PeerIndex peer, const KeysFrame& frame);
    bool on_value_request(PeerIndex peer, const ValueRequestFrame& frame);
    /// Answers the requests that have come while the topic was restoring its keys. It may be gone.
    void answer_deferred(TopicId topic);
    void on_new_stream(PeerIndex peer);
    /// nullptr if the peer has sent none with that id.
    [[nodiscard]] const Set* find(PeerIndex peer, std::uint64_t id) const;
    void check_invariants() const;

private:
    using PeerKeys = std::pmr::map<std::uint64_t, Set>;
    struct Request {
        ValueRequestFrame frame;
        std::pmr::vector<std::byte> keys;
    };

    void defer(PeerIndex peer, const ValueRequestFrame& frame);

    TopicContext& node_;
    TopicTable& table_;
    std::pmr::map<PeerIndex, PeerKeys> by_peer_{node_.memory};  ///< on the present streams
    std::pmr::map<std::pair<TopicId, PeerIndex>, std::pmr::list<Request>> deferred_{node_.memory};  ///< likewise
};

}  // namespace bowline::topics
