#include "engine/topics/topics.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include <sys/epoll.h>
#include <sys/timerfd.h>

#include "engine/errors.hpp"
#include "engine/state.hpp"
#include "os/epoll_wait.hpp"
#include "os/prefault.hpp"

namespace bowline::engine {

using TopicItem = topics::Item;

namespace {

/// With `prefault`, for the records of subscribers and feeds. More of them are allocated from the heap.
constexpr std::size_t kRecordsBytes = std::size_t{16} << 20U;

void pause_briefly() { std::this_thread::sleep_for(std::chrono::microseconds(20)); }

[[gnu::noinline]] Event event_of(TopicItem item, detail::PeerState& peer) {
    static constexpr auto kKinds = std::to_array<std::pair<TopicItem::Kind, Event::Kind>>({
        {TopicItem::Kind::started, Event::Kind::topic_started},
        {TopicItem::Kind::refused, Event::Kind::topic_refused},
        {TopicItem::Kind::joined, Event::Kind::subscriber_joined},
        {TopicItem::Kind::left, Event::Kind::subscriber_left},
        {TopicItem::Kind::hold_expired, Event::Kind::hold_expired},
        {TopicItem::Kind::rewound, Event::Kind::topic_rewound},
        {TopicItem::Kind::deferred, Event::Kind::topic_deferred},
        {TopicItem::Kind::journal_full, Event::Kind::journal_full},
        {TopicItem::Kind::journal_gap, Event::Kind::journal_gap},
        {TopicItem::Kind::journal_failed, Event::Kind::journal_failed},
        {TopicItem::Kind::subscription_denied, Event::Kind::subscription_denied},
        {TopicItem::Kind::publisher_denied, Event::Kind::publisher_denied},
        {TopicItem::Kind::subscriber_denied, Event::Kind::subscriber_denied},
        {TopicItem::Kind::publication_denied, Event::Kind::publication_denied},
        {TopicItem::Kind::ended, Event::Kind::topic_ended},
        {TopicItem::Kind::closed, Event::Kind::topic_closed},
        {TopicItem::Kind::keys_added, Event::Kind::topic_keys_added},
        {TopicItem::Kind::leading, Event::Kind::leadership_gained},
        {TopicItem::Kind::deposed, Event::Kind::leadership_lost},
        {TopicItem::Kind::submitter_ready, Event::Kind::submitter_ready},
        {TopicItem::Kind::unsubmitted, Event::Kind::submissions_uncertain},
        {TopicItem::Kind::leader_down, Event::Kind::leader_down},
        {TopicItem::Kind::leader_up, Event::Kind::leader_up},
        {TopicItem::Kind::values_complete, Event::Kind::initial_values_complete},
        {TopicItem::Kind::ingest_gap, Event::Kind::ingest_gap},
        {TopicItem::Kind::ingest_restarted, Event::Kind::ingest_restarted},
        {TopicItem::Kind::dropped, Event::Kind::submissions_dropped},
        {TopicItem::Kind::results_missing, Event::Kind::results_missing},
        {TopicItem::Kind::results_differ, Event::Kind::results_differ},
    });
    const auto* const known = std::ranges::find_if(kKinds, [&](const auto& kinds) { return kinds.first == item.kind; });
    const bool is_ready = item.kind == TopicItem::Kind::submitter_ready;
    const bool is_uncertain = item.kind == TopicItem::Kind::unsubmitted || (is_ready && item.second != 0) ||
                              (item.kind == TopicItem::Kind::values_complete && item.size != 0);
    return {.kind = known != kKinds.end() ? known->second : Event::Kind::topic_gap,
            .peer = detail::Access::handle(peer),
            .first = item.number,
            .last = is_ready ? 0 : item.second,
            .certainty = is_uncertain ? Certainty::uncertain : Certainty::undelivered,
            .topic_id = item.label};
}

}  // namespace

TopicsSlot::TopicsSlot() = default;
TopicsSlot::~TopicsSlot() = default;

void TopicsSlot::fill(std::unique_ptr<Topics> topics) {
    owned_ = std::move(topics);
    topics_.store(owned_.get(), std::memory_order_release);
}

TopicCounters TopicsSlot::counters() const { return get() != nullptr ? get()->counters() : TopicCounters(); }

Result<std::unique_ptr<Topics>> Topics::open(const Setup& setup) {
    os::Descriptor epoll(::epoll_create1(EPOLL_CLOEXEC));
    os::Descriptor timer(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK));
    epoll_event expiry{.events = EPOLLIN, .data = {.u64 = 1}};
    if (!epoll || !timer || ::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, timer.get(), &expiry) != 0) {
        return Error{Error::Kind::system, "no descriptor to wait for: " + os::explain_errno(errno)};
    }
    const os::PrefaultScope prefaulting(setup.prefaults);
    Result<std::unique_ptr<OwnLogs>> logs = OwnLogs::open(setup.mesh);
    BOWLINE_TRY(logs);
    std::unique_ptr<Topics> topics(new Topics(setup, *std::move(logs), std::move(epoll), std::move(timer)));
    if (setup.prefaults) {
        BOWLINE_TRY(topics->reserve_mailboxes());
        BOWLINE_TRY(prefaulting.result("lower 'peers_max' or 'window'"));
    }
    if (setup.mesh != nullptr && topics->page_thread_.start()) {
        topics->borrowed_.borrow_from(*setup.mesh, [&thread = topics->page_thread_] { thread.wake(); });
    }
    return topics;
}

Result<void> Topics::reserve_mailboxes() {
    for (dataplane::PeerIndex peer = 0; peer < shared_state_.spread.peers(); ++peer) {
        if (!shared_state_.reserve_mailbox(peer)) {
            return Error{Error::Kind::system, "no address space: " + os::explain_errno(ENOMEM)};
        }
    }
    return {};
}

Topics::Topics(const Setup& setup, std::unique_ptr<OwnLogs> logs, os::Descriptor epoll, os::Descriptor timer)
    : is_inline_(setup.poller.inline_streams != nullptr),
      poller_(setup.poller),
      peers_(setup.peers),
      alarm_(setup.alarm),
      clock_(setup.clock),
      epoll_(std::move(epoll)),
      timer_(std::move(timer)),
      logs_(std::move(logs)),
      borrowed_(epoll_.get(), setup.spread.peers(),
                [this](protocol::topics::TopicId id, std::uint64_t epoch) { return own_log(id, epoch); }),
      prefaults_(setup.prefaults),
      page_thread_(borrowed_, setup.prefaults, setup.cpus),
      records_(setup.prefaults ? dataplane::LargeBuffer(kRecordsBytes) : dataplane::LargeBuffer()),
      shared_state_(setup.spread, setup.packet_bytes_max, logs_->activity_ring(), setup.multicast),
      manager_(shared_state_, borrowed_, setup.name_of, &record_pool_, pause_briefly),
      mesh_(setup.mesh),
      name_of_(setup.name_of),
      between_turns_(setup.between_turns) {
    manager_.set_clock(topics::ExactClock([this] { return clock_.now(); }));
    manager_.publishing().closer.set_hooks({.wake_journal = [this] { journal_->hurry(); },
                                            .release = [this](const topics::Topic& topic) { release(topic); }});
    manager_.context().guard.hooks = {
        .log = setup.log, .restrict_log = [this](const topics::Topic& topic) { follow_permissions(topic); }};
    for (std::uint16_t worker = 0; worker < setup.spread.workers(); ++worker) {
        schedulers_.push_back(
            std::make_unique<dataplane::topics::TopicScheduler>(shared_state_, worker, setup.settings));
    }
}

void Topics::transmit() {
    if (has_published_) {
        serve();
    }
}

// — a poll —

void Topics::serve() {
    const bool needs_worker = is_inline_ && !schedulers_.front()->is_idle(poller_.now);
    is_blocked_ = needs_worker && !poller_.choose([this](auto path) { return decltype(path)::serve_topics(poller_); });
    if (has_published_) {
        has_published_ = false;
        poller_.had_topic_messages = true;
        sends_packets_ = needs_worker;
        if (is_inline_) [[likely]] {
            wake_readers();
        }
    }
    if (journal_ != nullptr) [[unlikely]] {
        journal_->pass_on_requests();
    }
}

bool Topics::add_lone_message(detail::Batch& batch) {
    if (manager_.subscribing().shared_logs.is_empty() || was_starved_) {
        return false;
    }
    manager_.subscribing().shared_logs.prefetch_awaited();
    serve();
    now_ = poll_time();
    return manager_.collect_lone(now_, [&](const TopicItem& message) {
        add_message(batch, peers_[message.peer], message, 0);
        added_ = 1;
        batch.begin_handing_out();
    });
}

void Topics::add_items(detail::Batch& batch, std::size_t limit) {
    transmit();
    now_ = poll_time();
    manager_.prepare(now_);
    was_starved_ = false;
    const TopicItem* const run = manager_.lone_run();
    if (run != nullptr && run->count == 1 && batch.items().empty() && limit != 0) [[likely]] {
        add_message(batch, peers_[run->peer], run->first_message(), 0);
        added_ = 1;
        batch.begin_handing_out();
    } else if (manager_.has_items()) {
        add_waiting_items(batch, limit);
    }
}

void Topics::add_message(detail::Batch& batch, detail::PeerState& publisher, const TopicItem& message,
                         std::size_t run) {
    std::byte* const mark = &marks_[2 * run + (message.kind == TopicItem::Kind::keyed_message ? 1 : 0)];
    batch.add_topic_message(publisher, message.bytes, message.size, message.number, mark);
}

[[gnu::flatten, gnu::noinline]] void Topics::add_waiting_items(detail::Batch& batch, std::size_t limit) {
    const std::size_t room = std::min(limit, batch.most()) - batch.items().size();
    detail::PeerState* const peers = peers_.data();
    added_ = manager_.hand_out(room, [&](const TopicItem& item, std::size_t index) {
        if (item.is_message()) [[likely]] {
            add_message(batch, peers[item.peer], item, index);
        } else if (item.kind == TopicItem::Kind::initial_value) {
            add_message(batch, peers[item.peer], item.first_message(), index);
        } else {
            batch.add_event(event_of(item, peers[item.peer]));
        }
    });
    was_starved_ = room == 0;
    if (added_ != 0) {
        batch.begin_handing_out();
    }
}

std::size_t Topics::take_back(detail::Batch& batch) {
    if (added_ == 0) {
        return 0;
    }
    poller_.had_topic_messages = true;
    return batch.remove_last(std::exchange(added_, 0));
}

void Topics::end_poll(std::size_t had) {
    const bool has_served = manager_.subscribing().shared_logs.has_lone();  // right before it took that message
    if (manager_.confirm(now_, had) || !has_served || has_published_) {
        serve_after_handler();
    }
}

[[gnu::flatten, gnu::noinline]] void Topics::serve_after_handler() {
    if (manager_.publishing().subscribers.take_room()) [[unlikely]] {
        ++rooms_;
        alarm_.note_room();
        logs_->wake_readers();  // for what has left a stage
    }
    serve();
}

const TopicItem* Topics::item_of(const detail::Opaque* buffer) const {
    const std::uintptr_t index = std::bit_cast<std::uintptr_t>(buffer) - std::bit_cast<std::uintptr_t>(marks_.data());
    return index < marks_.size() ? &manager_.collected(index / 2) : nullptr;
}

bool Topics::is_keyed(const detail::Opaque* buffer) const {
    return item_of(buffer) != nullptr && std::bit_cast<std::uintptr_t>(buffer) % 2 != 0;
}

bool Topics::drain(bool is_unread) {
    if (!std::exchange(is_stopping_, true)) {
        manager_.begin_stop();
        if (journal_ != nullptr) {
            journal_->journal().begin_stop();
            journal_->hurry();
        }
    }
    if (is_unread) {
        const protocol::Time now = clock_.now();
        manager_.confirm(now, manager_.collect(now, SIZE_MAX, [](const TopicItem& /*item*/, std::size_t /*index*/) {}));
    }
    return manager_.is_drained();
}

TopicCounters Topics::counters() const {
    const topics::PermissionGuard& guard = manager_.context().guard;
    TopicCounters sum{.malformed = manager_.mailboxes().malformed(),
                      .subscriptions_denied = guard.denials(TopicItem::Kind::subscription_denied),
                      .publishers_denied = guard.denials(TopicItem::Kind::publisher_denied),
                      .subscribers_denied = guard.denials(TopicItem::Kind::subscriber_denied),
                      .publications_denied = guard.denials(TopicItem::Kind::publication_denied)};
    for (const std::unique_ptr<dataplane::topics::TopicScheduler>& scheduler : schedulers_) {
        sum.tx_packets += scheduler->counters().tx_packets;
        sum.tx_bytes += scheduler->counters().tx_bytes;
        sum.rx_packets += scheduler->counters().rx_packets;
        sum.retransmits += scheduler->counters().retransmits;
        if (scheduler->multicast_endpoint() != nullptr) {
            sum.multicast.add(scheduler->multicast_endpoint()->counters);
        }
    }
    return sum;
}

// — waiting —

bool Topics::has_work() {
    const protocol::Time now = clock_.now();
    return has_published_ || manager_.has_work() || manager_.deadline() <= now ||
           (is_inline_ && !is_blocked_ &&
            (schedulers_.front()->deadline() <= now || schedulers_.front()->begin_turn(now)));
}

bool Topics::arm() {
    // A device signals no room. And a reader of another user may have taken the alarm's byte, which only delays us.
    constexpr protocol::Duration kRetryMin = protocol::Duration::us(20);
    constexpr protocol::Duration kRetryMax = protocol::Duration::ms(1);
    constexpr protocol::Duration kLongestSleep = protocol::Duration::s(1);
    std::array<epoll_event, 16> events{};
    bool has_expired = false;
    for (int count = events.size(); count == events.size();) {
        count = ::epoll_wait(epoll_.get(), events.data(), events.size(), 0);
        has_expired = has_expired || std::any_of(events.begin(), events.begin() + std::max(count, 0),
                                                 [](const epoll_event& event) { return event.data.u64 != 0; });
    }
    borrowed_.prepare_to_sleep();
    if (journal_ != nullptr) {
        journal_->journal().request_seen_syncs();
    }
    if (has_work()) {
        return false;
    }
    const protocol::Time now = clock_.now();
    protocol::Time deadline = earlier(manager_.deadline(), now + kLongestSleep);
    if (is_inline_ && is_blocked_) {
        // A busy device has room again within microseconds. The pause doubles while it takes nothing.
        if (const std::uint64_t sent = counters().tx_packets; std::exchange(blocked_.packets, sent) != sent) {
            blocked_.at = now;
        }
        deadline = earlier(deadline, now + std::clamp(now - blocked_.at, kRetryMin, kRetryMax));
    } else if (is_inline_) {
        deadline = earlier(deadline, schedulers_.front()->deadline());
    }
    if (has_expired || deadline < timer_at_) {  // setting a timer is slow, so one that fires too early is left alone
        timer_at_ = deadline;
        const itimerspec once{.it_interval = {},
                              .it_value = os::timespec_of(std::max<std::int64_t>((deadline - now).ns(), 1))};
        ::timerfd_settime(timer_.get(), 0, &once, nullptr);
    }
    return true;
}

}  // namespace bowline::engine
