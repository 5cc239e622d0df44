#include "topics/poll/manager.hpp"

#include <mutex>
#include <utility>

#include "protocol/topics/records.hpp"
#include "topics/ingest/ingests.hpp"
#include "topics/list/list_answering.hpp"
#include "topics/replicas/replication.hpp"

namespace bowline::topics {

namespace {

/// A refill, and an event for each topic of a peer that has gone.
constexpr std::size_t kItemsReserved = 2 * kRefillItems + protocol::topics::kTopicsMax;

void take_permissions(Time now, TopicContext& node, FrameRouter& router, Permissions& next) {
    if (node.agenda.take(News::rules)) {
        router.on_rules(now, node.guard.replace_rules(std::exchange(next, {})));
    }
}

/// Removes the first `count` messages from a run.
void drop_messages(Item& run, std::size_t count) {
    const std::size_t bytes = protocol::topics::measure_run({run.bytes, run.size}, count).bytes;
    run.bytes += bytes;
    run.size -= static_cast<std::uint32_t>(bytes);
    run.number += count;
    run.count -= static_cast<std::uint32_t>(count);
}

}  // namespace

TopicManager::TopicManager(dataplane::topics::SharedState& shared_state, Neighbours& neighbours, const NameOf& name_of,
                           std::pmr::memory_resource* memory, FiguresLock::Pause pause)
    : node_(shared_state, name_of, memory, pause),
      shared_state_(shared_state),
      copies_(2 * kCopiesBytes),
      publishing_(node_, shared_state.activity_ring),
      subscribing_(node_, neighbours),
      router_(node_, shared_state, publishing_, subscribing_),
      mailboxes_(node_, shared_state, publishing_, subscribing_, router_) {
    node_.items.resize(kItemsReserved);  // which touches its room
    node_.items.clear();
}

TopicManager::~TopicManager() = default;

Topic& TopicManager::publish(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
                             std::uint64_t epoch, const Journaling& journaling) {
    const std::lock_guard lock(node_.lock);
    return publishing_.add(now, std::move(name), std::move(settings), memory, epoch, journaling);
}

std::uint64_t TopicManager::subscribe(Time now, Interest interest) {
    const std::lock_guard lock(node_.lock);
    return subscribing_.subscribe(now, std::move(interest));
}

void TopicManager::know_as_replicated(std::string_view name) {
    const std::lock_guard lock(node_.lock);
    subscribing_.denials.know_as_replicated(name);
}

void TopicManager::cancel(std::uint64_t subscription) {
    cancelled_.push_back(subscription);
    if (!is_collected_) {
        apply_cancels();
    }
}

[[gnu::noinline]] void TopicManager::apply_cancels() {
    const std::lock_guard lock(node_.lock);
    for (const std::uint64_t subscription : std::exchange(cancelled_, {})) {
        const std::vector<Label> closed = subscribing_.cancel(subscription);
        const auto is_void = [&](const Item& item) { return std::ranges::binary_search(closed, item.label); };
        node_.items.erase(std::remove_if(node_.items.begin() + static_cast<std::ptrdiff_t>(node_.first_item),
                                         node_.items.end(), is_void),
                          node_.items.end());
        std::ranges::for_each(closed, [this](Label label) { subscribing_.publishers.reconsider(label); });
    }
}

bool TopicManager::is_cancelled(std::uint64_t subscription) const {
    return !subscribing_.subscriptions.all().contains(subscription) ||
           std::ranges::find(cancelled_, subscription) != cancelled_.end();
}

[[gnu::cold]] bool TopicManager::release_peer(PeerIndex peer) {
    const auto has_its_items = [&] {
        return std::ranges::any_of(std::span(node_.items).subspan(node_.first_item),
                                   [peer](const Item& item) { return item.peer == peer; });
    };
    const std::unique_lock lock(node_.lock, std::try_to_lock);
    if (!lock || (replication_ != nullptr && replication_->uses_peer(peer)) || has_its_items() ||
        !mailboxes_.release_peer(peer)) {
        return false;
    }
    return !has_its_items();
}

void TopicManager::begin_replication(replicas::Host host) {
    publishing_.opens.set_wall_clock(host.wall_ns);
    replication_ = std::make_unique<replicas::Replication>(
        replicas::Context{std::move(host), node_.outbox, publishing_, node_.guard, node_.items, node_.name_of,
                          node_.clock, node_.agenda, node_.lock, node_.memory, subscribing_.feeds});
    router_.set_replication(*replication_);
    for (PeerIndex peer = 0; peer < node_.self(); ++peer) {
        replication_->on_liveness(peer, mailboxes_.is_up(peer));
    }
    shown_replication_.store(replication_.get(), std::memory_order_release);
}

void TopicManager::begin_ingests(std::unique_ptr<Ingests> ingests) {
    ingests_ = std::move(ingests);
    for (Ingest* const ingest : ingests_->live()) {
        subscribing_.shared_logs.read_in_place(ingest->topic().id, ingest->reader);
    }
    if (ingests_->has_sources()) {
        node_.agenda.set(Task::selecting, Time());
    }
    shown_ingests_.store(ingests_.get(), std::memory_order_release);
}

// — permissions —

void TopicManager::set_permissions(Permissions rules) {
    const std::lock_guard lock(node_.lock);
    next_rules_ = std::move(rules);
    node_.agenda.raise(News::rules);
}

void TopicManager::apply_permissions(Time now) {
    const std::lock_guard lock(node_.lock);
    take_permissions(now, node_, router_, next_rules_);
}

// — a poll —

std::span<const Item> TopicManager::collect(Time now, std::size_t limit) {
    listed_.clear();
    collect(now, limit, [this](const Item& item, std::size_t /*index*/) { listed_.push_back(item); });
    return listed_;
}

/// Returns whether items of an earlier poll are waiting. If not, it releases their memory.
[[gnu::noinline]] bool TopicManager::keep_items(Time now) {
    if (!node_.has_items()) {
        release();
        return false;
    }
    if (ingests_ != nullptr) {
        ingests_->on_unread(now);
    }
    if (replication_ != nullptr) {
        mailboxes_.read_past_items(now);
        if (node_.agenda.advancing != 0) {
            router_.advance_replicas(now);
        }
    }
    if (publishing_.subscribers.may_be_held()) {
        mailboxes_.skim();
    }
    return true;
}

[[gnu::cold]] bool TopicManager::read_past_events(Time now, bool& has_published) {
    constexpr std::size_t kEventsMax = 4096;
    const auto is_own = [](const Item& item) { return item.label >= kOwnLabel; };
    const auto has_only_own = [&] {
        return std::ranges::all_of(std::span(node_.items).subspan(node_.first_item), is_own);
    };
    if (!has_only_own() || node_.items.size() >= kEventsMax) {
        prepare(now, has_published);
        return false;
    }
    listed_.assign(node_.items.begin() + static_cast<std::ptrdiff_t>(node_.first_item), node_.items.end());
    release();
    prepare(now, has_published);
    node_.items.insert(node_.items.begin(), listed_.begin(), listed_.end());
    return true;
}

[[gnu::noinline]] void TopicManager::take_news(Time now) {
    Agenda& agenda = node_.agenda;
    if (agenda.take(News::ingests)) {
        ingests_->take_arrivals(now);
        if (!agenda.has_news()) {
            return;
        }
    }
    const bool has_room = agenda.take(News::room);
    if (agenda.journal_bells().has_news.exchange(false) || has_room) {
        publishing_.journal_news.take();
        agenda.call_replicas(agenda.journal_bells().replicas.exchange(0));
        agenda.on_room();
        if (!publishing_.searches.empty()) {
            agenda.raise(News::searches);
        }
    }
    if (agenda.take(News::closed_topics)) {
        agenda.advance(Task::topics, Time());
    }
    if (agenda.take(News::replication)) {
        agenda.advance(Task::replication, Time());
    }
    if (!agenda.is_raised(News::rules) && !agenda.is_raised(News::searches)) {
        return;
    }
    if (const std::unique_lock lock(node_.lock, std::try_to_lock); lock) {
        take_permissions(now, node_, router_, next_rules_);
        if (agenda.take(News::searches)) {
            publishing_.opens.answer_searches(now);
        }
    }
}

[[gnu::noinline]] void TopicManager::serve_deadlines(Time now) {
    Agenda& agenda = node_.agenda;
    const bool has_sources = ingests_ != nullptr && ingests_->has_sources();
    // This node's subscription gets a merged datagram in the poll that has read it from the source.
    const auto serve_sources = [&] {
        while (has_sources && ingests_->take_sources(now)) {
            if (!node_.has_items()) {
                release();
            }
            if (subscribing_.shared_logs.has_own_news()) {
                subscribing_.shared_logs.take_own_news();
            }
        }
    };
    serve_sources();  // before an ingest's wait can end
    if (agenda.deadline() <= now) {
        if (agenda.is_due(Task::topics, now)) {
            if (const std::unique_lock lock(node_.lock, std::try_to_lock); lock) {
                publishing_.on_deadline(now);
                if (replication_ != nullptr) {
                    replication_->drop_closed_submitters();
                }
            }
        }
        const bool may_commit = agenda.is_due(Task::replication, now);
        if (may_commit) {
            replication_->serve(now);
        }
        if (agenda.is_due(Task::feeds, now) || agenda.is_due(Task::feeds_left_over, now)) {
            if (const std::unique_lock lock(node_.lock, std::try_to_lock); lock) {
                subscribing_.on_deadline(now);
            }
        }
        if (may_commit && node_.items.empty()) {
            subscribing_.read_logs(
                copies_, kCopiesBytes);  // this node's subscriptions get a message in the poll that commits it
        }
        if (agenda.take_due(Task::ingests, now)) {
            ingests_->serve(now);
        }
        if (agenda.take_due(Task::lists, now)) {
            router_.list_answering().serve(now);
        }
    }
    if (agenda.is_due(Task::quiet_topics, now)) {
        publishing_.activity.find_quiet(now);
    }
    const bool selects = subscribing_.needs_every_poll();
    if (const bool stays_due = selects || has_sources; stays_due != agenda.is_due(Task::selecting, now)) {
        agenda.set(Task::selecting, stays_due ? Time() : Time::never());
    }
    if (selects) {
        serve_selections(now);
    }
    serve_sources();
}

/// A poll goes on reading while all that it finds is filtered out, and while it has messages to conflate. So a program
/// that polls rarely does not fall behind for the sake of messages that it does not want.
[[gnu::noinline]] void TopicManager::serve_selections(Time now) {
    constexpr int kRoundsFiltered = 32;
    constexpr int kRoundsConflated = 1024;
    subscribing_.selector.select_items(now);
    if (!subscribing_.selector.has_selected() && !subscribing_.has_selections_to_serve() && node_.has_items())
        [[likely]] {
        return;
    }
    for (int round = 0; round < (subscribing_.selector.wants_all_read() ? kRoundsConflated
                                 : node_.has_items()                    ? 0
                                                                        : kRoundsFiltered) &&
                        subscribing_.selector.has_selected() && read_more(now);
         ++round) {
        subscribing_.selector.select_items(now);
    }
    subscribing_.serve_selections(now);
    if (!node_.has_items()) {
        release();
    }
    subscribing_.intake.add_conflated(now);
    subscribing_.selector.advance_over_passed(now);
}

bool TopicManager::read_more(Time now) {
    if (!node_.has_items()) {
        release();
    }
    const std::size_t before = node_.items.size();
    if (node_.items.empty()) {
        subscribing_.read_logs(copies_, kCopiesBytes);
    } else if (subscribing_.log_reader.read_conflated(std::span(copies_).last(kCopiesBytes))) {
        return true;
    }
    const bool has_read = mailboxes_.read_again(now);
    if (node_.agenda.advancing != 0) {
        router_.advance_replicas(now);
    }
    return has_read || node_.items.size() != before;
}

[[gnu::flatten]] void TopicManager::pass_items(Time now, std::size_t count) {
    for (Item* item = node_.items.data() + node_.first_item; count != 0; ++item, ++node_.first_item) {
        if (count < item->count) [[unlikely]] {
            subscribing_.progress.on_handled(now, *item, count);
            drop_messages(*item, count);
            break;
        }
        count -= item->count;
        const bool is_last_of_feed = count == 0 || item[1].label != item->label || !item[1].is_message();
        if (is_last_of_feed && item->label != 0 && item->label < kOwnLabel) {
            subscribing_.progress.on_handled(now, *item, item->count);
        } else if (item->kind == Item::Kind::gap && item->label != 0 && item->label < kOwnLabel) [[unlikely]] {
            // The next message brings the progress past this gap, but does not count it.
            subscribing_.feeds.at(item->label).progress.on_missed(item->second + 1 - item->number);
        }
    }
    if (!cancelled_.empty()) [[unlikely]] {
        apply_cancels();
    }
    if (!node_.has_items()) {
        release();
    }
}

[[gnu::flatten]] void TopicManager::release() {
    mailboxes_.release();
    if (!node_.items.empty()) {
        node_.items.clear();
        node_.first_item = 0;
    }
    subscribing_.intake.release();
}

bool TopicManager::has_work() {
    mailboxes_.answer_bells();
    return node_.has_items() || node_.has_arrivals() || node_.outbox.has_own() || node_.agenda.has_news() ||
           subscribing_.shared_logs.has_own_news() || subscribing_.shared_logs.has_news() ||
           subscribing_.selector.has_selected();
}

// — the stop —

void TopicManager::begin_stop() {
    const std::lock_guard lock(node_.lock);
    subscribing_.leave();
    if (ingests_ != nullptr) {
        ingests_->keep_events();
    }
    node_.items.erase(std::remove_if(node_.items.begin() + static_cast<std::ptrdiff_t>(node_.first_item),
                                     node_.items.end(), [](const Item& item) { return item.label < kOwnLabel; }),
                      node_.items.end());
    if (replication_ != nullptr) {
        replication_->begin_stop();
    }
    if (ingests_ != nullptr) {
        ingests_->begin_stop();
    }
    publishing_.begin_stop();
    router_.list_answering().begin_stop();
}

bool TopicManager::is_drained() const {
    for (PeerIndex peer = 0; peer < node_.self(); ++peer) {
        if (mailboxes_.is_up(peer) &&
            (!shared_state_.mailbox(peer)->is_settled() || publishing_.offers.owes_offers(peer))) {
            return false;
        }
    }
    return !node_.has_items() && !node_.outbox.has_own() && publishing_.is_drained() &&
           (replication_ == nullptr || replication_->is_drained());
}

// — what is known —

std::string_view TopicManager::name_of(Label label) const {
    if (label >= kOwnLabel) {
        return node_.names.text(publishing_.table.name_of(label));
    }
    return label - 1 < subscribing_.feeds.all().size() ? subscribing_.feeds.all()[label - 1].name : std::string_view();
}

void TopicManager::check_invariants() const {
    BOWLINE_CHECK(node_.first_item <= node_.items.size());
    node_.agenda.check_invariants();
    node_.outbox.check_invariants();
    mailboxes_.check_invariants();
    publishing_.check_invariants();
    subscribing_.check_invariants();
    router_.list_answering().check_invariants();
}

}  // namespace bowline::topics
