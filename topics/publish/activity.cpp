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

}  // namespace

void Activity::reserve() {
    active_.reserve(protocol::topics::kTopicsMax);
    timed_.reserve(protocol::topics::kTopicsMax);
}

[[gnu::noinline]] void Activity::activate(Topic& topic) {
    if (topic.settings.role == Role::plain) {
        topic.early_times.mark(table_.now(topic.born) - topic.born, topic.writer.next_number() - 1);
    }
    const bool is_looked_at_next = !topic.gate.is_active() && (look_at_.is_never() || look_at_ == Time());
    if (!is_looked_at_next && topic.early_times.wants_every_poll()) {
        timed_.push_back(&topic);
        table_.look_soon();
    }
    if (topic.gate.is_active()) {
        return topic.gate.set_active(true);
    }
    if (topic.gate.note_look(0) == 0 || !protocol::mutated(protocol::Mutant::r19_idle_stays_idle)) {
        topic.writer.activate(activity_ring_, topic.id);
    }
    topic.gate.set_active(true);
    active_.push_back(&topic);
    if (topic.settings.role == Role::submissions) {
        node_.agenda.advance(Task::replication, Time());  // the leader may be this node
    }
    if (look_at_.is_never()) {
        look_at_ = Time();
        table_.look_soon();
    }
}

void Activity::retire(Topic& topic) {
    if (topic.gate.is_active()) {
        topic.gate.set_active(false);
        topic.writer.retire();
        std::erase(active_, &topic);
    }
}

Time Activity::serve(Time now) {
    if (look_at_ <= now) {
        std::erase_if(active_, [now](Topic* topic) {
            const std::uint64_t next = topic->writer.next_number();
            const std::uint64_t before = topic->gate.note_look(next);
            if (before == next) {
                topic->gate.set_active(false);
                topic->writer.retire();
                return true;
            }
            topic->writer.stay_active();
            if (before != 0) [[unlikely]] {  // otherwise activate() has just made a mark
                topic->early_times.mark(now - topic->born, next);
                if (!topic->early_times.wants_every_poll()) {
                    return false;
                }
            }
            topic->gate.mark_next_send();
            return false;
        });
        look_at_ = active_.empty() ? Time::never() : now + kRetireAfter;
    }
    std::ranges::for_each(timed_, [](Topic* topic) { topic->gate.mark_next_send(); });
    timed_.clear();
    return look_at_;
}

void Activity::check_invariants() const {
    BOWLINE_CHECK(active_.empty() || !look_at_.is_never());
    for (const Topic* const topic : table_.topics()) {
        BOWLINE_CHECK(std::ranges::count(active_, topic) == (topic->gate.is_active() ? 1 : 0));
    }
}

}  // namespace bowline::topics
