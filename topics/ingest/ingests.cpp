#include "topics/ingest/ingests.hpp"

namespace bowline::topics {

namespace {

/// A poll that finds this many datagrams may have left others in the device, such as the one that a hole waits for.
constexpr std::size_t kCrowd = 8;
/// For how many such polls in a row a wait is extended.
constexpr std::uint32_t kPollsPutOffMax = 64;

}  // namespace

[[gnu::flatten]] void Ingests::take_arrivals(Time now) {
    if (is_stopping_) [[unlikely]] {
        return;
    }
    std::size_t count = 0;
    std::int64_t wall_ns = 0;
    Time due = parts_.players.empty() ? Time::never() : now;
    for (const std::unique_ptr<dataplane::ingest::Inbox>& inbox : parts_.inboxes) {
        auto& arrivals = inbox->arrivals();
        // A dedicated worker goes on adding. It announces those, so a flood cannot keep this poll from ending.
        for (std::size_t left = arrivals.capacity(); left != 0; --left, ++count) {
            const dataplane::ingest::Inbox::Arrival* const arrival = arrivals.front();
            if (arrival == nullptr) {
                break;
            }
            if (arrival->stamp_ns == 0 && wall_ns == 0) {
                wall_ns = host_.wall_ns();
            }
            const IngestLine& to = parts_.lines[arrival->line];
            dataplane::ingest::Datagram datagram{
                .bytes = {arrival->bytes, arrival->size},
                .header = {},
                .at = arrival->at,
                .stamp_ns = arrival->stamp_ns != 0 ? arrival->stamp_ns : wall_ns - (now - arrival->at).ns(),
                .line = to.line};
            to.ingest->on_datagram(datagram, arrival->is_damaged, arrival->at, Ingest::Phase::before_reading);
            arrivals.pop();
            if (to.ingest->has_waiting()) [[unlikely]] {
                due = earlier(due, due_of(*to.ingest, now));
                if (!is_waiting_[to.ingest->topic().id]) {
                    is_waiting_[to.ingest->topic().id] = true;
                    waiting_.push_back(to.ingest);
                }
            }
        }
    }
    if (count != 0) {
        host_.on_published();
    }
    if (count >= kCrowd) {
        crowded_at_ = now;
    }
    if (!due.is_never()) [[unlikely]] {
        node_.agenda.advance(Task::ingests, due);
    }
}

void Ingests::serve(Time now) {
    if (is_stopping_) {
        return;
    }
    const bool puts_off = crowded_at_ == now && polls_put_off_ < kPollsPutOffMax;
    polls_put_off_ = puts_off ? polls_put_off_ + 1 : 0;
    Time due = play_captures(now);
    for (Ingest* const ingest : waiting_) {
        if (ingest->has_waiting()) {
            ingest->serve(puts_off ? Time::at_ns(-1) : now, Ingest::Phase::after_reading);
            due = earlier(due, due_of(*ingest, now));
        }
        is_waiting_[ingest->topic().id] = ingest->has_waiting();
    }
    std::erase_if(waiting_, [](const Ingest* ingest) { return !ingest->has_waiting(); });
    node_.agenda.advance(Task::ingests, due);
    host_.on_published();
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

void Ingests::begin_stop() {
    take_arrivals(node_.clock.now(Time()));
    is_stopping_ = true;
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
        for (const std::size_t end = line + figures.lines.size(); line < end; ++line) {
            for (const std::unique_ptr<dataplane::ingest::Inbox>& inbox : parts_.inboxes) {
                figures.dropped += inbox->dropped(line);
            }
        }
    }
    return all;
}

}  // namespace bowline::topics
