#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/topics/permissions.hpp"
#include "sim/clock.hpp"
#include "sim/ingest/exchange_script.hpp"
#include "sim/replicas/deed.hpp"

namespace bowline::sim {

/// What a simulated application does with topics, beside the node and the kind of action. Plain data.
struct TopicDeed {
    enum class Kind : std::uint8_t {
        open,
        publish,
        subscribe,
        unsubscribe,
        list,
        permit,
        unpublish,
        add_keys,
        remove_keys,
        abandon,
        replicas,
        ingest
    };
    struct Hold {
        std::vector<NodeId> nodes = {};
        bool is_for_all = false;
        Duration limit = Duration::s(10);
        bool operator==(const Hold&) const = default;
    };
    struct Limits {
        std::uint32_t subscribers_max = 1024;
        bool keeps_idle_feeds = true;                   ///< for subscribe. Otherwise its process frees them at once
        std::optional<std::uint32_t> backlog_max = {};  ///< for abandon. Nothing: it abandons all streams now

        bool operator==(const Limits&) const = default;
    };

    /// What becomes of the newest message of each key.
    struct Latest {
        bool is_restored = false;        ///< by open, with a journal
        bool is_restored_later = false;  ///< as from a long journal
        bool is_retired = false;         ///< by publish
        bool operator==(const Latest&) const = default;
    };
    static constexpr std::uint32_t kKeysMax = 256;
    static constexpr std::uint32_t kHistoryBytesMax = 16U << 20U;

    Kind kind = Kind::open;
    std::string name;  ///< or the pattern

    // open
    std::uint32_t history_bytes = 64U << 10U;
    Hold hold = {};
    Limits limits = {};
    bool delivers_synced = false;  ///< only counts with a journal
    Latest latest = {};
    bool has_timestamps = false;

    // publish
    std::uint64_t count = 1;
    std::uint32_t size = 32;
    std::uint32_t keys = 0;  ///< the messages have the keys from 1 to this, in turn
    Duration every = {};     ///< 0: all at once

    // subscribe
    bool from_first = false;
    bool wants_epochs = false;      ///< as a recorder does
    bool remembers_epochs = false;  ///< as an engine's subscriptions do. Without it, it acts like one of 0.4.0
    bool is_replicated = false;     ///< the node's setting `replicas` names the topic
    bool wants_latest = false;
    bool wants_gaps = false;             ///< rather than a replay
    std::optional<Duration> since = {};  ///< a time of the script
    bool resumes = false;  ///< from where this node's earlier subscriptions ended, also in an earlier process
    /// It stores its positions so long after it has handled a message, and holds until then. Nothing: in the handler.
    std::optional<Duration> stores_after = {};
    bool records = false;  ///< a recorder gets the messages, and `stores_after` is the delay of its syncs
    std::optional<std::vector<std::uint64_t>> key_set = {};  ///< also for add_keys and remove_keys
    bool wants_initial_values = false;
    Duration conflate_after = {};
    Duration handler_time = {};  ///< from now on, the application takes this long for each item of any topic

    // permit
    std::vector<protocol::topics::PermissionRule> rules = {};  ///< they replace the node's earlier ones

    ReplicaDeed replicas = {};
    ExchangeScript exchange = {};  ///< for ingest

    bool operator==(const TopicDeed&) const = default;
};

}  // namespace bowline::sim
