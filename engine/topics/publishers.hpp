#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "engine/topics/own_logs.hpp"
#include "journal/disk.hpp"
#include "topics/calls/publisher_calls.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::engine {
struct Topics;
class TopicsPoller;
}  // namespace bowline::engine
namespace bowline::topics::replicas {
class Submitter;
}

namespace bowline::detail {

/// The state behind a Publisher handle. It is all that stays of a closed topic, since the handle stays valid (R49).
struct PublisherState {
    /// Of a journal that has not ended with all messages synced.
    struct Shortfall {
        PublisherStatus status;
        std::string error;
    };
    /// Lets any thread use the topic and its log, unless it then finds `is_freed` set.
    class Reading {
    public:
        explicit Reading(PublisherState& state);
        ~Reading() {
            if (readers_ != nullptr) {
                --*readers_;
            }
        }
        Reading(const Reading&) = delete;
        Reading& operator=(const Reading&) = delete;

    private:
        std::atomic<unsigned>* readers_ = nullptr;
    };

    /// These two need a Reading.
    [[nodiscard]] topics::JournalLink* journal() const { return is_freed ? nullptr : topic->journal; }
    [[nodiscard]] PublisherStatus status() const;

    EngineState& engine;
    engine::Topics& topics;
    engine::TopicsPoller& poll;  ///< that of `topics`, except in a dry run. A send uses only this one
    topics::Topic* topic;        ///< to which it sends. Once `is_freed` is set, it may be another closed one
    topics::Topic* shown;        ///< that subscribers read: the same, unless that is a stage
    topics::replicas::Submitter* submitter = nullptr;  ///< with PublishOptions::submit
    std::string_view name = {};
    std::uint64_t epoch = 0;
    std::uint64_t last_oldest = 1;  ///< once `is_freed` is set, like the next two
    std::uint64_t last_sent = 0;
    std::unique_ptr<Shortfall> shortfall = {};
    std::uint32_t message_max = 0;
    std::atomic<unsigned> readers = 0;
    std::atomic<bool> is_freed = false;  ///< its logs
    bool is_journaled = false;
    bool takes_notices = false;
};

/// Publisher::send() for the topic of a dry run.
void send_dry(PublisherState& topic, std::span<const std::byte> bytes);

}  // namespace bowline::detail

namespace bowline::engine {

/// The memory and the journal of this node's topics, from publish() until they are closed, and which neighbours may map
/// them (R29). Thread: the owner, unless noted.
///
/// The parts of a topic have three lifetimes. Its memories are given up when it has closed, in release(). Its Topic
/// stays until a later adopt() finds that nothing uses it. Its PublisherState stays as long as the engine, because the
/// application may keep the handle. A send follows the state's pointer to a Topic without testing it, so the states of
/// discarded topics all point to one closed Topic, which is kept to refuse their sends.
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

    struct Memories {
        OwnLogs::Memory log;
        OwnLogs::Memory stage;  ///< empty unless the topic has a stage
    };

    Publishers(detail::EngineState& engine, Topics& topics) : engine_(engine), topics_(topics) {}

    /// Name, settings and limit have been checked.
    Result<detail::PublisherState*> publish(Wanted wanted);
    /// For the next topic.
    Result<OwnLogs::Memory> add_log(const std::string& name, const dataplane::topics::LogShape& shape,
                                    bool is_replicated = false);
    /// For a log that no other process may map.
    static Result<OwnLogs::Memory> private_log(const dataplane::topics::LogShape& shape);
    /// Takes care of a new topic's memory. A replica's topics get no PublisherState, and nor do served ones.
    detail::PublisherState* adopt(topics::Topic& topic, const Memories& memories);
    void release(const topics::Topic& topic);
    [[nodiscard]] std::optional<topics::SharedLog> own_log(protocol::topics::TopicId id, std::uint64_t epoch);

    /// Any thread. The rules take effect at the next apply_permissions() or poll.
    void set_permissions(const std::vector<TopicPermission>& rules);
    void apply_permissions();
    void follow_permissions(const topics::Topic& topic);

private:
    struct Adopted {
        topics::Topic* topic = nullptr;
        detail::PublisherState* state = nullptr;
        Memories memories;  ///< until it is closed
    };
    using AdoptedTopics = std::map<topics::Label, Adopted>;

    /// Returns false if the closed topic is still needed.
    bool discard(const Adopted& closed);
    Result<topics::Topic*> add_topic(Wanted wanted, Memories& memories);
    Result<topics::Topic*> publish_journaled(Wanted wanted, Memories& memories);
    /// Returns false if a neighbour has been given the log, and may not read it under the rules in force.
    bool restrict_log(protocol::topics::TopicId id, const std::string& name, bool is_replicated);

    detail::EngineState& engine_;
    Topics& topics_;
    std::vector<std::unique_ptr<detail::PublisherState>> states_;
    AdoptedTopics open_;
    AdoptedTopics closed_;               ///< the next new topic discards them
    topics::Topic* stand_in_ = nullptr;  ///< the first closed topic, which refuses the sends to all discarded ones
    std::vector<Memories> unowned_;      ///< of topics that have no PublisherState
};

}  // namespace bowline::engine
