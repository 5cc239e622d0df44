#include "engine/topics/topics.hpp"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <utility>

#include <sys/epoll.h>
#include <sys/timerfd.h>

#include "engine/state.hpp"
#include "os/entropy.hpp"
#include "os/epoll_wait.hpp"

namespace bowline::engine {

using TopicItem = control::topics::Item;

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
    Result<std::unique_ptr<OwnLogs>> logs = OwnLogs::open(setup.mesh);
    if (!logs) {
        return logs.error();
    }
    return std::unique_ptr<Topics>(new Topics(setup, *std::move(logs), std::move(epoll), std::move(timer)));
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
      borrowed_(
          setup.mesh, epoll_.get(), setup.spread.peers(),
          [this](protocol::topics::TopicId id) {
              return control::topics::SharedLog{desk_.publishing().topics()[id].writer.view(), &logs_->board(), {}};
          }),
      exchange_(setup.spread, setup.packet_bytes_max, logs_->board()),
      desk_(exchange_, borrowed_, setup.name_of) {
    for (std::uint16_t worker = 0; worker < setup.spread.workers(); ++worker) {
        pumps_.push_back(std::make_unique<dataplane::topics::Pump>(exchange_, worker, setup.settings));
    }
}

Result<detail::PublisherState*> Topics::publish(detail::EngineState& engine, std::string name,
                                                control::topics::TopicSettings settings) {
    const auto id = static_cast<protocol::topics::TopicId>(desk_.publishing().topics().size());
    const Result<std::span<std::byte>> memory = logs_->add(id, settings.shape.bytes());
    if (!memory) {
        return memory.error();
    }
    // 53 bits, so that it survives a reader of JSON that knows only doubles.
    const std::uint64_t epoch = std::max<std::uint64_t>(os::entropy() >> 11U, 1);
    control::topics::Topic& topic = desk_.publish(clock_.now(), std::move(name), std::move(settings), *memory, epoch);
    return &publishers_.emplace_back(detail::PublisherState{engine, *this, topic});
}

void Topics::transmit() {
    if (has_published_) {
        serve();
    }
}

// — a poll —

void Topics::serve() {
    is_blocked_ = !poller_.choose([this](auto path) { return decltype(path)::serve_topics(poller_); });
    if (std::exchange(has_published_, false) && is_inline_) {
        logs_->wake_readers();
    }
}

void Topics::add_items(detail::Batch& batch, std::size_t limit) {
    transmit();
    now_ = poll_time();
    const std::size_t room = limit - batch.items().size();
    const std::span<const TopicItem> items = desk_.collect(now_, room);
    was_starved_ = room == 0 && desk_.has_items();
    added_ = items.size();
    if (items.empty()) {
        return;
    }
    std::byte* mark = marks_.data();
    for (const TopicItem& item : items) {
        if (item.is_message()) [[likely]] {
            batch.add_topic_message(peers_[item.peer], item.bytes, item.size, item.number, mark);
        } else {
            batch.add_event(event_of(item));
        }
        ++mark;
    }
    batch.begin_handing_out();
}

[[gnu::noinline]] Event Topics::event_of(const TopicItem& item) const {
    Event event{.peer = detail::Access::handle(peers_[item.peer]),
                .first = item.number,
                .last = item.second,
                .topic_id = item.label};
    switch (item.kind) {
        case TopicItem::Kind::started:
            event.kind = Event::Kind::topic_started;
            break;
        case TopicItem::Kind::refused:
            event.kind = Event::Kind::topic_refused;
            break;
        case TopicItem::Kind::joined:
            event.kind = Event::Kind::subscriber_joined;
            break;
        case TopicItem::Kind::left:
            event.kind = Event::Kind::subscriber_left;
            break;
        case TopicItem::Kind::hold_expired:
            event.kind = Event::Kind::hold_expired;
            break;
        default:
            event.kind = Event::Kind::topic_gap;
    }
    return event;
}

void Topics::take_back(detail::Batch& batch) { had_ = batch.remove_last(std::exchange(added_, 0)); }

void Topics::end_poll() {
    desk_.confirm(now_, std::exchange(had_, 0));
    if (desk_.publishing().take_room()) {
        alarm_.note_room();
    }
    serve();
}

const TopicItem* Topics::item_of(const detail::Opaque* buffer) const {
    const std::uintptr_t index = std::bit_cast<std::uintptr_t>(buffer) - std::bit_cast<std::uintptr_t>(marks_.data());
    return index < marks_.size() ? &desk_.collected(index) : nullptr;
}

bool Topics::drain(bool is_unread) {
    if (!std::exchange(is_stopping_, true)) {
        desk_.begin_stop();
    }
    if (is_unread) {
        const protocol::Time now = clock_.now();
        desk_.confirm(now, desk_.collect(now, SIZE_MAX).size());
    }
    return desk_.is_drained();
}

TopicCounters Topics::counters() const {
    TopicCounters sum{.malformed = desk_.malformed()};
    for (const std::unique_ptr<dataplane::topics::Pump>& pump : pumps_) {
        sum.tx_packets += pump->counters().tx_packets;
        sum.tx_bytes += pump->counters().tx_bytes;
        sum.rx_packets += pump->counters().rx_packets;
        sum.retransmits += pump->counters().retransmits;
    }
    return sum;
}

// — waiting —

bool Topics::has_work() {
    const protocol::Time now = clock_.now();
    return has_published_ || desk_.has_work() || desk_.deadline() <= now ||
           (is_inline_ && !is_blocked_ && (pumps_.front()->deadline() <= now || pumps_.front()->begin_turn(now)));
}

bool Topics::arm() {
    // A device signals no room. And a reader of another user may have taken the alarm's byte, which only delays us.
    constexpr protocol::Duration kRetry = protocol::Duration::ms(1);
    constexpr protocol::Duration kLongestSleep = protocol::Duration::s(1);
    std::array<epoll_event, 16> events{};
    bool has_expired = false;
    for (int count = events.size(); count == events.size();) {
        count = ::epoll_wait(epoll_.get(), events.data(), events.size(), 0);
        has_expired = has_expired || std::any_of(events.begin(), events.begin() + std::max(count, 0),
                                                 [](const epoll_event& event) { return event.data.u64 != 0; });
    }
    borrowed_.prepare_to_sleep();
    if (has_work()) {
        return false;
    }
    const protocol::Time now = clock_.now();
    protocol::Time deadline = earlier(desk_.deadline(), now + kLongestSleep);
    if (is_inline_) {
        deadline = earlier(deadline, is_blocked_ ? now + kRetry : pumps_.front()->deadline());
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
