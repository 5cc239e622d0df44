#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "topics/poll/manager.hpp"

namespace bowline::topics {

/// What a program may ask about this node's topics, and do with them. Thread: the application's.
class PublisherCalls {
public:
    /// What the layer needs from the owner of the logs' memory.
    struct Host {
        std::function<void()> wake_journal;
        std::function<void(const Topic&)> release;       ///< it has been closed
        std::function<void(const Topic&)> restrict_log;  ///< there are new permissions
        protocol::LogSink log;
        FirstReaders::MayAppear may_appear;
        std::function<std::optional<PeerIndex>(std::string_view name)> find_peer = {};
    };
    static constexpr std::size_t kDraftOverhead = MessageWriter::kDraftOverhead;

    explicit PublisherCalls(TopicManager& manager) : node_(manager.context()), side_(manager.publishing()) {}

    void set_host(Host host) const {
        side_.closer.set_hooks({.wake_journal = std::move(host.wake_journal),
                                .release = std::move(host.release),
                                .find_peer = std::move(host.find_peer)});
        side_.first_readers.set_may_appear(std::move(host.may_appear));
        node_.guard.hooks = {.log = std::move(host.log), .restrict_log = std::move(host.restrict_log)};
    }
    /// The node asks about closed topics, and answers for its own (R56). Call it before the first poll.
    void begin_inquiries(ClosedTopicsHost host) const {
        side_.closed.host = std::move(host);
        side_.closed.answers.begin(side_.table.now());
        node_.inquires = true;
    }
    /// For the journal's threads.
    [[nodiscard]] JournalBells& journal_bells() const { return node_.agenda.journal_bells(); }
    /// Those that are in force.
    [[nodiscard]] const Permissions& permissions() const { return node_.guard.rules(); }
    [[nodiscard]] bool may_multicast(const Topic& topic) const {
        return side_.offers.may_multicast(permissions(), topic);
    }

    /// See Activity.
    [[nodiscard]] std::uint64_t looks() const { return side_.activity.looks(); }
    [[nodiscard]] FirstReaders& first_readers() const { return side_.first_readers; }

    // See TopicTable.
    void on_polled_again() const { side_.table.on_polled_again(); }
    [[nodiscard]] std::optional<TopicId> next_id() const { return side_.table.next_id(); }
    [[nodiscard]] bool has_room_for_topic() const { return side_.table.has_room_for_program(); }
    [[nodiscard]] const Topic* find(std::string_view name) const { return side_.table.find(name); }
    [[nodiscard]] const Topic* at(TopicId id) const { return side_.table.at(id); }
    void close(Topic& topic) const { side_.table.close(topic); }
    void discard(const Topic& topic) const { side_.table.discard(topic); }

    // See MessageWriter.
    [[nodiscard, gnu::always_inline]] Refusal make_room(Topic& topic, std::size_t size,
                                                        std::optional<std::uint64_t> key) const {
        return side_.writer.make_room(topic, size, key);
    }
    [[nodiscard, gnu::always_inline]] std::uint64_t commit(Topic& topic, std::size_t size,
                                                           std::optional<std::uint64_t> key, std::int64_t stamp) const {
        return side_.writer.commit(topic, size, key, stamp);
    }
    [[nodiscard]] std::uint64_t commit_with_notices(Topic& topic, std::span<const std::byte> message,
                                                    std::int64_t stamp,
                                                    const protocol::topics::Notices& notices) const {
        return side_.writer.commit_with_notices(topic, message, stamp, notices);
    }
    [[nodiscard]] Refusal skip(Topic& topic, std::uint64_t count) const { return side_.writer.skip(topic, count); }
    [[nodiscard]] Refusal make_room_to_retire(Topic& topic, std::size_t size) const {
        return side_.writer.make_room_to_retire(topic, size);
    }
    /// `shown`: the topic that subscribers read, and not its stage.
    [[nodiscard]] std::uint64_t retire(Topic& shown, std::uint64_t key, std::span<const std::byte> message,
                                       std::int64_t stamp) const {
        side_.starts.allow_stamps(shown);
        return side_.writer.retire(shown.front(), key, message, stamp);
    }
    [[nodiscard]] std::uint64_t commit_draft(Topic& topic, std::byte* record, std::size_t size,
                                             std::optional<std::uint64_t> key, std::int64_t stamp) const {
        return side_.writer.commit_draft(topic, record, size, key, stamp);
    }

private:
    TopicContext& node_;
    Publishing& side_;
};

}  // namespace bowline::topics
