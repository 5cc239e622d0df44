#include "journal/recorder/recorder.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "journal/listing.hpp"
#include "journal/marks.hpp"
#include "journal/writer.hpp"
#include "journal/writer_group.hpp"
#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline::journal {

namespace {

constexpr std::uint64_t kRecorderRetainEveryNs = 1'000'000'000;
/// A publisher that holds for the recorder can be blocked by twice this much, in the smallest topic log. If it then
/// falls silent for the pause, the recorder syncs early.
constexpr std::size_t kRecorderBlockingBytes = std::size_t{16} << 10U;
constexpr std::uint64_t kRecorderPauseNs = 1'000'000;
/// Each topic in a queue costs several system calls, so the queue of many topics may be longer.
constexpr std::size_t kRecorderQueueBytesPerTopic = std::size_t{16} << 10U;
constexpr std::size_t kRecorderQueueBytesMin = std::size_t{1} << 20U;
constexpr std::size_t kRecorderQueueBytesMax = std::size_t{32} << 20U;
constexpr std::uint64_t kRecorderSyncDelayMaxNs = 1'000'000'000;
/// For opening or closing logs, or for retention, in one call of write().
constexpr std::uint64_t kRecorderSliceNs = 20'000'000;
constexpr std::size_t kRecorderClosesMax = 256;

}  // namespace

Outcome<void> Recorder::open(Disk& disk, const std::string& path) {
    Outcome<std::unique_ptr<Folder>> folder = Folder::open(disk, path);
    BOWLINE_TRY(folder);
    folder_ = *std::move(folder);
    MarkRestorer(*folder_).restore(SIZE_MAX);
    if (options_.keeps_inventory) {
        folder_->keep_inventory();
    }
    retention_.emplace(*folder_, options_.retain_bytes, options_.retain_age_ns, options_.on_warning, nullptr,
                       options_.empty_logs_kept);
    Outcome<std::vector<LogInfo>> logs = list(disk, path);
    BOWLINE_TRY(logs);
    if (!protocol::mutated("r28_oldest_log_resumed")) {
        std::reverse(logs->begin(), logs->end());
    }
    for (const LogInfo& log : *logs) {
        if (log.fault) {
            return *log.fault;
        }
        Topic& topic = topic_of({log.name.publisher, log.name.topic});
        topic.closes_at_ns = options_.read_clocks().monotonic_ns + options_.absence_ns;
        if (!topic.copy || topic.copy->written_end()) {
            continue;
        }
        if (log.state == LogState::closed && needs_no_recovery(disk, log.path)) {
            topic.copy->resume_later({log.id, log.epochs.back().id, log.end});
        } else {
            BOWLINE_TRY(topic.copy->resume(log.id, options_.read_clocks().wall_ns, log.has_failed));
        }
    }
    return {};
}

std::vector<Recorder::Position> Recorder::positions() const {
    std::vector<Position> all;
    for (const auto& [source, topic] : topics_) {
        if (const std::optional<LogCopy::End> end = topic->copy ? topic->copy->written_end() : std::nullopt) {
            all.push_back({topic->received.name, end->epoch, end->next});
        }
    }
    return all;
}

// — queueing —

Recorder::Topic& Recorder::topic_of(Source source) {
    if (const auto found = topics_.find(source); found != topics_.end()) {
        return *found->second;
    }
    auto topic = std::make_unique<Topic>();
    LogName& name = topic->received.name;
    name = {.topic = std::string(source.second), .publisher = std::string(source.first)};
    if (options_.keeps(name.topic)) {
        topic->copy.emplace(*folder_,
                            WriterOptions{.name = name,
                                          .segment_bytes = options_.segment_bytes,
                                          .retain_bytes = options_.retain_bytes,
                                          .retain_age_ns = options_.retain_age_ns,
                                          .is_first_of_name = true,  // or else open() resumes it
                                          .may_sync_in_group = true},
                            options_.entropy);
        ++kept_;
    }
    return *topics_.emplace(Source(name.publisher, name.topic), std::move(topic)).first->second;
}

Recorder::Topic* Recorder::started_topic(Source source, Epoch start) {
    Topic& topic = topic_of(source);
    if (topic.received.next == 0 && has_forgotten_live_topic_) {
        if (start.id == 0) {
            topic.closes_at_ns = 0;
            return nullptr;
        }
        on_started(source, start, 0, {});
    } else if (is_recording() && topic.received.next == 0) {
        fail({Fault::Kind::refused,
              fmt::format("the recorder has had no topic_started event for '{}' from '{}': pass it every event",
                          protocol::printable(source.second), protocol::printable(source.first))});
    }
    return is_recording() ? &topic : nullptr;
}

void Recorder::advance(Topic& topic, std::uint64_t next) {
    topic.received.next = next;
    unreleased_ += std::exchange(topic.is_unreleased, true) ? 0U : 1U;
    note_change(topic);
}

bool Recorder::has_room() const {
    return !is_held_ && queued_bytes_ < std::clamp(unwritten_.size() * kRecorderQueueBytesPerTopic,
                                                   kRecorderQueueBytesMin, kRecorderQueueBytesMax);
}

LogCopy& Recorder::queue_of(Topic& topic) {
    if (!topic.copy->has_queue()) {
        unwritten_.push_back(&topic);
    }
    has_new_items_ = true;
    return *topic.copy;
}

void Recorder::on_started(Source source, Epoch start, std::uint64_t floor, std::vector<Epoch> epochs) {
    if (!is_recording()) {
        return;
    }
    Topic& topic = topic_of(source);
    topic.received.epoch = start.id;
    topic.floor = floor;
    topic.is_live = true;
    topic.closes_at_ns = UINT64_MAX;
    advance(topic, start.first);
    if (topic.copy) {
        queue_of(topic).start(start.id, start.first, floor, std::move(epochs));
    }
}

void Recorder::on_message(Source source, std::uint64_t number, std::optional<std::uint64_t> key, Bytes message,
                          std::optional<std::int64_t> sent_ns, const protocol::topics::Submission& submission,
                          const protocol::topics::Notices& notices, std::uint64_t epoch) {
    Topic* const topic = started_topic(source, {.id = epoch, .first = number});
    if (topic == nullptr) {
        return;
    }
    advance(*topic, number + 1);
    const std::size_t bytes = protocol::topics::RecordWord::of(message.size(), true, sent_ns.has_value()).size() +
                              submission.bytes() + notices.bytes();
    topic->unreleased_bytes += bytes;
    note_if_blocking(*topic);
    if (topic->copy && number >= topic->floor) {
        queue_of(*topic).add(number, key, message, sent_ns, submission, notices);
        queued_bytes_ += bytes;
    }
}

void Recorder::on_gap(Source source, std::uint64_t end) {
    if (Topic* const topic = started_topic(source, {})) {
        advance(*topic, end);
        if (topic->copy) {
            queue_of(*topic).skip_to(end);
        }
    }
}

void Recorder::on_lost_end(Source source, std::uint64_t first, std::uint64_t end) {
    const auto found = topics_.find(source);
    if (found == topics_.end() || !found->second->copy) {
        return;
    }
    const Topic& topic = *found->second;
    if (const auto stored = topic.copy->written_end(); topic.received.next == 0 && stored && stored->next == first) {
        on_started(source, {.id = stored->epoch, .first = first}, 0, {});
    }
    if (topic.received.next == first) {
        on_gap(source, end);
        on_ended(source);
    }
}

void Recorder::on_failed(Source source) {
    if (const auto found = topics_.find(source);
        is_recording() && found != topics_.end() && found->second->copy && found->second->received.next != 0) {
        queue_of(*found->second).add_failure();
    }
}

void Recorder::on_ended(Source source) {
    if (const auto found = topics_.find(source); found != topics_.end()) {
        found->second->is_live = false;
        found->second->closes_at_ns = 0;
    }
}

void Recorder::on_publisher_down(std::string_view name) {
    const std::uint64_t closes_at_ns = options_.read_clocks().monotonic_ns + options_.absence_ns;
    for (auto next = topics_.lower_bound({name, ""}); next != topics_.end() && next->first.first == name; ++next) {
        if (next->second->is_live) {
            next->second->closes_at_ns = closes_at_ns;
        }
    }
}

void Recorder::fail(Fault fault) {
    if (!fault_) {
        fault_ = std::move(fault);
    }
}

// — reporting what is stored —

bool Recorder::is_stored(const Topic& topic) const {
    if (!topic.copy || topic.copy->is_synced() || protocol::mutated("r28_unsynced_released")) {
        return true;
    }
    // A full disk may refuse even the note of a gap. That must not hold the publisher.
    return topic.is_full && options_.skips_when_full &&
           (!topic.copy->has_unsynced_messages() || protocol::mutated("r28_full_releases_unsynced"));
}

std::vector<Recorder::Position> Recorder::take_stored() {
    std::vector<Position> stored;
    if (fault_) {
        return stored;
    }
    for (const Topic* const topic : changed_) {
        if (is_stored(*topic)) {
            stored.push_back(topic->received);
        }
    }
    // In a second pass, so that a lack of memory changes nothing.
    for (Topic* const topic : changed_) {
        topic->is_changed = false;
        if (is_stored(*topic)) {
            topic->is_unreleased = false;
            topic->unreleased_bytes = 0;
            --unreleased_;
            if (std::exchange(topic->is_blocking, false)) {
                std::erase(blocking_, topic);
            }
        }
    }
    changed_.clear();
    return stored;
}

void Recorder::note_change(Topic& topic) {
    if (topic.is_unreleased && !topic.is_changed) {
        changed_.push_back(&topic);
        topic.is_changed = true;
    }
}

void Recorder::note_if_blocking(Topic& topic) {
    if (topic.awaits_sync && topic.unreleased_bytes >= kRecorderBlockingBytes && !topic.is_blocking) {
        blocking_.push_back(&topic);
        topic.is_blocking = true;
    }
}

// — writing —

std::uint64_t Recorder::deadline_ns() const {
    if (has_new_items_ || !is_recording()) {
        return is_recording() && has_room() ? gather_until_ns_ : 0;
    }
    std::uint64_t next = unsynced_.empty() ? retain_at_ns_ : std::min(retain_at_ns_, unsynced_.front().first);
    if (!unwritten_.empty()) {
        next = std::min(next, written_at_ns_ + options_.sync_delay_ns / 2);
    }
    return !blocking_.empty() ? std::min(next, written_at_ns_ + kRecorderPauseNs) : next;
}

Outcome<void> Recorder::write() {
    if (!is_recording()) {
        return fault_.value_or(
            Fault{Fault::Kind::refused, "the recorder is closed: destroy it, and then open a new one"});
    }
    Outcome<void> done = write_queues(TimeSlice(folder_->disk(), kRecorderSliceNs));
    done = done ? run_due_task() : done;
    if (!done) {
        fail(done.fault());
    }
    return done;
}

Writer* Recorder::member_of(const Topic& topic) const {
    Writer* const writer = topic.copy && kept_ > options_.groups_above ? topic.copy->writer() : nullptr;
    return writer != nullptr && writer->can_join_group() ? writer : nullptr;
}

void Recorder::prepare_queues() {
    if (!folder_->lock().can_sync_file_system()) {
        return;
    }
    std::vector<WriterGroup::Need> needs;
    for (Topic* const topic : unwritten_) {
        topic->copy->open_for_group(options_.read_clocks().wall_ns);
        const std::optional<WriterGroup::Need> need = topic->is_full ? std::nullopt : topic->copy->need();
        if (need && need->writer->needs_preparing(need->bytes, need->has_send_times)) {
            needs.push_back(*need);
        }
    }
    if (needs.empty()) {
        return;
    }
    // Logs that will soon need a larger segment get it now, at no further sync. So topics of similar rates stay in
    // step.
    for (const auto& [source, topic] : topics_) {
        const std::optional<WriterGroup::Need> need =
            topic->copy && !topic->is_full ? topic->copy->need() : std::nullopt;
        if (need && need->writer->will_outgrow_segment() &&
            !need->writer->needs_preparing(need->bytes, need->has_send_times)) {
            needs.push_back(*need);
        }
    }
    WriterGroup(*folder_).prepare(needs);
    if (kept_ > Folder::kSeats) {
        gather_until_ns_ = options_.read_clocks().monotonic_ns + options_.sync_delay_ns / 2;
    }
}

Outcome<void> Recorder::write_queues(const TimeSlice& slice) {
    if (unwritten_.empty()) {
        return {};
    }
    const bool is_retry = !std::exchange(has_new_items_, false);
    queued_bytes_ = 0;
    has_made_room_ = false;
    if (kept_ > options_.groups_above && !is_retry) {
        prepare_queues();
    }
    bool has_opened = false;
    for (Topic* const topic : unwritten_) {
        if (topic->copy->is_suspended() && !topic->is_full && std::exchange(has_opened, true) && slice.is_over()) {
            has_new_items_ = true;
        } else if (!is_retry || is_held_ || !protocol::mutated("r28_gap_not_retried")) {
            BOWLINE_TRY(write_queue(*topic));
        }
    }
    std::erase_if(unwritten_, [](const Topic* topic) { return !topic->copy->has_queue(); });
    is_held_ = has_new_items_ || (!unwritten_.empty() && !options_.skips_when_full);
    written_at_ns_ = options_.read_clocks().monotonic_ns;
    return {};
}

Outcome<void> Recorder::write_queue(Topic& topic) {
    Outcome<void> written = topic.copy->write(options_.read_clocks().wall_ns);
    if (written.may_pass() && !topic.is_full && !std::exchange(has_made_room_, true)) {
        BOWLINE_TRY(retain());
        written = topic.copy->write(options_.read_clocks().wall_ns);
    }
    topic.is_log_removed = false;
    // A message so long after the news that its publisher is down shows that it is back.
    if (topic.is_live && topic.closes_at_ns != UINT64_MAX &&
        topic.closes_at_ns <= options_.read_clocks().monotonic_ns + options_.absence_ns / 2) {
        topic.closes_at_ns = UINT64_MAX;
    }
    schedule_sync(topic);
    note_change(topic);
    if (!written.may_pass()) {
        topic.is_full = false;
        report_left_out(topic);
        return written;
    }
    left_out_.why = written.fault().message;
    if (!std::exchange(topic.is_full, true)) {
        options_.on_full(topic.received.name, left_out_.why);
    }
    const bool skips = options_.skips_when_full || protocol::mutated("r28_full_drops");
    return skips ? leave_out_queue(topic) : Outcome<void>();
}

Outcome<void> Recorder::leave_out_queue(Topic& topic) {
    for (const auto& [first, end] : topic.copy->leave_out()) {
        if (topic.left_out && topic.left_out->second != first) {
            report_left_out(topic);
        }
        topic.left_out = {topic.left_out ? topic.left_out->first : first, end};
    }
    const Outcome<void> written = topic.copy->write(options_.read_clocks().wall_ns);
    if (written) {  // the gap has found room, so no retry follows
        report_left_out(topic);
    }
    return written.may_pass() ? Outcome<void>() : written;
}

void Recorder::report_left_out(Topic& topic) {
    if (const std::optional<LogCopy::Range> range = std::exchange(topic.left_out, std::nullopt)) {
        options_.on_left_out(topic.received.name, *range);
        left_out_.messages += range->second - range->first;
    }
}

void Recorder::schedule_sync(Topic& topic) {
    if (!std::exchange(topic.awaits_sync, true)) {
        // On a slow disk, the recorder spends at most half of its time in the syncs of groups.
        const std::uint64_t delay_ns =
            std::max(options_.sync_delay_ns, std::min(group_sync_ns_, kRecorderSyncDelayMaxNs));
        unsynced_.emplace_back(options_.read_clocks().monotonic_ns + delay_ns, &topic);
    }
    note_if_blocking(topic);
}

/// One task at a time, so that many logs do not keep the messages waiting.
Outcome<void> Recorder::run_due_task() {
    const std::uint64_t now_ns = options_.read_clocks().monotonic_ns;
    if (now_ns >= retain_at_ns_) {
        return retain();
    }
    // While a queue is retried, `written_at_ns_` does not show how long the publishers have been silent.
    const bool is_pause = now_ns >= written_at_ns_ + kRecorderPauseNs || !unwritten_.empty();
    if (is_pause && !blocking_.empty()) {
        return sync(*blocking_.front());
    }
    return !unsynced_.empty() && now_ns >= unsynced_.front().first ? sync(*unsynced_.front().second) : Outcome<void>();
}

Outcome<void> Recorder::sync(Topic& topic) {
    if (unsynced_.size() == 1 || member_of(topic) == nullptr) {
        unsynced_.erase(std::ranges::find_if(unsynced_, [&](const auto& entry) { return entry.second == &topic; }));
        std::erase(blocking_, &topic);
        return finish_sync(topic);
    }
    const std::uint64_t began_ns = options_.read_clocks().monotonic_ns;
    std::vector<Writer*> members;
    for (const auto& [due_ns, other] : unsynced_) {
        if (Writer* const writer = member_of(*other)) {
            members.push_back(writer);
        }
    }
    WriterGroup(*folder_).sync(members);
    group_sync_ns_ = options_.read_clocks().monotonic_ns - began_ns;
    blocking_.clear();
    for (const auto& [due_ns, other] : std::exchange(unsynced_, {})) {
        BOWLINE_TRY(finish_sync(*other));  // free for a Writer that the group has synced
    }
    return {};
}

Outcome<void> Recorder::finish_sync(Topic& topic) {
    topic.awaits_sync = topic.is_blocking = false;
    topic.unreleased_bytes = 0;
    note_change(topic);
    Outcome<void> done = topic.copy->sync();
    if (done.may_pass()) {
        schedule_sync(topic);
        return {};
    }
    return done;
}

Outcome<bool> Recorder::put_away_ended() {
    const std::uint64_t now_ns = options_.read_clocks().monotonic_ns;
    std::vector<Topic*> ended;
    std::vector<Writer*> members;
    for (auto next = topics_.begin(); next != topics_.end() && ended.size() < kRecorderClosesMax;) {
        Topic& topic = *next->second;
        const bool is_over =
            topic.closes_at_ns <= now_ns && !topic.awaits_sync && !(topic.copy && topic.copy->has_queue());
        if (is_over && topic.copy && topic.copy->writer() != nullptr) {
            ended.push_back(&topic);
            if (Writer* const writer = member_of(topic); writer != nullptr && !topic.copy->has_failed()) {
                members.push_back(writer);
            }
        } else if (is_over && !topic.is_unreleased && !topic.left_out &&
                   (!topic.copy || !topic.copy->is_suspended() || topic.is_log_removed)) {
            has_forgotten_live_topic_ = has_forgotten_live_topic_ || topic.is_live;
            kept_ -= topic.copy ? 1U : 0U;
            next = topics_.erase(next);
            continue;
        }
        ++next;
    }
    const bool is_group = members.size() > 1;
    if (is_group) {
        WriterGroup(*folder_).close(members);
    }
    const TimeSlice slice(folder_->disk(), kRecorderSliceNs);
    bool has_closed = false;
    for (Topic* const topic : ended) {
        if (has_closed && !is_group && slice.is_over()) {
            return true;
        }
        if (const Outcome<void> done = topic->copy->suspend(); !done.may_pass()) {
            BOWLINE_TRY(done);
            has_closed = true;
        }
    }
    return has_closed && ended.size() == kRecorderClosesMax;
}

Outcome<void> Recorder::retain() {
    const std::uint64_t began_ns = options_.read_clocks().monotonic_ns;
    const Outcome<bool> has_more_to_close = put_away_ended();
    BOWLINE_TRY(has_more_to_close);
    const TimeSlice slice(folder_->disk(), kRecorderSliceNs);
    do {
        retention_->apply([this](const Head& removed) {
            const auto found = topics_.find({removed.name.publisher, removed.name.topic});
            if (Topic* const topic = found != topics_.end() ? found->second.get() : nullptr;
                topic != nullptr && topic->copy && topic->copy->is_suspended()) {
                topic->is_log_removed = topic->is_log_removed || topic->copy->written_end()->log_id == removed.id;
            }
        });
    } while (retention_->has_more() && !slice.is_over());
    bool has_more = *has_more_to_close || retention_->has_more();
    for (const auto& [source, topic] : topics_) {
        note_change(*topic);
        if (Writer* const writer = topic->copy ? topic->copy->writer() : nullptr) {
            if (const auto done = writer->retain(options_.read_clocks().wall_ns, UINT64_MAX, slice); !done.may_pass()) {
                BOWLINE_TRY(done);
            }
            has_more = has_more || writer->figures().has_more_to_retire;
        }
    }
    // What is left gets at most half of the time.
    const std::uint64_t now_ns = options_.read_clocks().monotonic_ns;
    retain_at_ns_ = has_more ? now_ns + (now_ns - began_ns) : began_ns + kRecorderRetainEveryNs;
    return {};
}

Outcome<void> Recorder::close() {
    if (const Outcome<void> written = is_recording() ? write_queues({}) : Outcome<void>(); !written) {
        fail(written.fault());
    }
    is_closed_ = true;
    Outcome<void> closed = fault_ ? *fault_ : Outcome<void>();
    std::vector<Writer*> members;
    for (const auto& [source, topic] : topics_) {
        if (Writer* const writer = member_of(*topic); writer != nullptr && !topic->copy->has_failed()) {
            members.push_back(writer);
        }
    }
    if (!members.empty()) {
        WriterGroup(*folder_).close(members);
    }
    for (const auto& [source, topic] : topics_) {
        report_left_out(*topic);
        note_change(*topic);
        if (topic->copy && topic->copy->writer() != nullptr) {
            const Outcome<void> done = topic->copy->close();
            closed = closed ? done : closed;
        }
    }
    if (closed && (left_out_.messages != 0 || !unwritten_.empty())) {
        return Fault{Fault::Kind::full,
                     fmt::format("{} messages are left out of the journal: {}", left_out_.messages, left_out_.why)};
    }
    return closed;
}

}  // namespace bowline::journal
