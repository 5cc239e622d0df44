#include "topics/ingest/ingests.hpp"

namespace bowline::topics {

namespace {

/// A poll that finds this many datagrams may have left others in the device, such as the one that a hole waits for.
constexpr std::size_t kCrowd = 8;
/// So many datagrams cannot fill a log, so their items never keep an ingest from publishing the next.
constexpr std::size_t kReadAtOnce = dataplane::topics::kSegments / 2;
/// For how many such polls in a row a wait is extended.
constexpr std::uint32_t kPollsPutOffMax = 64;
constexpr Duration kLookEvery = Duration::s(1);

}  // namespace

void take_inline_arrivals(Ingests& ingests, Time now, bool is_reading) {
    ingests.take_inline_arrivals(now, is_reading);
}

Ingests::Ingests(TopicContext& node, Subscribing& subscribing, Host host, Parts parts)
    : node_(node),
      host_(std::move(host)),
      parts_(std::move(parts)),
      sources_(node, subscribing, parts_.sources, host_.wall_ns),
      watch_(node, parts_.live),
      feeds_(subscribing.feeds) {
    waiting_.reserve(parts_.live.size());
    if (!sources_.empty() || !watch_.empty()) {
        look_at_ = Time();
        node_.agenda.advance(Task::ingests, look_at_);
    }
}

void Ingests::take_arrivals(Time now) {
    if (is_stopping_) [[unlikely]] {
        return;
    }
    std::size_t count = 0;
    for (const std::unique_ptr<dataplane::ingest::Inbox>& inbox : parts_.inboxes) {
        count += inbox->arrivals().look();
        take_from(*inbox, now, Ingest::Phase::before_reading);
    }
    if (count >= kCrowd) {
        crowded_at_ = now;
    }
    host_.on_published();
    if (!parts_.players.empty()) {
        node_.agenda.advance(Task::ingests, now);
    }
}

/// A dedicated worker goes on adding. It announces those, so a flood cannot keep this poll from ending.
[[gnu::flatten, gnu::noinline]] void Ingests::take_from(dataplane::ingest::Inbox& inbox, Time now,
                                                        Ingest::Phase phase) {
    if (const std::size_t count = inbox.arrivals().look(); count >= kCrowd) {
        crowded_at_ = now;
        phase = count <= kReadAtOnce ? phase : Ingest::Phase::before_reading;
    }
    std::int64_t origin_ns = 0;  // of the node's clock, since 1970
    inbox.arrivals().pop_each([&](dataplane::ingest::Arrival& arrival) {
        if (arrival.stamp_ns == 0) {
            origin_ns = origin_ns != 0 ? origin_ns : host_.wall_ns() - now.ns();
            arrival.stamp_ns = origin_ns + arrival.at.ns();
        }
        const IngestLine to = parts_.lines[arrival.line];
        if (to.ingest->on_datagram(arrival, to.line, arrival.at, phase)) [[unlikely]] {
            note_waiting(*to.ingest, now);
        }
    });
}

[[gnu::noinline]] bool Ingests::take_sources(Time now) {
    if (!sources_.collect()) {
        return false;
    }
    if (!is_stopping_) {
        sources_.deliver(now, [&](Ingest& ingest) { note_waiting(ingest, now); });
        host_.on_published();
    }
    return true;
}

[[gnu::noinline]] void Ingests::note_waiting(Ingest& ingest, Time now) {
    node_.agenda.advance(Task::ingests, due_of(ingest, now));
    if (!is_waiting_[ingest.topic().id]) {
        is_waiting_[ingest.topic().id] = true;
        waiting_.push_back(&ingest);
    }
}

void Ingests::serve(Time now) {
    if (is_stopping_) {
        return;
    }
    const bool puts_off = crowded_at_ == now && polls_put_off_ < kPollsPutOffMax;
    polls_put_off_ = puts_off ? polls_put_off_ + 1 : 0;
    Time due = earlier(play_captures(now), look_if_due(now));
    due = earlier(due, sources_.read_on(now));
    for (Ingest* const ingest : waiting_) {
        if (ingest->has_waiting()) {
            const bool has_unread = puts_off || (unread_at_ == now && ingest->settings().sources != 0);
            ingest->serve(has_unread ? Time::at_ns(-1) : now, Ingest::Phase::after_reading);
            due = earlier(due, due_of(*ingest, now));
        }
        is_waiting_[ingest->topic().id] = ingest->has_waiting();
    }
    std::erase_if(waiting_, [](const Ingest* ingest) { return !ingest->has_waiting(); });
    node_.agenda.advance(Task::ingests, due);
    host_.on_published();
}

Time Ingests::look_if_due(Time now) {
    if (look_at_ <= now) {
        look_at_ = now + kLookEvery;
        sources_.look(now);
        watch_.look(now);
    }
    return look_at_;
}

Time Ingests::play_captures(Time now) {
    if (!parts_.players.empty() && node_.outbox.has_own()) {
        return now;  // a subscription of this node is being opened
    }
    Time due = Time::never();
    for (const std::unique_ptr<CapturePlayer>& player : parts_.players) {
        if (player->is_over()) {
            continue;
        }
        due = earlier(due, player->play(now, parts_.lines));
        for (Ingest* const ingest : player->is_over() ? player->ingests() : std::span<Ingest* const>()) {
            ingest->on_ended();
            host_.close(ingest->topic());
        }
    }
    return due;
}

void Ingests::keep_events() {
    for (const Ingest* const ingest : parts_.live) {
        const Feed* const feed = feeds_.feed_of(node_.self(), ingest->topic().id);
        for (Item& item : std::span(node_.items).subspan(node_.first_item)) {
            if (feed != nullptr && item.label == feed->label && item.is_notice() &&
                item.kind != Item::Kind::feed_overlap) {
                item.label = ingest->topic().label;
            }
        }
    }
}

void Ingests::begin_stop() {
    take_arrivals(node_.clock.now(Time()));
    is_stopping_ = true;
    for (Ingest* const ingest : parts_.live) {
        if (const Topic& topic = ingest->topic(); ingest->is_read_here()) {
            const Feed* const feed = feeds_.feed_of(node_.self(), topic.id);
            ingest->report_unread(
                std::max(feed != nullptr ? feed->next() : 0, topic.subscribers.at(node_.self()).reading.first));
        }
    }
    sources_.stop();
    watch_.stop();
    for (Ingest* const ingest : parts_.live) {
        ingest->stop();
    }
    host_.on_published();
}

std::vector<IngestFigures> Ingests::figures(Time now) const {
    std::vector<IngestFigures> all;
    std::size_t line = 0;
    for (const std::unique_ptr<Ingest>& ingest : parts_.ingests) {
        IngestFigures& figures = all.emplace_back(ingest->figures(now));
        host_.add_device_drops(figures);
        for (const std::size_t end = line + figures.lines.size(); line < end; ++line) {
            for (const std::unique_ptr<dataplane::ingest::Inbox>& inbox : parts_.inboxes) {
                figures.dropped += inbox->dropped(line);
            }
        }
    }
    return all;
}

}  // namespace bowline::topics
