#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <poll.h>

#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "bowline/topic.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/cli/options.hpp"
#include "tools/session/deadline.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/session.hpp"
#include "tools/traffic/published_topic.hpp"

namespace bowline::tools {

/// A topic to publish, and what it must be able to carry, even if the options allow less.
struct TopicNeeds {
    std::string name;
    std::size_t message_bytes = 0;
    std::size_t keyed_message_bytes = 0;
    std::size_t keys = 0;
    bool has_ingest_events = false;  ///< they need timestamps
};

/// The options of a command that publishes a topic.
struct PublicationOptions {
    std::string topic;
    std::span<const TopicNeeds> replayed;  ///< if not empty, `topic` is the pattern that has chosen these
    unsigned wait_for = 0;
    std::vector<std::string> hold_for;  ///< names, or "all"
    Duration hold_limit = Duration::s(10);
    std::uint64_t history = PublishOptions().history_bytes;
    Duration linger = Duration::s(5);
    Duration timeout;  ///< zero: none
    Deliver deliver = Deliver::at_once;
    unsigned keys_max = PublishOptions().keys_max;
    std::uint64_t keyed_message_max = PublishOptions().keyed_message_max;
    bool timestamps = false;
    bool restore_latest = false;
    bool submit = false;
    Duration expire_after;            ///< zero: never
    bool opens_topics_later = false;  ///< `topic` is not used; see Publication::find_or_open()
};

/// Adds --wait-for, --hold-for, --hold-limit, --history, --linger, --deliver, --submit and --expire-after, and returns
/// them.
std::vector<Option> bind_publication(Command& command, PublicationOptions& options);
/// Adds --speed: a factor, or 0 for `max`.
Option add_speed(Command& command, double& speed, const std::string& help);
/// Checks the options, and only then starts the engine.
Result<Session> start_publishing(const CommonOptions& common, const PublicationOptions& options);

/// Topics as a command publishes them: waits for subscribers at the beginning, and for them and the journal at the end.
/// Each wait fails on a signal, and after the `timeout`.
///
/// Thread: the session's. Session and options outlive it.
class Publication {
public:
    using Clock = std::chrono::steady_clock;

    /// Publishes the topic of the options.
    static Result<Publication> open(Session& session, const PublicationOptions& options, bool json);
    /// Publishes `topics`. Each session takes as many as a node may have. `deadline` replaces the options' `timeout`.
    static Result<Publication> open(std::span<Session> sessions, const PublicationOptions& options, bool json,
                                    std::span<const TopicNeeds> topics, Deadline deadline);

    /// Returns the topic's place in topics(). If it is new, opens it on the first session and waits for its
    /// subscribers.
    Result<std::size_t> find_or_open(const std::string& name);
    /// Waits for --wait-for; without it, briefly for those who are already running. A submitter waits for its leaders.
    Result<void> await_subscribers();
    /// Sleeps for up to `length`, until the engine has work or `other` is ready, and polls once.
    Result<void> turn(std::chrono::nanoseconds length = {}, pollfd other = kNoDescriptor);
    /// Polls until `due`, and sends the message once the topic takes it. Any other refusal is the value.
    Result<SendStatus> send_at(Clock::time_point due, Publisher publisher, std::optional<std::uint64_t> key,
                               std::span<const std::byte> message, std::span<const Event> ingest_events = {},
                               bool retires_key = false);
    /// Gives the subscribers of topics()[place] a gap of `count` numbers. They get --linger to read up to it, and again
    /// to get past it. Does nothing if the topic has a journal or is replicated.
    Result<void> skip(std::size_t place, std::uint64_t count);
    /// Waits until all that was sent is committed or synced, and until the subscribers have it. Fails if one for which
    /// a topic holds may not have.
    Result<void> finish();
    /// Stops the engine, which is the journal's last chance. Returns `outcome`, and what the journal lacks.
    Result<void> stop(const Result<void>& outcome);

    /// In the order of their names in open().
    [[nodiscard]] const std::vector<PublishedTopic>& topics() const { return topics_; }
    [[nodiscard]] const std::string& journal() const { return sessions_.front().config.journal; }

    void on_message(const Message&) {}
    void on_event(const Event& event);

private:
    Publication(std::span<Session> sessions, const PublicationOptions& options, int descriptor, Deadline deadline);

    Result<void> add(const TopicNeeds& topic);
    Result<void> await_leader(PublishedTopic& topic);
    Result<void> await_meeting();
    Result<void> await_readers();
    Result<void> linger_for(PublishedTopic& topic);
    [[nodiscard]] std::size_t subscribers_up() const;
    [[nodiscard]] std::string debt() const;

    std::span<Session> sessions_;
    const PublicationOptions* options_;
    int descriptor_;  // of the first session
    Deadline deadline_;
    PublishOptions settings_;
    PublishedTopic::Settings watching_;
    std::vector<PublishedTopic> topics_;
    std::map<std::string_view, std::size_t> places_;  // in topics_, by name
    Clock::time_point met_at_ = Clock::now();         // the start, or the latest peer_up or subscriber_joined
    unsigned sent_since_turn_ = 0;
    bool is_stopping_ = false;
    std::string not_submitted_;  // why some submissions may be missing
    std::uint64_t submission_reports_ = 0;
    std::string denied_;  // a topic to which the leader does not let this node submit
};

}  // namespace bowline::tools
