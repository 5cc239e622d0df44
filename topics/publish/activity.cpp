#include "topics/publish/activity.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// A topic without a message in this time is no longer polled by its readers.
constexpr Duration kRetireAfter = Duration::ms(100);
constexpr std::ptrdiff_t kRetiredPerPoll = 128;
/// Polling so many logs costs a reader less than an announcement.
constexpr std::size_t kFewPolled = 4;
/// So many are worth waking this thread.
constexpr std::size_t kManyPolled = 16;
constexpr Duration kQuietAfter = Duration::us(50);

/// Returns whether the topic has had a message since the last look.
bool look_at(Time now, Topic& topic) {
    topic.writer.settle_keys();  // for the figures
    const std::uint64_t next = topic.writer.next_number();
    const std::uint64_t before = topic.gate.note_look(next);
    if (before == next) {
        return false;
    }
    topic.writer.stay_active(!topic.gate.is_quiet());
    if (before != 0) [[unlikely]] {  // otherwise activate() has just made a mark
        topic.early_times.mark(now - topic.born(), next);
    }
    if (before == 0 || topic.early_times.wants_every_poll()) {
        topic.gate.mark_next_send();
    }
    return true;
}

}  // namespace

void Activity::reserve() {
    active_.reserve(protocol::topics::kTopicsMax);
    due_.reserve(protocol::topics::kTopicsMax);
    idle_.reserve(protocol::topics::kTopicsMax);
    polled_.reserve(protocol::topics::kTopicsMax);
    timed_.reserve(protocol::topics::kTopicsMax);
}

void Activity::add_polled(Topic& topic) {
    if (node_.shared.has_polling_readers && !(topic.is_private() && node_.shared.is_inline)) {
        polled_.push_back({&topic, 0});
        node_.agenda.advance(Task::quiet_topics, polled_.size() == kFewPolled + 1 ? Time() : Time::never());
    }
}

void Activity::find_quiet(Time now) {
    std::erase_if(polled_, [](Polled& it) {
        const std::uint64_t next = it.topic->writer.next_number();
        if (std::exchange(it.next_number, next) == next) {
            it.topic->gate.set_quiet(true);
            it.topic->writer.set_polled(false);
        }
        return it.topic->gate.is_quiet();
    });
    node_.agenda.set(Task::quiet_topics, polled_.size() > kFewPolled ? now + kQuietAfter : Time::never());
    if (polled_.size() > kManyPolled) {
        table_.look_by(now + kQuietAfter);
    }
}

[[gnu::noinline]] void Activity::activate(Topic& topic) {
    if (topic.gate.is_quiet()) {
        topic.gate.set_quiet(false);
        topic.writer.set_polled(true);
        if (!protocol::mutated("r19_quiet_stays_quiet")) {
            activity_ring_.announce(topic.id);
        }
        add_polled(topic);
        if (topic.gate.skips_activation()) {
            return;
        }
    }
    node_.agenda.call_replicas(std::exchange(topic.replica.own_leader, 0));
    if (topic.settings.role == Role::plain) {
        topic.early_times.mark(table_.now(topic.born()) - topic.born(), topic.writer.next_number() - 1);
    }
    const bool is_looked_at_next = !topic.gate.is_active() && (look_at_.is_never() || look_at_ == Time());
    if (!is_looked_at_next && topic.settings.role != Role::submissions && topic.early_times.wants_every_poll()) {
        timed_.push_back(&topic);
        table_.look_soon();
    }
    if (topic.gate.is_active()) {
        return topic.gate.set_active(true);
    }
    const std::uint64_t next_at_last_look = topic.gate.note_look(0);
    if (next_at_last_look == 0 || !protocol::mutated("r19_idle_stays_idle")) {
        topic.writer.activate(activity_ring_, topic.id);
    }
    topic.gate.set_active(true);
    active_.push_back(&topic);
    add_polled(topic);
    if (look_at_.is_never()) {
        look_at_ = Time();
        looks_.store(topic.writer.next_number(), std::memory_order_relaxed);
        table_.look_soon();
    }
}

/// Its cursors get one more look, to tell what they have filtered out.
void Activity::deactivate(Topic& topic) {
    topic.writer.retire();
    ready_.notify(topic.id, topic.gate.awaiting());
    if (topic.gate.is_quiet()) {
        activity_ring_.announce(topic.id);
    }
    topic.gate.set_active(false);
}

void Activity::retire(Topic& topic) {
    if (topic.gate.is_active()) {
        deactivate(topic);
        std::erase_if(polled_, [&](const Polled& it) { return it.topic == &topic; });
        std::erase(active_, &topic);
        std::erase(due_, &topic);
        std::erase(idle_, &topic);
    }
}

/// Looks at the active topics over several polls. But if all became active since the last poll, it looks at all of
/// them at once, because activate() relies on that for their marks. Each of those has just had a message.
[[gnu::flatten]] void Activity::find_idle(Time now) {
    if (due_.empty()) {
        due_.swap(active_);
    }
    const bool are_all_new = look_at_ == Time();
    budget_.refill(now);
    auto next = due_.begin();
    for (; next != due_.end() && (are_all_new || budget_.spend(WorkBudget::kLook)); ++next) {
        (look_at(now, **next) ? active_ : idle_).push_back(*next);
    }
    due_.erase(due_.begin(), next);
    look_at_ = active_.empty() && due_.empty() ? Time::never() : now + kRetireAfter;
}

/// Each causes work for its readers, so many are spread over several polls.
void Activity::retire_some() {
    const auto end = idle_.begin() + std::min(std::ssize(idle_), kRetiredPerPoll);
    std::for_each(idle_.begin(), end, [this](Topic* topic) {
        const std::uint64_t next = topic->writer.next_number();
        topic->gate.note_look(next) == next ? deactivate(*topic) : active_.push_back(topic);
    });
    idle_.erase(idle_.begin(), end);
    std::erase_if(polled_, [](const Polled& it) { return !it.topic->gate.is_active(); });
}

Time Activity::serve(Time now) {
    if (look_at_ <= now || !due_.empty()) {
        if (std::ssize(polled_) > kRetiredPerPoll) {
            node_.agenda.set(Task::quiet_topics, now + kQuietAfter);  // one long pass is enough for a poll
        }
        find_idle(now);
    }
    if (!idle_.empty()) {
        retire_some();
        look_at_ = earlier(look_at_, active_.empty() ? Time::never() : now + kRetireAfter);
    }
    if (const auto looks = look_at_.is_never() ? 0 : static_cast<std::uint64_t>(look_at_.ns()); looks != looks_) {
        looks_.store(looks, std::memory_order_relaxed);
    }
    std::ranges::for_each(timed_, [](Topic* topic) { topic->gate.mark_next_send(); });
    timed_.clear();
    const Time quiet_at = polled_.size() > kManyPolled ? now + kQuietAfter : Time::never();
    return due_.empty() && idle_.empty() ? earlier(look_at_, quiet_at) : Time();
}

void Activity::check_invariants() const {
    BOWLINE_CHECK((active_.empty() && due_.empty()) || !look_at_.is_never());
    for (const Polled& it : polled_) {
        BOWLINE_CHECK(it.topic->gate.is_active() && !it.topic->gate.is_quiet());
    }
    for (const Topic* const topic : table_.topics()) {
        BOWLINE_CHECK(std::ranges::count(active_, topic) + std::ranges::count(due_, topic) +
                          std::ranges::count(idle_, topic) ==
                      (topic->gate.is_active() ? 1 : 0));
    }
}

}  // namespace bowline::topics
