#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "engine/topics/own_logs.hpp"
#include "journal/disk.hpp"
#include "topics/calls/publisher_calls.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::engine {
struct Topics;
}
namespace bowline::topics::replicas {
class Submitter;
}

namespace bowline::detail {

/// The state behind a Publisher handle.
struct PublisherState {
    EngineState& engine;
    engine::Topics& topics;
    topics::Topic& topic;                                 ///< to which it sends
    topics::Topic& shown;                                 ///< that subscribers read: the same, unless that is a stage
    std::array<std::shared_ptr<const void>, 2> memories;  ///< of their logs, until it is closed
    // The open claim.
    std::uint64_t ticket = 0;
    std::uint64_t claimed_number = 0;
    std::optional<std::uint64_t> claimed_key = {};
    /// For a short record that is written in several steps; see Topics::wants_draft().
    alignas(8) std::array<std::byte, 256> draft = {};
    // Another thread may ask for the status while the logs are being freed.
    std::uint64_t last_oldest = 1;  ///< of the log, once `is_freed` is set
    std::atomic<bool> is_freed = false;
    std::atomic<unsigned> readers = 0;
    topics::replicas::Submitter* submitter = nullptr;  ///< with PublishOptions::submit
};

}  // namespace bowline::detail

namespace bowline::engine {

/// The memory and the journal of this node's topics, from publish() until they are closed, and which neighbours may map
/// them (R29). Thread: the owner, unless noted.
class Publishers {
public:
    struct Wanted {
        std::string name;
        topics::TopicSettings settings;
        bool delivers_synced = false;
        bool restores_latest = false;
        topics::replicas::Terms terms = {};
        /// If the topic has a journal, this may read its log at `path`, which ends before `end`.
        std::function<journal::Outcome<void>(journal::Disk&, const std::string& path, std::uint64_t end)> read_journal =
            {};
    };

    /// The memory of a topic's log, and that of its stage if it has one.
    using Memories = std::array<OwnLogs::Memory, 2>;

    Publishers(detail::EngineState& engine, Topics& topics) : engine_(engine), topics_(topics) {}

    /// Name, settings and limit have been checked.
    Result<detail::PublisherState*> publish(Wanted wanted);
    /// For the next topic.
    Result<OwnLogs::Memory> add_log(const std::string& name, const dataplane::topics::LogShape& shape,
                                    bool is_replicated = false);
    /// For a log that no other process may map.
    static Result<OwnLogs::Memory> private_log(const dataplane::topics::LogShape& shape);
    /// Takes care of a new topic's memory.
    detail::PublisherState* adopt(topics::Topic& topic, const Memories& memories);
    void release(const topics::Topic& topic);
    [[nodiscard]] std::optional<topics::SharedLog> own_log(protocol::topics::TopicId id, std::uint64_t epoch);

    /// Any thread. The rules take effect at the next apply_permissions() or poll.
    void set_permissions(const std::vector<TopicPermission>& rules);
    void apply_permissions();
    void follow_permissions(const topics::Topic& topic);

private:
    Result<topics::Topic*> add_topic(Wanted wanted, Memories& memories);
    Result<topics::Topic*> publish_journaled(Wanted wanted, Memories& memories);
    /// Returns false if a neighbour has been given the log, and may not read it under the rules in force.
    bool restrict_log(protocol::topics::TopicId id, const std::string& name, bool is_replicated);

    detail::EngineState& engine_;
    Topics& topics_;
    std::vector<std::unique_ptr<detail::PublisherState>> publishers_;  ///< by label; nullptr if memory had run out
    std::vector<Memories> unowned_;                                    ///< of topics that have no PublisherState
};

}  // namespace bowline::engine
