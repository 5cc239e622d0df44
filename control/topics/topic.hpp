#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "control/topics/item.hpp"
#include "dataplane/topics/cursor.hpp"
#include "dataplane/topics/log_writer.hpp"
#include "protocol/time.hpp"

namespace bowline::control::topics {

struct TopicSettings {
    dataplane::topics::LogShape shape{.history_bytes = 16U << 20U, .keys_max = 4096, .keyed_message_max = 1024};
    std::vector<std::string> hold_for;
    bool hold_for_all = false;
    protocol::Duration hold_limit = protocol::Duration::s(10);
    std::uint32_t subscribers_max = 1024;
};

/// A peer that reads one of this node's topics. The atomics change without the desk's lock.
struct Subscriber {
    std::uint64_t serial = 0;  ///< of its opening, which it repeats on a new stream
    dataplane::topics::Reading reading;
    std::atomic<std::uint64_t> handled{0};
    std::atomic<bool> holds{false};
    std::atomic<bool> blocks{false};  ///< a send has been refused for its sake
    bool is_named = false;            ///< it holds once it has caught up
    bool shares_log = false;
    bool is_up = true;
    bool has_died = false;   ///< it holds for the process that has taken its place
    bool is_listed = false;  ///< the application has been told that it has joined, and not that it has left
    protocol::Time hold_ends = protocol::Time::never();  ///< while it blocks or is down
};

/// One of this node's topics.
struct Topic {
    Topic(protocol::topics::TopicId number, std::string called, TopicSettings wanted, std::span<std::byte> memory,
          std::uint64_t log_epoch, protocol::Time now)
        : writer(memory, wanted.shape, log_epoch),
          message_max(wanted.shape.message_max()),
          id(number),
          name(std::move(called)),
          settings(std::move(wanted)),
          epoch(log_epoch),
          born(now) {}

    dataplane::topics::TopicWriter writer;
    const std::size_t message_max;
    bool is_active = false;  ///< see dataplane::topics::Board
    const protocol::topics::TopicId id;
    const std::string name;
    const TopicSettings settings;
    const std::uint64_t epoch;
    const protocol::Time born;
    std::uint64_t next_at_last_look = 0;
    std::atomic<std::uint64_t> back_pressured{0};  ///< refused sends
    std::map<PeerIndex, Subscriber> subscribers;
    std::set<PeerIndex> refused;  ///< they are offered the topic again when there is room
};

}  // namespace bowline::control::topics
