#include "topics/publish/closer.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <string>

#include <fmt/core.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"

namespace bowline::topics {

void Closer::serve(Time now) {
    table_.free_if([&](Topic& topic) { return continue_closing(now, topic); });
}

/// Returns whether the topic can be freed.
bool Closer::continue_closing(Time now, Topic& topic) {
    using Phase = Topic::Phase;
    JournalLink* const journal = topic.journal;
    if (topic.phase == Phase::draining) {
        if (journal != nullptr && topic.settings.role == Role::plain) {
            journal->request_sync(topic.closing.last);  // R20
        }
        const bool has_failed = journal != nullptr && journal->state == JournalLink::State::failed;
        if (topic.writer.next_number() !=
            (has_failed && topic.stage != nullptr ? journal->synced + 1 : topic.front().writer.next_number())) {
            return false;  // the journal has news when it has synced more
        }
        if (topic.settings.role == Role::submissions && *topic.taken + 1 != topic.writer.next_number()) {
            return false;
        }
        topic.phase = Phase::ending;
        topic.closing.gone_at = table_.now(now) + topic.settings.hold_limit;
        activity_.retire(topic);
        for (const auto& [peer, greeting] : offers_.greeted()) {
            if (topic.settings.role == Role::plain && offers_.is_introduced(topic, peer) &&
                offers_.may_offer(topic, peer) && offers_.may_subscribe(peer, topic) && !greeting.spent[topic.id]) {
                offers_.tell_end(topic, peer);
            }
        }
    }
    if (topic.phase == Phase::ending) {
        if (const Time at = gone_at(topic);
            topic.settings.role == Role::plain && now < at && !protocol::mutated("r32_waits_for_nobody")) {
            table_.look_by(at);
            return false;
        }
        report_absent_holders(topic);
        end_now(now, topic);
    }
    if (journal != nullptr && journal->threads != 0) {
        return false;
    }
    if (journal != nullptr) {
        journal_news_.pass_events(topic);
        if (journal->state == JournalLink::State::failed && topic.settings.role == Role::plain) {
            ends_.on_journal_failed(table_.name_of(topic.label));
        }
    }
    hooks_.release(topic);
    if (topic.settings.role != Role::plain) {
        node_.agenda.call_replicas(journal != nullptr ? journal->user.replica : 0);
    }
    if (topic.is_of_program() && !topic.is_served()) {
        node_.items.push_back(
            {.second = topic.closing.last, .label = topic.label, .peer = node_.self(), .kind = Item::Kind::closed});
    }
    return true;
}

/// The subscriber of a served topic answers its end when it has read all that it wants.
Time Closer::gone_at(const Topic& topic) const {
    if (topic.is_served()) {
        return topic.peers.unaware.empty() ? Time() : Time::never();
    }
    return is_read_to_end(topic) ? earlier(hellos_due(topic), topic.closing.gone_at) : topic.closing.gone_at;
}

void Closer::end_now(Time now, Topic& topic) {
    topic.phase = Topic::Phase::gone;
    tell_gone(now, topic);
    if (node_.inquires && topic.settings.role == Role::plain && !topic.is_served()) {
        ends_.add({table_.name_of(topic.label), topic.journal != nullptr, topic.epoch, topic.writer.next_number(),
                   topic.born(), table_.now(now), topic.journal != nullptr ? topic.journal->first : 1});
    }
    if (topic.journal != nullptr) {
        topic.journal->requests.is_ending = true;
        node_.agenda.journal_bells().is_awaited = true;
        hooks_.wake_journal();
    }
}

/// The streams begin with the node's first topic, and this thread learns of each one only later.
Time Closer::hellos_due(const Topic& topic) const {
    if (protocol::mutated("r32_gone_before_hello")) {
        return {};
    }
    constexpr Duration kStreamsKnownWithin = Duration::ms(20);
    Time due = table_.hellos_due(table_.first_born(), kStreamsKnownWithin);
    for (PeerIndex peer = 0; peer != node_.self(); ++peer) {
        if (node_.outbox.generation(peer) != 0 && !offers_.greeted().contains(peer) && offers_.is_up(peer)) {
            due = std::max(
                due, table_.hellos_due(topic.born(), node_.shared.uses_no_topics(peer) ? Duration() : kHelloTime));
        }
    }
    return due;
}

/// A peer acknowledges the end only after its open, so one that has subscribed in time is not left out.
bool Closer::is_read_to_end(const Topic& topic) const {
    const auto is_up = [this](PeerIndex peer) { return offers_.is_up(peer); };
    return std::ranges::none_of(topic.peers.unaware, is_up) &&
           std::ranges::none_of(
               offers_.greeted(),
               [&](const auto& entry) { return entry.second.offered <= topic.id && is_up(entry.first); }) &&
           !searches_.is_awaited(topic) && std::ranges::none_of(topic.subscribers, [&](const auto& entry) {
               return entry.second.is_listed && entry.second.handled + 1 < topic.writer.next_number();
           });
}

/// The program has had `subscriber_left` or `hold_expired` for any other that is behind.
void Closer::report_absent_holders(const Topic& topic) {
    const std::uint64_t first = topic.journal != nullptr ? topic.journal->first : 1;
    for (std::size_t place = 0; place != topic.settings.hold_for.size() && topic.closing.last >= first; ++place) {
        if (topic.peers.joined_holders.contains(place)) {
            continue;
        }
        const std::string& name = topic.settings.hold_for[place];
        node_.warn(fmt::format("topic '{}' is closed, but '{}' in its hold_for has not read messages {} to {}",
                               topic.name, protocol::printable(name), first, topic.closing.last));
        if (const std::optional<PeerIndex> peer = hooks_.find_peer ? hooks_.find_peer(name) : std::nullopt) {
            node_.items.push_back(
                {.second = first - 1, .label = topic.label, .peer = *peer, .kind = Item::Kind::hold_expired});
        }
    }
}

void Closer::tell_gone(Time now, Topic& topic) {
    const EndFrame gone{.topic = topic.id,
                        .flags = static_cast<std::uint8_t>(protocol::topics::kEndGone | topic.closing.flags),
                        .epoch = topic.epoch,
                        .end = topic.writer.next_number(),
                        .published_from = topic.journal != nullptr ? topic.journal->first : 1};
    end_for_absent(gone);
    topic.peers.refused.clear();
    searches_.erase(topic);
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (subscriber.holds && subscriber.handled + 1 < gone.end) {
            subscribers_.tell(Item::Kind::hold_expired, topic, peer, subscriber);
        }
        subscribers_.unlist(now, topic, peer, subscriber);
        node_.outbox.halt(peer, topic.id);
        if (offers_.greeted().contains(peer) && !node_.outbox.knows_symbols(peer)) {
            node_.outbox.send(peer, RecordsFrame{.topic = topic.id, .number = gone.end});  // a gap for the rest
            offers_.warn_of_old_peer(topic, peer,
                                     "it is not told that the topic is closed, and will not read that name again");
        } else if (!subscriber.has_died && !topic.is_served()) {
            unheard_ends_.insert_or_assign({peer, topic.id}, gone);
        }
    }
    // A peer that has declined may have had the first end, and would take a journal's next topic for this one.
    if (!protocol::mutated("r32_declined_end_untold")) {
        topic.peers.kept_out.insert(topic.peers.declined.begin(), topic.peers.declined.end());
    }
    for (const PeerIndex peer : topic.peers.kept_out) {
        if (!protocol::mutated("r29_denied_end_once")) {
            unheard_ends_.insert_or_assign({peer, topic.id}, gone);
        }
    }
    for (const auto& [peer, greeting] : offers_.greeted()) {
        if (!offers_.may_offer(topic, peer)) {
            continue;
        }
        const bool has_heard_of_it =
            greeting.offered > topic.id && (topic.is_served() || offers_.may_subscribe(peer, topic));
        if (!node_.outbox.knows_symbols(peer)) {
            offers_.spend(topic, peer);
        } else if (has_heard_of_it || topic.subscribers.contains(peer) || topic.peers.denied.contains(peer) ||
                   topic.peers.kept_out.contains(peer)) {
            node_.outbox.send(peer, gone);
        }
    }
    topic.subscribers.clear();
    topic.peers.unaware.clear();
    topic.peers.denied.clear();
    topic.peers.kept_out.clear();
    topic.peers.declined.clear();
    subscribers_.forget(topic);
    table_.withdraw(topic);
}

void Closer::repeat_ends(PeerIndex peer) {
    for (auto end = unheard_ends_.lower_bound({peer, 0}); end != unheard_ends_.end() && end->first.first == peer;) {
        if (node_.outbox.knows_symbols(peer) && !protocol::mutated("r32_end_sent_once")) {
            node_.outbox.send(peer, (end++)->second);
        } else {
            end = unheard_ends_.erase(end);
        }
    }
}

bool Closer::on_end_ack(PeerIndex peer, const EndAckFrame& frame) {
    if (frame.is_gone()) {
        if (const auto found = unheard_ends_.find({peer, frame.topic});
            found != unheard_ends_.end() && found->second.epoch == frame.epoch) {
            unheard_ends_.erase(found);
        }
    } else if (Topic* const topic = table_.at(frame.topic); topic != nullptr && topic->epoch == frame.epoch) {
        topic->peers.unaware.erase(peer);
        table_.look_soon();
    }
    return true;
}

void Closer::remember(PeerIndex peer, std::uint64_t incarnation) {
    const auto add = [&](TopicId topic, const std::optional<EndFrame>& end) {
        absent_.push_back({node_.names.add(node_.name_of(peer)), incarnation, topic, end});
        if (absent_.size() > kAbsentMax) {
            absent_.pop_front();
        }
    };
    const auto is_read = [peer](const Topic& topic) {
        return (topic.subscribers.contains(peer) && !topic.subscribers.at(peer).has_died) ||
               ((topic.peers.kept_out.contains(peer) || topic.peers.declined.contains(peer)) &&
                !protocol::mutated("r49_denied_forgotten"));
    };
    for (Absent& it : absent_) {
        if (it.peer == peer && !is_read(*table_.at(it.topic))) {
            it.peer.reset();
        }
    }
    for (auto end = unheard_ends_.lower_bound({peer, 0}); end != unheard_ends_.end() && end->first.first == peer;
         ++end) {
        add(end->first.second, end->second);
    }
    for (const Topic* const topic : table_.topics()) {
        if (topic->settings.role == Role::plain && is_read(*topic)) {
            add(topic->id, std::nullopt);
        }
    }
}

void Closer::on_arrival(PeerIndex peer, std::uint64_t incarnation) {
    const NameId name = absent_.empty() ? 0 : node_.names.find(node_.name_of(peer));
    if (name == 0) {
        return;
    }
    for (Absent& it : absent_) {
        if (it.name == name && it.incarnation == incarnation) {
            it.peer = peer;
            if (it.end) {
                unheard_ends_.insert_or_assign({peer, it.topic}, *it.end);
            }
        }
    }
    absent_.remove_if([](const Absent& it) { return it.peer && it.end; });
}

/// One that has returned, but has not been offered the topic again, would not be told otherwise.
void Closer::end_for_absent(const EndFrame& end) {
    for (Absent& it : absent_) {
        if (it.topic != end.topic || it.end) {
            continue;
        }
        it.end = end;
        if (it.peer) {
            unheard_ends_.insert_or_assign({*it.peer, it.topic}, end);
            if (node_.outbox.knows_symbols(*it.peer) && !offers_.is_introduced(*table_.at(it.topic), *it.peer)) {
                node_.outbox.send(*it.peer, end);
            }
        }
    }
    absent_.remove_if([](const Absent& it) { return it.peer && it.end; });
}

void Closer::on_restart(PeerIndex peer) {
    absent_.remove_if([peer](const Absent& it) { return it.peer == peer; });
    std::erase_if(unheard_ends_, [peer](const auto& entry) { return entry.first.first == peer; });
    for (Topic* const topic : table_.is_stopping() ? table_.topics() : table_.closing()) {
        topic->peers.unaware.erase(peer);
    }
}

void Closer::check_invariants() const {
    for (const Topic* const topic : table_.closing()) {
        BOWLINE_CHECK(topic->front().gate.is_sealed());
        BOWLINE_CHECK(topic->phase != Topic::Phase::gone || (topic->subscribers.empty() && topic->journal != nullptr));
    }
}

}  // namespace bowline::topics
