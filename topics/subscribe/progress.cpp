#include "topics/subscribe/progress.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::topics {

namespace {

/// How often progress is told to a publisher that waits for it, and to one that only shows it.
constexpr Duration kPromptProgress = Duration::us(200);
constexpr Duration kLazyProgress = Duration::ms(100);
/// While progress waits for a pause in the messages, it is looked at this often at least.
constexpr Duration kBusyLook = Duration::ms(2);
constexpr std::size_t kFewFeeds = 32;

/// When new progress is to be told, or looked at again. Telling it costs both ends the work of a few packets, which
/// delays the messages around it.
Time due_of(const Feed& feed, Time now) {
    const FeedProgress& progress = feed.progress;
    const Time lazily = progress.told_at() + kLazyProgress;
    const Time promptly = progress.told_at() + kPromptProgress;
    if (!progress.is_prompt()) {
        return lazily;
    }
    if (feed.end.stops_at() != 0 || feed.has_much_untold()) {
        return promptly;
    }
    if (feed.channel.state() == FeedChannel::State::cast) {
        return lazily;
    }
    // A selection passes over messages whose size it does not know.
    const bool is_busy = progress.is_owed() && feed.released() != progress.seen() && !progress.reports_stored() &&
                         feed.selection() == nullptr;
    if (!is_busy || now < promptly) {
        return promptly;
    }
    return earlier(lazily, now + std::min(now - progress.told_at(), kBusyLook));
}

}  // namespace

void Progress::on_handled(Time now, const Item& item, std::size_t count) {
    Feed& feed = feeds_.at(item.label);
    if (item.is_message()) {
        advance(now, feed, item.number + count - 1);
    } else if (item.kind == Item::Kind::gap) {
        feed.progress.on_missed(item.second + 1 - item.number);
        advance(now, feed, item.second);
    } else if (item.kind == Item::Kind::started) {
        feed.position.unpin();
    } else if (item.kind == Item::Kind::rewound) {
        feed.position.pin(feed.position.epoch(), item.number);
    } else if (feed.selection() != nullptr && item.kind != Item::Kind::keys_added &&
               item.kind != Item::Kind::values_complete && !item.has_records() && !item.is_notice()) {
        // An event that stops the reading names the next number, and covers what was left out before that.
        const std::uint64_t next = item.kind == Item::Kind::ended ? feed.next() : std::min(item.number, feed.next());
        if (next > feed.progress.handled() + 1) {
            advance(now, feed, next - 1);
        }
    }
}

[[gnu::noinline]] void Progress::tell_or_owe(Time now, Feed& feed) {
    if (!tell(now, feed)) {
        feed.progress.on_owed();
        owing_.push_back(&feed);
    }
}

void Progress::owe(Feed& feed) {
    if (!feed.progress.is_owed()) {
        feed.progress.on_owed();
        owing_.push_back(&feed);
    }
    feeds_.look_soon();
}

/// False if it has to wait, and then the deadline is set.
[[gnu::noinline]] bool Progress::tell(Time now, Feed& feed) {
    const std::uint64_t progress = feed.released();
    if (feed.state() != Feed::State::open || progress == feed.progress.told()) {
        return true;
    }
    // Behind a mailbox that is stuck, only the last word would count.
    const bool is_stuck = node_.outbox.backlog(feed.peer()) != 0 && feed.peer() != node_.self();
    if (const Time due = is_stuck ? now + kLazyProgress / 10 : due_of(feed, now); now < due) {
        const bool is_busy = feed.progress.seen() != progress && feed.progress.is_owed();
        feed.progress.on_postponed(progress);
        // Each round looks at all feeds that owe progress, so many of them share fewer rounds.
        const Duration pause = due - feed.progress.told_at() < kLazyProgress ? kPromptProgress : kLazyProgress;
        if (!is_busy || !protocol::mutated("r17_busy_progress_untold")) {
            feeds_.look_by(owing_.size() > kFewFeeds ? std::max(due, now + pause / 4) : due);
        }
        return false;
    }
    feed.progress.on_told(now, progress);
    node_.outbox.send(feed.peer(), ProgressFrame{.topic = feed.topic(),
                                                 .serial = feed.position.serial(),
                                                 .handled = feed.progress.told(),
                                                 .missed = feed.progress.missed()});
    return true;
}

bool Progress::continue_round(Time now, WorkBudget& budget) {
    while (seen_ != owing_.size()) {
        Feed& feed = *owing_[seen_];
        if (!tell(now, feed)) {
            ++seen_;
        } else {
            feed.progress.on_settled();
            owing_[seen_] = owing_.back();
            owing_.pop_back();
        }
        if (!budget.spend(feed.progress.is_owed() ? WorkBudget::kLook : WorkBudget::kProgress)) {
            return false;
        }
    }
    seen_ = 0;
    return true;
}

// — positions —

std::optional<Position> Progress::position_of(const Feed& feed) const {
    if (feed.position.is_pinned() && !protocol::mutated("r15_position_forgotten")) {
        return Position{std::string(node_.name_of(feed.publisher)), std::string(feed.name), feed.position.epoch(),
                        feed.position.next()};
    }
    if (feed.has_started()) {
        return Position{std::string(node_.name_of(feed.publisher)), std::string(feed.name), feed.epoch(),
                        feed.progress.handled() + 1};
    }
    return std::nullopt;
}

std::vector<Position> Progress::positions(std::uint64_t id) const {
    const auto found = subscriptions_.all().find(id);
    if (found == subscriptions_.all().end()) {
        return {};
    }
    const Interest& interest = found->second;
    std::map<std::pair<std::string_view, std::string_view>, Position> known;
    for (const auto& [log, given] : interest.given) {  // a publisher that has not been met yet keeps its place
        known.try_emplace(log, Position{log.first, log.second, given.epoch, given.next});
    }
    bookmarks_.for_each([&](std::string_view publisher, std::string_view topic, const FeedPosition& it) {
        if (protocol::topics::matches(interest.pattern, topic) || known.contains({publisher, topic})) {
            known[{publisher, topic}] = {std::string(publisher), std::string(topic), it.epoch(), it.next()};
        }
    });
    for (const Feed& feed : feeds_.all()) {
        // A program may give one list to all its subscriptions. None of them may return an outdated entry of it.
        const std::pair<std::string_view, std::string_view> log(node_.name_of(feed.publisher), feed.name);
        if (feed.subscription() != 0 && !subscriptions_.is_of_ingest(feed.subscription()) &&
            (protocol::topics::matches(interest.pattern, feed.name) || known.contains(log))) {
            if (std::optional<Position> position = position_of(feed)) {
                known[log] = *std::move(position);
            }
        }
    }
    std::vector<Position> positions;
    positions.reserve(known.size());
    for (auto& [log, position] : known) {
        positions.push_back(std::move(position));
    }
    return positions;
}

void Progress::update_given_positions(const Feed& feed) {
    if (const std::optional<Position> last = position_of(feed)) {
        subscriptions_.replace_given(*last);
    }
}

void Progress::hold_until_stored(std::uint64_t id) {
    if (Interest* const interest = subscriptions_.find(id)) {
        interest->holds_until_stored = true;
        for (Feed& feed : feeds_.all()) {
            if (!feed.is_free() && protocol::topics::matches(interest->pattern, feed.name)) {
                choose_what_to_report(feed);
            }
        }
    }
}

void Progress::choose_what_to_report(Feed& feed) {
    const bool reports_stored = subscriptions_.holds_until_stored(feed.name) &&
                                !subscriptions_.is_of_ingest(feed.subscription()) &&
                                !protocol::mutated("r17_unstored_released");
    if (feed.progress.reports_stored() != reports_stored) {
        feed.progress.on_holders_changed(reports_stored);
        feed.position.on_stored(feed.progress.handled());
        owe(feed);
    }
}

bool Progress::mark_stored(std::uint64_t id, const Position& position) {
    const Interest* const interest = subscriptions_.find(id);
    if (interest == nullptr || !protocol::topics::matches(interest->pattern, position.topic)) {
        return false;
    }
    const auto mark = [&](Feed* feed) {
        // A position from before a restart or a rollback says nothing about the messages that are being read now.
        if (feed == nullptr || node_.name_of(feed->publisher) != position.publisher ||
            position.epoch != feed->epoch() ||
            position.next > (feed->opening.continues_hold() ? feed->position.next() : feed->next()) ||
            position.next <= feed->position.stored() + 1) {
            return false;
        }
        feed->position.on_stored(position.next - 1);
        owe(*feed);
        return true;
    };
    bool is_marked = mark(feeds_.find_replicated(position.topic));
    for (PeerIndex peer = 0; peer <= node_.self() && !is_marked; ++peer) {
        is_marked = mark(feeds_.source(peer).named(position.topic));
    }
    if (!is_marked) {
        bookmarks_.mark_stored(position);
    }
    return is_marked;
}

void Progress::check_invariants() const {
    BOWLINE_CHECK(seen_ <= owing_.size());
    BOWLINE_CHECK(lists_exactly(owing_, feeds_.all(), [](const Feed& feed) { return feed.progress.is_owed(); }));
}

}  // namespace bowline::topics
