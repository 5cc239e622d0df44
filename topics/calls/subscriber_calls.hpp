#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "protocol/packet.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::topics {

/// What a program may ask about its subscriptions and their messages, and do with them. Thread: the application's.
class SubscriberCalls {
public:
    /// What has brought a run: a packet of a stream, or else the copy of a multicast packet, which has only its time.
    struct Carrier {
        protocol::Packet* packet = nullptr;
        std::int64_t arrival_ns = 0;
    };

    explicit SubscriberCalls(TopicManager& manager) : manager_(manager), side_(manager.subscribing()) {}

    /// By id.
    [[nodiscard]] const auto& all() const { return side_.subscriptions.all(); }
    /// nullptr if it has ended.
    [[nodiscard]] const Interest* find(std::uint64_t id) const {
        const auto found = all().find(id);
        return found != all().end() ? &found->second : nullptr;
    }
    /// The one that decides where the topic starts. Some subscription must match.
    [[nodiscard]] const Interest& earliest_for(std::string_view topic) const {
        return all().at(side_.subscriptions.earliest_for(topic));
    }
    /// The pattern of a subscription that could get the same topics as `interest`, where one of the two selects.
    [[nodiscard]] const std::string* find_rival(const Interest& interest) const;
    void report_values(std::uint64_t id) const { side_.subscriptions.report_values(id); }
    void include_closed(std::uint64_t id) const { side_.include_closed(id); }
    [[nodiscard]] bool awaits_closed(std::uint64_t id) const { return side_.closed.inquiries.are_open_for(id); }

    // See Progress.
    [[nodiscard]] std::vector<Position> positions(std::uint64_t id) const { return side_.progress.positions(id); }
    void hold_until_stored(std::uint64_t id) const { side_.progress.hold_until_stored(id); }
    [[nodiscard]] bool mark_stored(std::uint64_t id, const Position& position) const {
        return side_.progress.mark_stored(id, position);
    }

    /// nullptr unless it has keys or conflates.
    [[nodiscard]] const Selection* selection_of(std::uint64_t id) const { return side_.selections.find(id); }
    /// Of all subscriptions.
    [[nodiscard]] std::size_t key_count() const { return side_.selections.key_count(); }
    [[nodiscard]] std::uint64_t add_keys(std::uint64_t id, std::span<const std::uint64_t> keys) const {
        return side_.add_keys(id, keys);
    }
    void remove_keys(std::uint64_t id, std::span<const std::uint64_t> keys) const { side_.remove_keys(id, keys); }

    // Of the feed with an item's label.
    [[nodiscard]] std::uint64_t epoch_of(Label label) const { return side_.feeds.at(label).epoch(); }
    [[nodiscard]] std::uint64_t subscription_of(Label label) const { return side_.feeds.at(label).subscription(); }

    /// The topic of any event, which the application may keep for longer than its label is valid.
    [[nodiscard]] NameId name_id_of(const Item& event) const;
    [[nodiscard]] std::string_view text_of(NameId name) const { return manager_.context().names.text(name); }
    /// Those of the journal that has started in `epoch`, after ask_for_epochs().
    [[nodiscard]] std::span<const JournalLink::Epoch> epochs_of(PeerIndex publisher, std::string_view topic,
                                                                std::uint64_t epoch) const;
    void ask_for_epochs() const { side_.opener.ask_for_epochs(); }
    /// Whether this node has read a replicated topic up to that position.
    [[nodiscard]] bool has_read(std::string_view topic, std::uint64_t epoch, std::uint64_t next) const {
        const Feed* const feed = side_.feeds.find_replicated(topic);
        return feed != nullptr && feed->epoch() == epoch && next <= feed->next();
    }
    /// For a run of the open poll. Nothing if it has come through shared memory.
    [[nodiscard]] std::optional<Carrier> carrier_of(const Item& run) const;

private:
    const TopicManager& manager_;
    Subscribing& side_;
};

}  // namespace bowline::topics
