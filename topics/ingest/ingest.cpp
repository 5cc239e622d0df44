#include "topics/ingest/ingest.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "dataplane/copy_message.hpp"
#include "dataplane/ingest/read_header.hpp"
#include "dataplane/topics/held_cursor.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// While the application leaves this many items unread, an ingest adds no event, and so waits at its next gap.
constexpr std::size_t kUnreadItemsMax = 1024;

/// Its length is known to be short, which simplifies all that is computed from it.
protocol::topics::RecordWord word_of_datagram(std::size_t size) {
    static_assert(dataplane::ingest::kDatagramMax <= UINT16_MAX);
    return protocol::topics::RecordWord::of(static_cast<std::uint16_t>(size), false, true);
}

}  // namespace

Ingest::Ingest(Time now, TopicContext& node, MessageWriter& writer, Topic& topic, IngestSettings settings,
               dataplane::LargeBuffer memory)
    : node_(node),
      writer_(writer),
      topic_(topic),
      settings_(std::move(settings)),
      datagram_max_(std::min(dataplane::ingest::kDatagramMax, topic.message_max - protocol::topics::Notices::kBytes)),
      counters_(settings_.lines.size()),
      memory_(std::move(memory)) {
    if (settings_.format.kind != dataplane::ingest::Format::Kind::none) {
        arbiter_.emplace(dataplane::ingest::Arbiter::Settings{.wait = settings_.wait,
                                                              .retransmission_wait = settings_.retransmissions.wait,
                                                              .retransmission_lines = settings_.retransmissions.lines,
                                                              .format = settings_.format,
                                                              .source_lines = settings_.sources},
                         memory_.bytes(), counters_);
    }
    if (const IngestSettings::Retransmissions& it = settings_.retransmissions; !it.requests.servers.empty()) {
        requester_ = std::make_unique<dataplane::ingest::Requester>(it.requests, it.wait - settings_.wait, counters_);
    }
    for (dataplane::ingest::LineCounters& line : counters_.lines) {
        line.heard_at_ns = now.ns();
    }
}

void Ingest::go_on_from(FeedTail tail) {
    tail_ = std::move(tail);
    if (settings_.sources != 0) {
        arbiter_->read_sources_from(tail_.sources_from_ns());
        has_unsequenced_ = !tail_.unsequenced.empty();
        arbiter_->resume_unsequenced(std::exchange(tail_.unsequenced, {}), tail_.unsequenced_from_ns);
    }
    if (tail_.state == FeedTail::State::none && arbiter_) {
        tail_.state = FeedTail::State::empty;
    }
}

bool Ingest::on_datagram(const dataplane::ingest::Arrival& arrival, std::uint16_t line, const Time& heard_at,
                         Phase phase) {
    dataplane::ingest::LineCounters& counters = counters_.lines[line];
    counters.packets.add();
    const std::optional<dataplane::ingest::Header> header =
        arrival.is_damaged || arrival.size > datagram_max_
            ? std::nullopt
            : dataplane::ingest::read_header(settings_.format, {arrival.bytes, arrival.size});
    if (!header) [[unlikely]] {
        counters.malformed.add();
        return false;
    }
    counters.heard_at_ns.store(heard_at.ns(), std::memory_order_relaxed);
    // Made anew for each use, so that the usual datagram never stores one.
    const auto datagram = [&] {
        return dataplane::ingest::Datagram{{arrival.bytes, arrival.size},
                                           {header->session, header->number, header->count, header->is_retransmission,
                                            header->is_reset, header->is_unsequenced},
                                           arrival.at,
                                           arrival.stamp_ns,
                                           line};
    };
    if (!topic_.writer.has_room(word_of_datagram(arrival.size)) || (arbiter_ && !arbiter_->take_if_next(datagram())))
        [[unlikely]] {
        return arbitrate(datagram(), phase);
    }
    counters.wins.add();
    append({arrival.bytes, arrival.size}, arrival.stamp_ns, phase == Phase::reading);
    return false;
}

[[gnu::flatten]] void Ingest::on_source_datagram(const dataplane::ingest::Arrival& arrival, std::uint16_t line,
                                                 std::int64_t wall_ns) {
    if (passes_over(arrival, line, wall_ns)) {
        counters_.lines[line].packets.add();
        counters_.lines[line].heard_at_ns.store(arrival.at.ns(), std::memory_order_relaxed);
    } else {
        on_datagram(arrival, line, arrival.at, Phase::before_reading);
    }
    arbiter_->on_source_heard(line, arrival.at);
}

[[gnu::flatten, gnu::noinline]] bool Ingest::passes_over(const dataplane::ingest::Arrival& arrival, std::uint16_t line,
                                                         std::int64_t wall_ns) {
    const std::span bytes(arrival.bytes, arrival.size);
    const std::optional<dataplane::ingest::Header> header = dataplane::ingest::read_header(settings_.format, bytes);
    if (!header) {
        return false;
    }
    const dataplane::ingest::Datagram datagram{bytes, *header, arrival.at, arrival.stamp_ns, line};
    if (tail_.state == FeedTail::State::found) {
        resume(datagram);
    }
    return arbiter_->passes_over(datagram, wall_ns);
}

[[gnu::noinline]] bool Ingest::arbitrate(const dataplane::ingest::Datagram& datagram, Phase phase) {
    if (!arbiter_) {
        (publish(datagram, datagram.header.number) ? counters_.lines[datagram.line].wins : counters_.dropped).add();
        return false;
    }
    if (tail_.state == FeedTail::State::found) [[unlikely]] {
        resume(datagram);
    }
    if (!arbiter_->on_datagram(datagram)) {
        if (arbiter_->has_waiting()) {
            serve(Time::at_ns(-1), phase);  // the device may have more, so no wait is over yet
        }
    } else if (publish(datagram, datagram.header.number)) [[likely]] {
        arbiter_->on_published(datagram);
        return owed_start_.has_value();
    } else {
        arbiter_->keep(datagram);
        is_blocked_ = true;
    }
    return has_waiting();
}

/// A capture that is not known to begin after the journal's end is played whole, as a new run of numbers.
[[gnu::noinline]] void Ingest::resume(const dataplane::ingest::Datagram& first) {
    const std::optional<dataplane::ingest::Header> header =
        dataplane::ingest::read_header(settings_.format, tail_.datagram);
    if (header && (settings_.capture.empty() || (first.stamp_ns > tail_.stamp_ns && !tail_.lacks_later))) {
        arbiter_->resume({tail_.datagram, *header, first.at, tail_.stamp_ns}, tail_.next, tail_.lacks_later);
        tail_.state = FeedTail::State::none;
    } else {
        tail_.state = FeedTail::State::unknown;
    }
}

inline void Ingest::append(std::span<const std::byte> bytes, const std::int64_t& stamp_ns, bool may_add_item) {
    const protocol::topics::RecordWord word = word_of_datagram(bytes.size());
    Topic& topic = topic_;
    std::byte* const to = topic.writer.message_of(word);
    const std::size_t size = word.size();
    protocol::wire::store_le64(to + bytes.size(), static_cast<std::uint64_t>(stamp_ns));
    dataplane::copy_message(to, bytes.data(), bytes.size());
    const std::uint64_t number = topic.writer.commit(word);
    topic.writer.prefetch_after(bytes.size());
    if (reader != nullptr && !(may_add_item && reader->next() == number &&
                               add_item(*reader, to - word.message_offset(), size))) [[unlikely]] {
        reader = nullptr;
        node_.shared.ready.await(dataplane::topics::ReadyTopics::Reader::subscriptions, topic.id);
    }
    if (topic.gate.has_to_tell()) {
        writer_.tell_readers(topic);
    }
}

/// A feed that has been closed since has no cursor, and one that has been opened again is watched.
inline bool Ingest::add_item(Feed& feed, const std::byte* record, std::size_t bytes) {
    std::vector<Item>& items = node_.items;
    if (!feed.log.has_cursor() || feed.log.is_watched() || feed.selection() != nullptr ||
        items.size() == items.capacity()) [[unlikely]] {
        return false;
    }
    BOWLINE_DCHECK(feed.log.cursor().next_record() == record && feed.log.cursor().told() == feed.next());
    if (!items.empty() && items.back().bytes + items.back().size == record) {
        feed.extend_run(items.back(), bytes);
    } else {
        feed.add_run(record, {bytes, 1}, items);
    }
    feed.log.cursor().skip({bytes, 1});
    return true;
}

[[gnu::flatten]] bool Ingest::publish(const dataplane::ingest::Datagram& datagram, std::uint64_t first) {
    if (datagram.header.is_unsequenced) {
        has_unsequenced_ = true;
    } else {
        tail_.lacks_later = false;
        if (tail_.state != FeedTail::State::none) [[unlikely]] {
            report_beginning(std::exchange(tail_.state, FeedTail::State::none), datagram.header.number);
        }
    }
    const bool overlaps = datagram.header.number != first;
    const std::size_t size = datagram.bytes.size() + (overlaps ? protocol::topics::Notices::kBytes : notices_.bytes());
    if (!topic_.writer.has_room(word_of_datagram(size)) &&
        (is_next_segment_read() || writer_.make_room(topic_, size, std::nullopt) != Refusal::none)) {
        return false;
    }
    if (overlaps) [[unlikely]] {
        report({protocol::topics::Notice::Kind::overlap, datagram.header.number, first - 1}, false);
    }
    if (notices_.empty()) [[likely]] {
        append(datagram.bytes, datagram.stamp_ns, false);
        return true;
    }
    if (std::exchange(reader, nullptr) != nullptr) {
        node_.shared.ready.await(dataplane::topics::ReadyTopics::Reader::subscriptions, topic_.id);
    }
    writer_.commit_with_notices(topic_, datagram.bytes, datagram.stamp_ns, std::exchange(notices_, {}));
    return true;
}

[[gnu::noinline]] bool Ingest::is_next_segment_read() const {
    const dataplane::topics::LogView& log = topic_.writer.view();
    return std::ranges::any_of(std::span(node_.items).subspan(node_.first_item), [&](const Item& item) {
        return item.is_message() && item.number < topic_.writer.oldest_after_segment() &&
               std::less_equal()(log.ring(0), item.bytes) &&
               std::less()(item.bytes, log.ring(0) + log.shape().history_bytes);
    });
}

[[gnu::noinline]] void Ingest::serve(Time now, Phase phase) {
    using Step = dataplane::ingest::Arbiter::Step;
    is_blocked_ = owes_event_ = false;
    if (phase == Phase::after_reading && !node_.outbox.has_own()) {
        report_owed_start();
    }
    while (arbiter_) {
        const Step step = arbiter_->poll(now);
        if (step.kind == Step::Kind::none) {
            if (!notices_.empty()) {
                topic_.writer.end_segment();  // so that on_datagram() does not append a datagram without them
            }
            if (requester_ && !tail_.lacks_later) {  // or it could fetch what subscribers have had
                requester_->follow(now, *arbiter_);
            }
            return;
        }
        if (step.kind == Step::Kind::publish) {
            is_blocked_ = !publish(step.datagram, step.first);
        } else if (!is_read_here()) {
            // A frame of the node to itself may be opening a subscription, which would then get the event twice.
            is_blocked_ = node_.items.size() >= kUnreadItemsMax;
            owes_event_ = !is_blocked_ && (phase != Phase::after_reading || node_.outbox.has_own()) &&
                          !arbiter_->is_nearly_full();
        }
        if (is_blocked_ || owes_event_) {
            return;
        }
        if (step.kind != Step::Kind::publish) {
            report(step, !is_read_here());
        }
        arbiter_->take(step);
    }
}

void Ingest::report_unread(std::uint64_t first) {
    const auto add_events = [this](const protocol::topics::Notices& notices) {
        for (const protocol::topics::Notice& notice : notices) {
            if (notice.kind != protocol::topics::Notice::Kind::overlap) {
                add_event(notice);
            }
        }
    };
    const std::uint64_t end = topic_.writer.next_number();
    for (auto cursor = dataplane::topics::HeldCursor::at_oldest(topic_.writer.view());
         first < end && cursor.number() < end;) {
        if (cursor.number() < first) {
            cursor.take(first, SIZE_MAX);
        } else {
            add_events(protocol::topics::Notices::of(cursor.take(end, 0).records.data()));
        }
    }
    add_events(notices_);
}

void Ingest::stop() {
    using Step = dataplane::ingest::Arbiter::Step;
    using Kind = protocol::topics::Notice::Kind;
    is_blocked_ = owes_event_ = false;
    std::uint64_t unsequenced = 0;  // that are given up
    while (arbiter_ && arbiter_->has_waiting()) {
        Step step = arbiter_->poll(Time::never());
        if (step.kind == Step::Kind::publish && !publish(step.datagram, step.first)) {
            unsequenced += step.datagram.header.is_unsequenced ? 1U : 0U;
            step = arbiter_->give_up(step);
        }
        if (step.kind == Step::Kind::gap || step.kind == Step::Kind::restart) {
            report(step, true);  // the subscriptions have ended
        }
        arbiter_->take(step);
    }
    report_missing_at_stop(unsequenced);
    protocol::topics::Unpublished& unpublished = topic_.closing.unpublished;
    for (const protocol::topics::Notice& notice : std::exchange(notices_, {})) {
        if (notice.kind == Kind::incomplete && notice.first == 0) {
            unpublished.dropped += notice.last;
        } else if (unpublished.first == 0) {
            unpublished.first = notice.kind == Kind::restart ? notice.last + 1 : notice.first;
        }
    }
}

bool Ingest::is_read_here() const {
    const auto own = topic_.subscribers.find(node_.self());
    return own != topic_.subscribers.end() && own->second.is_listed;
}

[[gnu::noinline]] void Ingest::report_beginning(FeedTail::State tail, std::uint64_t first) {
    if (tail == FeedTail::State::unknown && !protocol::mutated("r46_unknown_start_untold")) {
        counters_.restarts.add();
        report({protocol::topics::Notice::Kind::restart, first, 0}, !is_read_here());
    } else if (tail == FeedTail::State::empty && !protocol::mutated("r46_first_number_untold")) {
        // A frame of the node to itself may be opening a subscription, which would then get the event twice.
        report({protocol::topics::Notice::Kind::start, first, 0}, !is_read_here() && !node_.outbox.has_own());
        if (arbiter_ && !is_read_here() && node_.outbox.has_own()) {
            owed_start_ = {first, topic_.writer.next_number()};
        }
    }
}

void Ingest::report_owed_start() {
    const std::optional<OwedStart> start = std::exchange(owed_start_, std::nullopt);
    if (start && (!is_read_here() || topic_.subscribers.at(node_.self()).reading.first > start->message)) {
        node_.items.push_back(
            {.number = start->first, .label = topic_.label, .peer = node_.self(), .kind = Item::Kind::feed_started});
    }
}

void Ingest::report(const dataplane::ingest::Arbiter::Step& step, bool adds_event) {
    using Kind = protocol::topics::Notice::Kind;
    if (step.is_end_unseen) {
        report({Kind::incomplete, step.last + 1, 0}, adds_event);
    }
    report(
        {step.kind == dataplane::ingest::Arbiter::Step::Kind::gap ? Kind::gap : Kind::restart, step.first, step.last},
        adds_event);
}

bool Ingest::report_drops(std::uint64_t count) { return !may_hide_drops() || report_missing(count); }

bool Ingest::report_missing(std::uint64_t count) {
    if (!notices_.empty()) {
        return false;
    }
    report({protocol::topics::Notice::Kind::incomplete, 0, count}, !is_read_here());
    topic_.writer.end_segment();  // see serve()
    return true;
}

void Ingest::report_missing_at_stop(std::uint64_t count) {
    if (count != 0) {
        topic_.closing.unpublished.dropped += count;
        add_event({protocol::topics::Notice::Kind::incomplete, 0, count});
    }
}

[[gnu::noinline]] void Ingest::add_event(const protocol::topics::Notice& notice) {
    node_.items.push_back({.number = notice.first,
                           .second = notice.last,
                           .label = topic_.label,
                           .peer = node_.self(),
                           .kind = Item::kind_of(notice)});
}

[[gnu::noinline]] void Ingest::report(const protocol::topics::Notice& notice, bool adds_event) {
    if (!protocol::mutated("r46_notices_stay_local")) {
        notices_.add(notice);
    }
    if (adds_event) {
        add_event(notice);
    }
    if (const bool is_gap = notice.kind == protocol::topics::Notice::Kind::gap;
        is_gap || notice.kind == protocol::topics::Notice::Kind::restart) {
        static_cast<void>(reports_.try_push({is_gap, notice.first, notice.last}));
    }
}

void Ingest::fail(std::string why) {
    failure_ = std::move(why);
    has_failed_ = true;
    topic_.closing.flags = protocol::topics::kEndFailed;
    if (!is_read_here()) {
        node_.items.push_back({.label = topic_.label, .peer = node_.self(), .kind = Item::Kind::ingest_failed});
    }
}

bool Ingest::has_room_for(std::size_t size) {
    return arbiter_ ? !is_blocked_
                    : size > datagram_max_ || writer_.make_room(topic_, size, std::nullopt) == Refusal::none;
}

bool Ingest::has_subscribers() const {
    return std::ranges::count_if(topic_.subscribers, [](const auto& entry) { return entry.second.is_listed; }) >=
           std::ptrdiff_t{settings_.wait_for};
}

IngestFigures Ingest::figures(Time now) const {
    IngestFigures figures{.topic = topic_.name,
                          .format = settings_.format_name,
                          .capture = settings_.capture,
                          .has_ended = has_ended_,
                          .next = counters_.next,
                          .duplicates = counters_.duplicates.get(),
                          .overlaps = counters_.overlaps.get(),
                          .gaps = counters_.gaps.get(),
                          .missed = counters_.missed.get(),
                          .restarts = counters_.restarts.get(),
                          .wild = counters_.wild.get(),
                          .dropped = counters_.dropped.get(),
                          .requests = requester_ ? requester_->count() : 0};
    for (const dataplane::ingest::LineCounters& line : counters_.lines) {
        figures.lines.push_back({.address = settings_.lines[figures.lines.size()],
                                 .packets = line.packets.get(),
                                 .wins = line.wins.get(),
                                 .lost = line.lost.get(),
                                 .malformed = line.malformed.get(),
                                 .lead_ns = line.lead_ns,
                                 .silent_ns = std::max<std::int64_t>(now.ns() - line.heard_at_ns, 0)});
        figures.lines.back().is_for_retransmissions =
            figures.lines.size() + settings_.retransmissions.lines > counters_.lines.size();
        figures.lines.back().is_source = figures.lines.size() <= settings_.sources;
        figures.lines.back().is_down = line.is_down;
    }
    figures.failure = has_failed_ ? failure_ : "";
    return figures;
}

}  // namespace bowline::topics
