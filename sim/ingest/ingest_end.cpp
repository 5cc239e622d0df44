#include "sim/ingest/ingest_end.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "sim/journal/machine.hpp"
#include "topics/calls/ingest_calls.hpp"

namespace bowline::sim {

IngestEnd::IngestEnd(const Parts& parts, Time local, const ExchangeScript& script, topics::FeedTail tail,
                     protocol::Random random)
    : parts_(parts), exchange_(script, script_time(), random) {
    const topics::IngestCalls calls(parts.manager);
    topics::IngestSettings settings;
    settings.format = kFormat;
    settings.wait = Duration::us(500);
    settings.lines = {"A", "B"};
    if (script.answers_requests) {
        settings.lines.emplace_back("server");
        settings.retransmissions = {.lines = 1, .wait = Duration::ms(5), .requests = {.servers = {2}, .rate = 10'000}};
    }
    const std::size_t lines = settings.lines.size();
    const std::size_t bytes = dataplane::ingest::Arbiter::bytes_for(lines, dataplane::ingest::ReorderBuffer::kBytesMin);
    topics::Ingests::Parts made;
    made.ingests.push_back(calls.make_ingest(local, parts.topic, std::move(settings), dataplane::LargeBuffer(bytes)));
    ingest_ = made.live.emplace_back(made.ingests.back().get());
    ingest_->go_on_from(std::move(tail));
    for (std::size_t line = 0; line != lines; ++line) {
        made.lines.push_back({ingest_, static_cast<std::uint16_t>(line)});
    }
    inbox_ = made.inboxes.emplace_back(calls.make_inbox({.entries = {}, .lines = lines}, true)).get();
    const auto on_published = [this] {
        observe();
        parts_.on_published();
    };
    calls.begin({.wall_ns = nullptr, .on_published = on_published, .close = {}}, std::move(made));
}

/// A poll gets so few datagrams that they cannot overrun `cursor_`, even with all that wait.
void IngestEnd::receive(Time local) {
    constexpr std::size_t kBurst = 16;
    if (has_unread()) {
        return;
    }
    packets_.clear();
    for (auto& coming = exchange_.coming();
         !coming.empty() && coming.begin()->first <= script_time() && packets_.size() != kBurst;
         coming.erase(coming.begin())) {
        Exchange::Copy& copy = coming.begin()->second;
        const std::vector<std::byte>& bytes = packets_.emplace_back(std::move(copy.bytes));
        if (const ExchangeNumbers numbers = ExchangeNumbers::of(bytes);
            !newest_ || std::pair(numbers.session, numbers.end) > std::pair(newest_->session, newest_->end)) {
            newest_ = numbers;
        }
        BOWLINE_CHECK(
            inbox_->arrivals().try_push({.bytes = bytes.data(),
                                         .at = local,
                                         .stamp_ns = static_cast<std::int64_t>(time_of_day(parts_.clock.now())),
                                         .size = static_cast<std::uint32_t>(bytes.size()),
                                         .line = copy.line}));
        static_cast<void>(inbox_->end_burst());
    }
}

void IngestEnd::observe() {
    while (cursor_.number() != parts_.topic.writer.next_number()) {
        const dataplane::topics::HeldCursor::Run run = cursor_.take(cursor_.number() + 1, SIZE_MAX);
        oracle_.on_record(run.first, run.records.data());
    }
    for (dataplane::ingest::Requester* const it = ingest_->requester();
         it != nullptr && it->requests().front() != nullptr; it->requests().pop()) {
        exchange_.on_request(script_time(), it->requests().front()->bytes);
    }
}

void IngestEnd::check_progress() {
    if (newest_ && !has_unread() && !has_deadline()) {
        // What a full buffer has dropped is reported only with the next datagram.
        if (ingest_->figures(Time()).dropped == 0) {
            oracle_.on_idle(*newest_);
        }
        newest_.reset();
    }
}

Time IngestEnd::deadline(Time local) {
    return exchange_.has_ended() || has_unread()
               ? Time::never()
               : local + std::max(exchange_.coming().begin()->first - script_time(), Duration());
}

}  // namespace bowline::sim
