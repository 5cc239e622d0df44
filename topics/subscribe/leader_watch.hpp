#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/log_sink.hpp"
#include "protocol/time.hpp"
#include "topics/common/item.hpp"

namespace bowline::topics {

/// Tells a subscriber or a submitter that its replicated topic has no leader, and then that it has one again (R39). A
/// failover is usually over before that. Thread: the application's. Pure.
class LeaderWatch {
public:
    static constexpr protocol::Duration kPatience = protocol::Duration::s(1);
    /// The replicas may be starting too.
    static constexpr protocol::Duration kFirstPatience = protocol::Duration::s(5);

    /// The topic, and where the news about it goes.
    struct Audience {
        std::string_view topic;
        Label label;
        PeerIndex self;
        std::vector<Item>& items;
        const protocol::LogSink& log;  ///< may be empty
        const std::function<std::string_view(PeerIndex)>& name_of;
    };

    /// Call whenever the leader may have changed, and at the deadline.
    void update(protocol::Time now, std::optional<PeerIndex> leader, const Audience& audience);
    /// This node's own rules keep it from using that leader. The warning about that replaces the advice to start the
    /// replicas, until forget_excluded().
    void on_excluded(PeerIndex leader, const Audience& audience);
    void forget_excluded() { excluded_.reset(); }
    [[nodiscard]] protocol::Time deadline() const { return is_told_ ? protocol::Time::never() : tell_at_; }
    [[nodiscard]] bool has_leader() const { return has_had_leader_ && tell_at_.is_never(); }
    [[nodiscard]] bool has_told_of_none() const { return is_told_; }

private:
    protocol::Time tell_at_ = protocol::Time::never();  ///< never: it has a leader, or has not looked yet
    std::optional<PeerIndex> excluded_;
    bool has_had_leader_ = false;
    bool is_told_ = false;
};

}  // namespace bowline::topics
