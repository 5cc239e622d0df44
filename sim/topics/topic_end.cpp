#include "sim/topics/topic_end.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <stdexcept>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "sim/content.hpp"
#include "sim/ingest/ingest_end.hpp"
#include "sim/replicas/replica_end.hpp"
#include "topics/calls/publisher_calls.hpp"
#include "topics/calls/replica_calls.hpp"
#include "topics/calls/subscriber_calls.hpp"

namespace bowline::sim {

namespace {

void abandon_or_limit(topics::Outbox& outbox, std::optional<std::uint32_t> backlog_max) {
    if (backlog_max) {
        outbox.limits = {.while_down = *backlog_max, .while_up = *backlog_max};
        return;
    }
    for (dataplane::PeerIndex peer = 0; peer != outbox.self(); ++peer) {
        outbox.abandon(peer);
    }
}

}  // namespace

TopicEnd::TopicEnd(TopicWorld& world, SimPoller& peers, Options options, const protocol::Settings& settings,
                   protocol::Random random)
    : world_(world),
      options_(std::move(options)),
      random_(random),
      shared_state_(dataplane::Spread(1, static_cast<std::uint16_t>(world.names.size() - 1)), options_.packet_bytes,
                    memory_->activity_ring, options_.multicast),
      scheduler_(shared_state_, 0, settings),
      manager_(shared_state_, *this,
               [this](dataplane::PeerIndex peer) { return std::string_view(world_.names[node_of(peer)]); }),
      poller_(manager_, scheduler_, peers, [this] { wake_neighbours(); }) {
    world_.ends[options_.node] = this;
    if (const std::uint32_t keys = world_.keys_wait_from[options_.node]; keys != 0) {
        shared_state_.defers_keys_from = keys;
    }
    begin_with_permissions();
    manager_.publishing().table.set_clock(topics::ExactClock([this] { return turn_at_; }));
    manager_.publishing().closer.set_hooks({.release = [this](const topics::Topic& topic) { release(topic); }});
    manager_.publishing().first_readers.set_may_appear([](dataplane::PeerIndex /*peer*/) { return true; });
    if (Machine* const machine = world_.machines[options_.node].get()) {
        journal_.emplace(JournalEnd::Parts{options_.node, world_.names[options_.node], world_.clock, *machine,
                                           world_.oracle, manager_, shared_state_, options_.log});
    }
    if (world_.oracle.nodes[options_.node].inquires) {
        topics::PublisherCalls(manager_).begin_inquiries(
            {.wall_ns = [this] { return static_cast<std::int64_t>(time_of_day(world_.clock.now())); },
             .entropy = [this] { return random_.next(); }});
    }
}

TopicEnd::~TopicEnd() {
    for (const auto& [pattern, id] : subscriptions_) {
        if (!storing_.delays.contains(id)) {
            store_positions(id);
        }
    }
    world_.ends[options_.node] = nullptr;
    world_.oracle.on_end(options_.node);
}

TopicEnd::Answer TopicEnd::share(dataplane::PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t epoch) {
    TopicEnd* const other = world_.ends[node_of(peer)];
    if (other == nullptr || (other != this && !options_.is_neighbour(peer))) {
        return {};
    }
    if (other != this && random_.below(3) == 0) {
        return {.shared = std::nullopt, .is_pending = true};
    }
    if (other != this && world_.has_permissions) {
        return other->lend(options_.node, topic, epoch);
    }
    const std::shared_ptr<Memory>& memory = other->memory_;
    const auto buffer = memory->logs.find(topic);
    const std::optional<dataplane::topics::LogView> log =
        buffer != memory->logs.end() ? dataplane::topics::LogView::of(buffer->second->bytes(), epoch) : std::nullopt;
    const topics::Topic* const own = other == this ? manager_.publishing().table.at(topic) : nullptr;
    if (!log || (other == this && own == nullptr)) {
        return {};
    }
    return {.shared = topics::SharedLog{
                *log, &memory->activity_ring,
                std::make_shared<std::pair<std::shared_ptr<Memory>, decltype(buffer->second)>>(memory, buffer->second),
                own != nullptr ? own->journal : nullptr}};
}

// — what the application does —

bool TopicEnd::before_poll(Time local) {
    turn_at_ = local;
    if (journal_ && !has_died()) {
        journal_->turn(local);
    }
    if (recorder_) {
        recorder_->turn(local);
    }
    for (; !deeds_.empty() && !has_died(); deeds_.pop_front()) {
        if (!is_stopping_) {
            carry_out(local, deeds_.front());
        }
    }
    if (has_died()) {
        return false;
    }
    if (storing_.at <= local) {
        store_delayed_positions();
    }
    if (replicas_ != nullptr) {
        replicas_->take_answers();
    }
    if (ingest_ != nullptr) {
        ingest_->receive(local);
    }
    return has_room_to_read() && handler_.free_at <= local;
}

void TopicEnd::answer() {
    if (handler_.items != 0) {
        std::ranges::for_each(jobs_, [this](Job& job) { publish(turn_at_, job); });
    }
}

void TopicEnd::send() {
    const Time local = turn_at_;
    if (ingest_ != nullptr) {
        ingest_->observe();
        ingest_->check_progress();
    }
    const bool has_room = poller_.take_room() || manager_.take_room();
    if (replicas_ != nullptr) {
        replicas_->submit(local, has_room);
    }
    for (Job& job : jobs_) {
        job.is_held = job.is_held && !has_room;
        publish(local, job);
    }
    std::erase_if(jobs_, [](const Job& job) { return job.done == job.deed.count; });
    if (poller_.needs_flush(local)) {
        poller_.flush();
    }
    show_what_is_exposed();
    scheduler_.check_invariants();
}

void TopicEnd::carry_out(Time local, const TopicDeed& deed) {
    const bool writes = deed.kind == TopicDeed::Kind::publish || deed.kind == TopicDeed::Kind::unpublish;
    if (writes && ingest_ != nullptr && ingest_->topic().name == deed.name) {
        return;
    }
    switch (deed.kind) {
        case TopicDeed::Kind::ingest:
            return begin_ingest(local, deed);
        case TopicDeed::Kind::open:
            open(local, deed);
            return;
        case TopicDeed::Kind::publish:
            if (const Own* const own = open(local, deed)) {
                jobs_.push_back({.own = *own, .deed = deed, .due = local});
            }
            return;
        case TopicDeed::Kind::subscribe:
            return subscribe(local, deed);
        case TopicDeed::Kind::list:
            list_oracle_.on_request(deed.name);
            return manager_.list_asking().request(deed.name);
        case TopicDeed::Kind::permit:
            return permit(local, deed);
        case TopicDeed::Kind::abandon:
            return abandon_or_limit(manager_.context().outbox, deed.limits.backlog_max);
        case TopicDeed::Kind::replicas:
            world_.oracle.on_replicated(deed.name, kNoNode);
            return use_replicas().carry_out(local, deed.name, deed.replicas);
        case TopicDeed::Kind::unpublish:
            return unpublish(deed);
        case TopicDeed::Kind::add_keys:
        case TopicDeed::Kind::remove_keys:
            return change_keys(deed);
        case TopicDeed::Kind::unsubscribe:
            if (recorder_ && recorder_->pattern() == deed.name) {
                recorder_->close(false);
                recorder_.reset();
            }
            while (const auto subscription = subscriptions_.extract(deed.name)) {
                store_positions(subscription.mapped());
                storing_.delays.erase(subscription.mapped());
                manager_.cancel(subscription.mapped());
                world_.oracle.on_cancel(options_.node, subscription.mapped());
            }
    }
}

const TopicEnd::Own* TopicEnd::open(Time local, const TopicDeed& deed, topics::FeedTail* tail) {
    if (const auto found = topics_.find(deed.name); found != topics_.end()) {
        return found->second.topic->phase == topics::Topic::Phase::open ? &found->second : nullptr;
    }
    if (!manager_.context().guard.rules().may_publish(world_.names[options_.node], deed.name)) {
        return nullptr;
    }
    topics::TopicSettings settings;
    settings.shape = {.history_bytes = deed.history_bytes, .keys_max = TopicDeed::kKeysMax, .keyed_message_max = 4096};
    for (const NodeId node : deed.hold.nodes) {
        settings.hold_for.push_back(world_.names[node]);
    }
    settings.hold_for_all = deed.hold.is_for_all;
    settings.hold_limit = deed.hold.limit;
    settings.subscribers_max = deed.limits.subscribers_max;
    settings.has_timestamps = deed.has_timestamps;
    const auto buffer = std::make_shared<dataplane::LargeBuffer>(settings.shape.bytes());
    if (buffer->bytes().empty() || !manager_.publishing().table.next_id()) {
        throw std::runtime_error("no room for the simulated topic " + deed.name);
    }
    topics::Topic* const topic = journal_ ? journal_->publish(local, deed, std::move(settings), buffer->bytes(), tail)
                                          : &manager_.publish(local, deed.name, std::move(settings), buffer->bytes(),
                                                              world_.oracle.next_epoch());
    if (topic == nullptr) {
        return nullptr;
    }
    memory_->logs[topic->id] = buffer;
    scheduler_.reuse_channel(topic->id, topic->name, topic->writer.view());
    const LogId id =
        journal_ ? world_.oracle.id_of(options_.node, deed.name) : world_.oracle.on_open(options_.node, *topic);
    return &(topics_[deed.name] = {topic, logs_[topic->label] = id});
}

void TopicEnd::begin_ingest(Time local, const TopicDeed& deed) {
    if (ingest_ != nullptr || topics_.contains(deed.name)) {
        return;
    }
    topics::FeedTail tail;
    if (const Own* const own =
            open(local, {.name = deed.name, .history_bytes = 128U << 10U, .has_timestamps = true}, &tail)) {
        ingest_ = std::make_unique<IngestEnd>(IngestEnd::Parts{world_.clock, world_.oracle, manager_, *own->topic,
                                                               own->id, [this] { poller_.on_published(); }},
                                              local, deed.exchange, std::move(tail), protocol::Random(random_.next()));
    }
}

ReplicaEnd& TopicEnd::use_replicas() {
    if (replicas_ == nullptr) {
        const auto allocate = [this](std::size_t bytes) {
            return (memory_->logs[*manager_.publishing().table.next_id()] =
                        std::make_shared<dataplane::LargeBuffer>(bytes))
                ->bytes();
        };
        const auto adopt = [this](const topics::Topic& topic) {
            if (!topic.is_private()) {
                scheduler_.reuse_channel(topic.id, topic.name, topic.writer.view());
            }
        };
        replicas_ = std::make_unique<ReplicaEnd>(
            ReplicaEnd::Parts{options_.node, world_, manager_, journal_ ? &*journal_ : nullptr, options_.log, allocate,
                              adopt, [this] { poller_.on_published(); }},
            protocol::Random(random_.next()));
    }
    return *replicas_;
}

void TopicEnd::unpublish(const TopicDeed& deed) {
    if (const auto found = topics_.find(deed.name); found != topics_.end()) {
        std::erase_if(jobs_, [&](const Job& job) { return job.own.id == found->second.id; });
        world_.oracle.on_unpublish(found->second.id);
        manager_.publishing().table.close(*found->second.topic);
    }
}

void TopicEnd::release(const topics::Topic& topic) {
    if (topic.settings.role != topics::Role::plain) {
        lent_.erase(topic.id);
        scheduler_.drop_topic(topic.id, topic.serial());
        memory_->logs.erase(topic.id);
        return;
    }
    show_what_is_exposed();
    world_.oracle.on_release(logs_.at(topic.label));
    scheduler_.drop_topic(topic.id, topic.serial());
    if (journal_) {
        journal_->forget(*topic.journal);
    }
    lent_.erase(topic.id);
    memory_->logs.erase(topic.id);
    topics_.erase(topic.name);
}

void TopicEnd::change_keys(const TopicDeed& deed) {
    const auto found = subscriptions_.find(deed.name);
    const topics::Selection* const selection =
        found != subscriptions_.end() ? manager_.subscribing().selections.find(found->second) : nullptr;
    if (selection == nullptr || !selection->keys || !deed.key_set) {
        return;
    }
    if (deed.kind == TopicDeed::Kind::add_keys) {
        world_.oracle.on_keys_added(options_.node, found->second, *deed.key_set,
                                    manager_.subscribing().add_keys(found->second, *deed.key_set));
    } else {
        manager_.subscribing().remove_keys(found->second, *deed.key_set);
        world_.oracle.on_keys_removed(options_.node, found->second, *deed.key_set);
    }
}

void TopicEnd::subscribe(Time local, const TopicDeed& deed) {
    const bool wants_latest = deed.wants_latest || deed.conflate_after != Duration();
    // The scenarios of slow handlers do not allow for the time that a further event would take.
    const bool is_timed = std::max(handler_.time, deed.handler_time) != Duration();
    topics::Interest interest{.pattern = deed.name,
                              .from_first = deed.from_first || deed.since,
                              .wants_latest = wants_latest,
                              .positions = {},
                              .wants_replay = !wants_latest && !deed.wants_gaps,
                              .keys = deed.key_set,
                              .wants_initial_values = deed.wants_initial_values,
                              .conflate_after = deed.conflate_after,
                              .remembers_epochs = deed.remembers_epochs,
                              .reports_values = !is_timed};
    if (topics::SubscriberCalls(manager_).find_rival(interest) != nullptr) {
        return;  // as the engine refuses it
    }
    handler_.time = std::max(handler_.time, deed.handler_time);
    if (!deed.limits.keeps_idle_feeds) {
        topics::FeedTable::Limits& limits = manager_.subscribing().feeds.limits;
        limits.idle_feeds = limits.final_positions = 0;
    }
    if (deed.since) {
        interest.since = static_cast<std::int64_t>(time_of_day(world_.oracle.origin() + *deed.since));
    }
    if (deed.records) {
        return record(local, deed, interest);
    }
    if (deed.is_replicated) {
        manager_.know_as_replicated(deed.name);
        world_.oracle.on_replicated(deed.name, options_.node);
    }
    if (deed.wants_epochs) {
        manager_.subscribing().opener.ask_for_epochs();
    }
    if (deed.resumes) {
        for (const auto& [log, position] : world_.positions[options_.node]) {
            interest.positions.push_back(position);
        }
    }
    const std::uint64_t id = manager_.subscribe(local, interest);
    if (deed.stores_after) {
        manager_.subscribing().progress.hold_until_stored(id);
        storing_.delays[id] = *deed.stores_after;
        interest.holds_until_stored = true;
    }
    world_.oracle.on_subscribe(options_.node, id, interest);
    subscriptions_.emplace(deed.name, id);
}

void TopicEnd::record(Time local, const TopicDeed& deed, const topics::Interest& interest) {
    Machine* const machine = world_.machines[options_.node].get();
    if (machine == nullptr) {
        world_.oracle.fail(options_.node, "it has no disk for a recording; expected 'set journal=on'");
    } else if (!recorder_) {
        recorder_.emplace(SimulatedRecorder::Parts{options_.node, world_.clock, *machine, world_.oracle, manager_},
                          interest, deed.stores_after.value_or(Duration::ms(100)));
        recorder_->turn(local);
    }
}

void TopicEnd::store_positions(std::uint64_t subscription) {
    const std::string& pattern = manager_.subscribing().subscriptions.all().at(subscription).pattern;
    const std::vector<topics::Position> positions = manager_.subscribing().progress.positions(subscription);
    world_.oracle.on_positions(options_.node, pattern, positions);
    for (const topics::Position& position : positions) {
        if (!protocol::topics::matches(pattern, position.topic)) {
            continue;  // it only hands back what it was given
        }
        world_.positions[options_.node][{position.publisher, position.topic}] = position;
        if (storing_.delays.contains(subscription)) {
            world_.oracle.on_stored(options_.node, position);
            manager_.subscribing().progress.mark_stored(subscription, position);
        }
    }
}

void TopicEnd::store_delayed_positions() {
    storing_.at = Time::never();
    for (const auto& [id, delay] : storing_.delays) {
        store_positions(id);
    }
}

void TopicEnd::check_positions() {
    for (const auto& [pattern, id] : subscriptions_) {
        world_.oracle.on_positions(options_.node, pattern, manager_.subscribing().progress.positions(id));
    }
}

void TopicEnd::publish(Time local, Job& job) {
    topics::Topic& topic = job.own.topic->front();
    const TopicDeed& deed = job.deed;
    const std::uint64_t before = job.done;
    while (job.done != deed.count && !job.is_held && job.due <= local) {
        const std::optional<std::uint64_t> key =
            deed.keys != 0 ? std::optional(job.done % deed.keys + 1) : std::nullopt;
        const topics::PublisherCalls calls(manager_);
        const bool retires = key && deed.latest.is_retired;
        const topics::Refusal refusal =
            retires ? calls.make_room_to_retire(topic, deed.size) : calls.make_room(topic, deed.size, key);
        if (refusal == topics::Refusal::journal_failed) {
            world_.oracle.on_final_refusal(job.own.id);
        }
        if (refusal != topics::Refusal::none) {
            job.is_held = refusal == topics::Refusal::held;
            job.done = job.is_held ? job.done : deed.count;
            break;
        }
        std::vector<std::byte> last(retires ? deed.size : 0);
        fill_content({.incarnation = job.own.id, .number = topic.writer.next_number()},
                     {retires ? last.data()
                              : topic.writer.message_of(protocol::topics::RecordWord::of(deed.size, key.has_value())),
                      deed.size});
        const auto stamp = static_cast<std::int64_t>(time_of_day(world_.clock.now()));
        ++world_.accepted;
        const std::uint64_t number =
            retires ? calls.retire(*job.own.topic, *key, last, stamp) : calls.commit(topic, deed.size, key, stamp);
        world_.oracle.on_publish(job.own.id, number, deed.size, key, retires);
        ++job.done;
        job.due = local + deed.every;
    }
    if (job.done != before) {
        poller_.on_published();
    }
}

void TopicEnd::wake_neighbours() const {
    for (dataplane::PeerIndex peer = 0; peer < shared_state_.spread.peers(); ++peer) {
        // A log that has been shared is read on after its link has gone.
        if (const TopicEnd* const other = world_.ends[node_of(peer)]; other != nullptr && memory_.use_count() > 1) {
            other->options_.wake();
        }
    }
}

void TopicEnd::on_read(std::span<const SimItem> items) {
    if (ingest_ != nullptr) {
        ingest_->observe();
    }
    for (const auto& [name, own] : topics_) {
        world_.oracle.on_shown(own.id);
        world_.oracle.on_holders(own.id);
    }
    if (replicas_ != nullptr) {
        replicas_->check();
    }
    // As a handler sees them. To save time, only if a feed has begun a new epoch or has an event.
    const std::uint64_t serial_before = handler_.newest_serial;
    for (const topics::Feed& feed : manager_.subscribing().feeds.all()) {
        handler_.newest_serial = std::max(handler_.newest_serial, feed.position.serial());
    }
    const auto is_event = [](const SimItem& item) { return item.is_of_topic() && !item.of_topic.is_message(); };
    if (handler_.newest_serial != serial_before || std::ranges::any_of(items, is_event)) {
        check_positions();
    }
}

bool TopicEnd::handle(const topics::Item& item) {
    check_item(item);
    ++handler_.items;
    return random_.below(1'000'000) >= options_.throw_ppm;
}

void TopicEnd::after_poll() {
    const Time local = turn_at_;
    const std::size_t handled = std::exchange(handler_.items, 0);
    if (!protocol::any_mutant()) {  // otherwise the oracle has to notice the fault
        manager_.check_invariants();
    }
    handler_.free_at = local + handler_.time * static_cast<std::int64_t>(handled);
    if (handled != 0 || manager_.subscribing().needs_every_poll()) {
        check_positions();
    }
    std::uint64_t positions = 0;
    for (const topics::Feed& feed : manager_.subscribing().feeds.all()) {
        positions += feed.progress.handled();
    }
    // An application does not notice that a feed is freed and resumed, so that is no reason to store again.
    manager_.subscribing().bookmarks.for_each(
        [&](std::string_view publisher, std::string_view topic, const topics::FeedPosition& kept) {
            positions += kept.next() - 1;
            world_.oracle.nodes[options_.node].freed_feeds.emplace(publisher, topic);
        });
    if (std::exchange(handler_.positions, positions) != positions || handled != 0) {
        for (const auto& [id, delay] : storing_.delays) {
            storing_.at = protocol::earlier(storing_.at, local + delay);
        }
    }
}

void TopicEnd::check_item(const topics::Item& item) {
    const topics::Feed* const feed = item.label != 0 && item.label < topics::kOwnLabel
                                         ? &manager_.subscribing().feeds.all().at(item.label - 1)
                                         : nullptr;
    const bool is_incomplete = item.kind == topics::Item::Kind::incomplete;
    const std::string_view name = is_incomplete ? manager_.context().names.text(item.size) : std::string_view();
    if (is_incomplete) {
        world_.oracle.on_incomplete(options_.node, node_of(item.peer), std::string(name), item);
    } else if (feed != nullptr && feed->is_replicated && world_.oracle.wants(options_.node, feed->name)) {
        world_.oracle.on_replicated_item(options_.node, *feed, item);
    } else if (replicas_ != nullptr && replicas_->handle(item)) {
        // It has an oracle of its own.
    } else if (item.kind == topics::Item::Kind::subscription_denied ||
               item.kind == topics::Item::Kind::publisher_denied) {
        world_.oracle.on_denied(options_.node, node_of(item.peer), std::string(manager_.name_of(item.label)), item);
    } else if (item.label < topics::kOwnLabel) {
        world_.oracle.on_item(options_.node, node_of(item.peer), manager_.subscribing().feeds.all().at(item.label - 1),
                              item);
        if (recorder_) {
            recorder_->on_item(world_.names[node_of(item.peer)], manager_.subscribing().feeds.all()[item.label - 1],
                               item);
        }
    } else if (item.kind >= topics::Item::Kind::journal_full && item.kind <= topics::Item::Kind::journal_failed) {
        world_.oracle.on_journal_event(logs_.at(item.label), item);
    }
    if (!item.has_records() && world_.listener) {
        world_.listener(options_.node, node_of(item.peer), is_incomplete ? name : manager_.name_of(item.label), item);
    }
}

void TopicEnd::give_up_submissions() { topics::ReplicaCalls(manager_).give_up_submissions(); }

void TopicEnd::close_journal() {
    if (replicas_ != nullptr) {
        manager_.replication()->end();
    }
    if (journal_) {
        journal_->close();
    }
}

void TopicEnd::begin_stop() {
    is_stopping_ = true;
    jobs_.clear();
    storing_.at = Time::never();
    if (recorder_) {
        recorder_->close(true);
    }
    if (replicas_ != nullptr) {
        replicas_->begin_stop();
    }
    if (journal_) {
        journal_->begin_stop();
    }
    if (ingest_ != nullptr) {
        ingest_->begin_stop();
    }
    manager_.begin_stop();
    world_.oracle.on_stop(options_.node);
}

bool TopicEnd::is_busy() const {
    return is_due_ || !deeds_.empty() || !jobs_.empty() || (journal_ && journal_->is_busy()) ||
           (recorder_ && recorder_->is_busy()) || (ingest_ != nullptr && ingest_->is_busy());
}

Time TopicEnd::deadline(Time local, bool polls) {
    polls = polls && has_room_to_read();
    const Time recorder_at = recorder_ ? recorder_->deadline(local) : Time::never();
    is_due_ = !deeds_.empty() || (polls && manager_.has_work());
    const Time journal_at = journal_ ? journal_->deadline(local) : Time::never();
    if (is_due_ && (!deeds_.empty() || handler_.free_at <= local)) {
        return local;
    }
    const Time poll_at = is_due_ ? handler_.free_at : std::max(handler_.free_at, manager_.deadline());
    Time next =
        protocol::earlier(poller_.needs_flush(local) ? local : scheduler_.deadline(), polls ? poll_at : Time::never());
    next = std::min({next, journal_at, recorder_at, storing_.at,
                     replicas_ != nullptr ? replicas_->deadline(local) : Time::never()});
    next = ingest_ != nullptr ? protocol::earlier(next, ingest_->deadline(local)) : next;
    for (const Job& job : jobs_) {
        next = job.is_held ? next : protocol::earlier(next, job.due);
    }
    return next;
}

}  // namespace bowline::sim
