#pragma once

/// @file
/// Lists the topics of all nodes without subscribing to them, as `bowline topics` does. Call request_topic_list(), poll
/// the engine until is_topic_list_complete() or your own time limit, and then read topic_list().

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"

namespace bowline {

/// A subscriber of a listed topic, as the publisher sees it.
struct [[gnu::abi_tag("v3")]] ListedSubscriber {
    std::string name = {};  ///< the name of the subscribing node
    /// The subscriber has received every message up to this one, or a gap event for it. Subscribers report their
    /// progress within 0.1 s.
    std::uint64_t handled = 0;
    std::uint64_t lag = 0;     ///< how many messages have been published after `handled`
    bool up = false;           ///< whether the subscriber responds
    bool holds = false;        ///< whether the subscriber applies back-pressure instead of missing messages
    bool blocks = false;       ///< whether the publisher is waiting for this subscriber now
    bool replays = false;      ///< whether the subscriber is being served from the journal
    std::uint64_t missed = 0;  ///< see SubscriberStatus::missed
};

/// One topic of one publisher.
struct [[gnu::abi_tag("v3")]] ListedTopic {
    /// The state of a topic's journal.
    enum class Journal : std::uint8_t {
        none,     ///< the topic has no journal
        writing,  ///< the journal works
        full,     ///< the disk refuses messages for now
        failed,   ///< the journal has failed, and `synced` never advances again
    };
    /// What the node is to the topic. Each replica of a replicated topic lists it.
    enum class Role : std::uint8_t {
        publisher,  ///< the topic is an ordinary one
        replica,    ///< the node is a replica that does not lead, or one of version 0.4.0, which does not say
        leader,     ///< the node is the replica that leads
    };

    std::string name = {};     ///< the topic's name
    std::uint64_t epoch = 0;   ///< see Publisher::epoch()
    std::uint64_t oldest = 1;  ///< the sequence number of the oldest message that is still kept
    std::uint64_t sent = 0;    ///< the sequence number of the last message; 0: none yet
    /// How long the publisher's process had had the topic when it read `sent`, by its own clock. To get a rate from two
    /// lists, divide the difference of `sent` by the difference of `age`.
    std::chrono::nanoseconds age = {};
    Journal journal = Journal::none;                 ///< the state of the topic's journal
    std::uint64_t synced = 0;                        ///< the disk has confirmed all messages up to this one
    std::uint64_t journal_bytes = 0;                 ///< the size of the topic's journal files
    std::vector<ListedSubscriber> subscribers = {};  ///< sorted by name
    Role role = Role::publisher;                     ///< what the node is to the topic
};

/// What one node has answered.
struct [[gnu::abi_tag("v3")]] ListedNode {
    /// How far the node has answered.
    enum class State : std::uint8_t {
        answered,  ///< `topics` is complete; it is empty if the node publishes no matching topic
        pending,   ///< the node is up, but its answer has not arrived, or only a part of it has
        down,      ///< the node is not up, and has not answered completely
        too_old,   ///< the node runs version 0.3.0, which has topics but cannot be asked for them
        invalid,   ///< the node's answer was malformed, or had more than 1,048,576 subscribers, and was discarded
    };

    std::string name = {};                 ///< the node's name
    std::uint64_t incarnation = 0;         ///< the last known incarnation of a peer's process; otherwise 0
    State state = State::pending;          ///< how far the node has answered
    std::vector<ListedTopic> topics = {};  ///< sorted by name
};

/// Returns the enumerator's name, such as "writing". The string is static.
const char* to_string(ListedTopic::Journal journal);
/// Returns the enumerator's name, such as "leader". The string is static.
const char* to_string(ListedTopic::Role role);
/// Returns the enumerator's name, such as "too_old". The string is static.
const char* to_string(ListedNode::State state);

/// Asks every peer, and this node, for its topics that match `pattern`. The call does not wait: later polls collect the
/// answers, and also ask the peers that come up later. No message is read, and the node does not become a subscriber.
///
/// An engine has one list, so the call discards the answers to the previous request. Fails if the pattern is invalid,
/// on any thread but the engine's owner, or if the engine is stopping.
Result<void> request_topic_list(Engine& engine, std::string_view pattern = ">");
/// Whether no node is `pending`. The call does not wait for peers that are down, which all peers are right after the
/// start. It returns false whenever topic_list() would fail.
[[nodiscard]] bool is_topic_list_complete(const Engine& engine);
/// Returns a copy of the answers so far, with one entry for each peer and one for this node, sorted by name. Fails
/// before the first request_topic_list(), on any thread but the engine's owner, or if the engine is stopping.
[[nodiscard]] Result<std::vector<ListedNode>> topic_list(const Engine& engine);

}  // namespace bowline
