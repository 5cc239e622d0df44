#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "topics/replicas/local_replica.hpp"

namespace bowline::topics::replicas {

/// Another replica, or an observer.
struct Other {
    [[nodiscard]] Member member() const { return {name, status ? status->copy : 0}; }
    [[nodiscard, gnu::always_inline]] bool is_in_sync(const Record& record) const {
        return status && record.is_in_sync(name, status->copy);
    }

    std::string name;
    std::optional<PeerIndex> peer = {};  ///< once it has said hello
    std::optional<Status> status = {};   ///< the last, on the present stream
    CommitPoint committed = {};          ///< likewise
    Time heard_at = {};
    Time advanced_at = {};          ///< when it last had everything, or acknowledged more
    bool is_permitted = true;       ///< by this node's rules
    std::uint64_t extra_flags = 0;  ///< in the statuses to this one
    Status sent = {};
    Time mark_due = Time::never();  ///< a commit mark that has been put off
    Time blocked_since = Time::never();
    bool owes_status = true;
};

}  // namespace bowline::topics::replicas
