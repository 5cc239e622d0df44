#include "topics/publish/publishing.hpp"

#include <algorithm>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::topics {

Topic& Publishing::add(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
                       std::uint64_t epoch, const Journaling& journaling) {
    activity.reserve();
    if (settings.role == Role::plain) {
        closed.serving.on_publishing(now, name);
    }
    const std::size_t ids_used = table.ids_used();
    Topic& topic = table.add(now, std::move(name), std::move(settings), memory, epoch, journaling);
    offers.on_added(now, topic, topic.id == ids_used);
    if (!topic.is_private()) {
        access.report_denied_patterns(topic);
    }
    return topic;
}

void Publishing::on_hello(PeerIndex peer) {
    if (offers.on_hello(peer)) {
        closer.repeat_ends(peer);
        table.look_at_closing();
        if (node_.guard.rules().has_rules() && peer != node_.self()) {
            node_.guard.notify(peer, HasRulesFrame{});
        }
    }
}

void Publishing::on_new_stream(Time now, PeerIndex peer, bool has_restarted) {
    offers.on_new_stream(peer);
    closed.serving.on_new_stream(now, peer);
    closed.answers.on_new_stream(peer);
    access.on_new_stream(peer);
    key_sets.on_new_stream(peer);
    searches.on_new_stream(peer);
    if (has_restarted) {
        closer.on_restart(peer);
    }
    table.look_at_closing();
    if (opens.is_opener(peer)) {
        subscribers.on_new_stream(now, peer, has_restarted);
    }
}

void Publishing::on_arrival(PeerIndex peer, std::uint64_t incarnation) {
    closer.on_arrival(peer, incarnation);
    closer.for_each_returned([&](PeerIndex reader, Topic& topic) {
        if (reader == peer && !protocol::mutated("r49_denied_freed_slot")) {
            access.judge_returned(topic, reader);
        }
    });
}

void Publishing::on_rules(Time now, const Permissions& before) {
    closed.serving.interrupt_all(now);
    access.on_rules(now, before);
    if (!protocol::mutated("r49_denied_on_return")) {
        closer.for_each_returned([this](PeerIndex reader, Topic& topic) { access.judge_returned(topic, reader); });
    }
}

void Publishing::on_liveness(Time now, PeerIndex peer, bool is_up) {
    offers.on_liveness(peer, is_up);
    if (!is_up) {
        closed.serving.interrupt(now, peer);
    }
    table.look_at_closing();
    if (opens.is_opener(peer)) {
        subscribers.on_liveness(now, peer, is_up);
    }
}

bool Publishing::is_held_by(PeerIndex peer) const {
    return opens.is_opener(peer) && std::ranges::any_of(table.topics(), [peer](const Topic* topic) {
               return topic->subscribers.contains(peer) && topic->subscribers.at(peer).holds;
           });
}

void Publishing::release(PeerIndex peer, std::uint64_t incarnation) {
    if (incarnation != 0) {
        closer.remember(peer, incarnation);
    }
    on_new_stream(table.now(), peer, true);
    opens.remove_opener(peer);
}

void Publishing::on_deadline(Time now) {
    node_.agenda.set(Task::topics, activity.serve(now));
    subscribers.serve(now);
    closer.serve(now);
    closed.serving.serve(now);
    closed.answers.serve(now);
    first_readers.serve(now);
    restorations.serve();
}

void Publishing::begin_stop() {
    table.begin_stop();
    first_readers.begin_stop();
    for (Topic* const topic : table.topics()) {
        activity.retire(*topic);  // so that cursors tell at once what they have filtered out
        for (const auto& [peer, subscriber] : topic->subscribers) {
            offers.ask(*topic, peer);
            // It gives the log up while it takes this node for down, and the ask may not reach it in time.
            if (subscriber.shares_log && peer != node_.self() && !protocol::mutated("r19_shared_log_gets_no_end")) {
                node_.shared.mailbox(peer)->set_own_end(topic->id, topic->writer.next_number());
            }
        }
        for (const auto& [peer, greeting] : offers.greeted()) {
            if (topic->settings.role == Role::replicated && !topic->subscribers.contains(peer) &&
                offers.is_introduced(*topic, peer) && offers.may_offer(*topic, peer) &&
                offers.may_subscribe(peer, *topic)) {
                offers.ask(*topic, peer);
            }
        }
    }
}

bool Publishing::is_drained() const {
    // A closed topic's subscribers are owed its end.
    const auto is_ending = [](const Topic* topic) { return topic->phase < Topic::Phase::gone; };
    const auto is_read = [this](const Topic& topic) {
        const auto is_behind = [&](const auto& entry) {
            return (entry.second.is_up || entry.second.holds) && entry.second.handled + 1 != topic.writer.next_number();
        };
        const auto may_come = [this](PeerIndex peer) { return offers.greeted().contains(peer) && offers.is_up(peer); };
        return std::ranges::none_of(topic.subscribers, is_behind) &&
               std::ranges::none_of(topic.peers.unaware, may_come) && !searches.is_being_opened(topic);
    };
    return !first_readers.are_awaited() && !closed.answers.are_awaited() &&
           std::ranges::none_of(table.closing(), is_ending) &&
           std::ranges::all_of(table.topics(), [&](const Topic* each) {
               const Topic& topic = *each;
               const std::uint64_t synced = topic.journal != nullptr ? topic.journal->synced.load() : 0;
               const bool is_syncing = topic.journal != nullptr && !topic.journal->user.is_replica &&
                                       topic.journal->state != JournalLink::State::failed &&
                                       synced + 1 != topic.front().writer.next_number();
               return !is_syncing && synced < topic.writer.next_number() && (topic.replica.has_heir || is_read(topic));
           });
}

void Publishing::check_invariants() const {
    table.check_invariants();
    activity.check_invariants();
    offers.check_invariants();
    subscribers.check_invariants();
    key_sets.check_invariants();
    searches.check_invariants();
    opens.check_invariants();
    access.check_invariants();
    closer.check_invariants();
}

}  // namespace bowline::topics
