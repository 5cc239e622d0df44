#include "engine/observe/topics_report.hpp"

#include <utility>

#include "control/topics/desk.hpp"
#include "engine/members/roster.hpp"
#include "engine/topics/topics.hpp"
#include "engine/topics/topics_slot.hpp"

namespace bowline::engine {

namespace {

using DeskFigures = control::topics::Desk::Figures;

const char* feed_state(const DeskFigures::Read& feed) {
    using State = control::topics::Feed::State;
    return feed.state == State::closed                ? "closed"
           : feed.state == State::away || !feed.is_up ? "down"
           : feed.state == State::open                ? "open"
                                                      : "opening";
}

}  // namespace

TopicsReport report_topics(const TopicsSlot& slot, const Roster& roster, const std::string& own_name) {
    const auto name_of = [&](dataplane::PeerIndex peer) {
        return peer < roster.capacity() ? roster.name(peer) : own_name;
    };
    DeskFigures figures = slot.get() != nullptr ? slot.get()->desk().figures() : DeskFigures();
    TopicsReport report;
    report.node = own_name;
    for (DeskFigures::Published& topic : figures.published) {
        std::vector<TopicsReport::Subscriber> subscribers;
        for (const DeskFigures::Subscriber& subscriber : topic.subscribers) {
            subscribers.push_back({.peer = name_of(subscriber.peer),
                                   .handled = subscriber.handled,
                                   .lag = topic.sent - subscriber.handled,
                                   .up = subscriber.is_up,
                                   .holds = subscriber.holds,
                                   .blocks = subscriber.blocks,
                                   .shares_log = subscriber.shares_log});
        }
        report.published.push_back({.name = std::move(topic.name),
                                    .epoch = topic.epoch,
                                    .oldest = topic.oldest,
                                    .sent = topic.sent,
                                    .history_bytes = topic.history_bytes,
                                    .keys = topic.keys,
                                    .back_pressured = topic.back_pressured,
                                    .subscribers = std::move(subscribers)});
    }
    report.patterns = std::move(figures.patterns);
    for (const DeskFigures::Read& feed : figures.read) {
        report.feeds.push_back({.name = feed.name,
                                .publisher = name_of(feed.publisher),
                                .state = feed_state(feed),
                                .epoch = feed.epoch,
                                .handled = feed.handled,
                                .missed = feed.missed,
                                .shares_log = feed.shares_log});
    }
    return report;
}

}  // namespace bowline::engine
