#include "topics/poll/figures.hpp"

#include <cstddef>
#include <mutex>
#include <string_view>

#include "topics/common/context.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::topics {

namespace {

Figures::Published published_figures(const TopicContext& node, const Topic& topic) {
    const dataplane::multicast::MulticastContext* const context = node.outbox.multicast_context();
    Figures::Published figures;
    for (const auto& [peer, it] : topic.subscribers) {
        if (!it.is_listed) {
            continue;
        }
        figures.subscribers.push_back({.peer = std::string(node.name_of(peer)),
                                       .handled = it.handled,
                                       .up = it.is_up,
                                       .holds = it.holds,
                                       .blocks = it.blocks,
                                       .shares_log = it.shares_log,
                                       .replays = topic.journal != nullptr && topic.journal->is_replaying(peer),
                                       .missed = it.missed});
        if (context != nullptr && peer != node.self()) {
            figures.subscribers.back().way =
                dataplane::multicast::name_of(context->peer_state(peer)->ways_out[topic.id]);
            figures.subscribers.back().repairs = context->peer_state(peer)->repairs[topic.id].get();
        }
    }
    const dataplane::topics::LogView& log = topic.front().writer.view();
    figures.name = topic.name;
    figures.epoch = topic.epoch;
    figures.oldest = topic.writer.view().oldest_number();
    figures.sent = log.next_number() - 1;  // last, so that no lag is negative
    figures.history_bytes = log.shape().history_bytes;
    figures.keys = log.keys_in_use();
    figures.back_pressured = topic.front().gate.refusals();
    figures.group = context != nullptr ? context->setup.group_of(0, topic.name).ip.to_string() : "";
    figures.journal = topic.journal;
    figures.keys_max = log.shape().keys_max;
    figures.subscribers_max = topic.settings.subscribers_max;
    figures.is_replicated = topic.is_replicated();
    figures.keep_journal = topic.journal != nullptr ? topic.journal->weak_from_this().lock() : nullptr;
    for (Figures::Subscriber& subscriber : figures.subscribers) {
        subscriber.lag = figures.sent - subscriber.handled;
    }
    return figures;
}

const char* feed_state(const TopicManager& manager, const Feed& feed) {
    if (feed.state() == Feed::State::closed) {
        const bool is_rejected = feed.life.was_refused() || feed.life.was_denied();
        return feed.is_replicated && !is_rejected ? "down" : "closed";  // it waits for a replica's offer
    }
    if (feed.state() == Feed::State::away || !manager.mailboxes().is_up(feed.peer())) {
        return "down";
    }
    return feed.state() == Feed::State::open ? "open" : "opening";
}

Figures::Feed feed_figures(const TopicManager& manager, const Feed& feed) {
    Figures::Feed figures{.name = std::string(feed.name),
                          .publisher = std::string(manager.context().name_of(feed.peer())),
                          .state = feed_state(manager, feed),
                          .epoch = feed.epoch(),
                          .handled = feed.progress.handled(),
                          .missed = feed.counts().missed,
                          .shares_log = feed.log.is_direct(),
                          .filtered = feed.counts().filtered,
                          .conflated = feed.counts().conflated};
    if (feed.is_replicated) {
        figures.has_leader = manager.subscribing().replicas.leader_of(feed).has_leader();
    }
    if (feed.channel.has_joined()) {
        const dataplane::multicast::MulticastContext& context = *manager.context().shared.multicast_context;
        figures.way = dataplane::multicast::name_of(context.peer_state(feed.peer())->ways_in[feed.topic()]);
        figures.group = context.setup.group_of(0, feed.name).ip.to_string();
    }
    return figures;
}

}  // namespace

Figures figures_of(const TopicManager& manager) {
    const TopicContext& node = manager.context();
    const Subscribing& subscribing = manager.subscribing();
    Figures figures;
    const auto copy_each = [&node](const auto& all, const auto& copy) {
        for (std::size_t index = 0;; ++index) {
            const std::lock_guard lock(node.lock);
            if (index >= all.size()) {
                return;
            }
            copy(all[index]);
        }
    };
    copy_each(manager.publishing().table.topics(), [&](const Topic* topic) {
        if (!topic->is_served()) {
            figures.published.push_back(published_figures(node, *topic));
        }
    });
    copy_each(subscribing.feeds.all(), [&](const Feed& feed) {
        if ((feed.subscription() != 0 && !(feed.end.is_told() && (feed.end.is_gone() || feed.end.has_farewell()))) ||
            (feed.is_replicated && subscribing.replicas.leader_of(feed).has_told_of_none())) {
            figures.feeds.push_back(feed_figures(manager, feed));
        }
    });
    const std::lock_guard lock(node.lock);
    for (const auto& [id, interest] : subscribing.subscriptions.all()) {
        figures.patterns.push_back(interest.pattern);
    }
    for (const std::string_view name : manager.publishing().subscribers.cancelled()) {
        figures.cancelled.emplace_back(name);
    }
    figures.topics_taken = manager.publishing().table.ids_taken();
    figures.feeds_taken = subscribing.feeds.size();
    figures.subscribed_keys = subscribing.selections.key_count();
    return figures;
}

std::uint64_t malformed_frames(const TopicManager& manager) { return manager.mailboxes().malformed(); }

std::uint64_t denials(const TopicManager& manager, Item::Kind kind) { return manager.context().guard.denials(kind); }

}  // namespace bowline::topics
