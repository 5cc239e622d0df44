#include "journal/recorder/log_copy.hpp"

#include <algorithm>

#include "journal/format.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::journal {

Outcome<void> LogCopy::resume(std::uint64_t id, std::uint64_t now_ns, bool has_failed) {
    options_.is_first_of_name = false;
    has_failed_ = has_failed;
    return open(id, {.first = 1, .end = 1}, now_ns);
}

void LogCopy::resume_later(End closed) {
    options_.is_first_of_name = false;
    suspended_ = closed;
}

Outcome<void> LogCopy::suspend() {
    BOWLINE_TRY(close());
    suspended_ = written_end();
    writer_.reset();
    return {};
}

/// If retention has removed the log meanwhile, a new one begins where it ended.
Outcome<void> LogCopy::reopen(std::uint64_t now_ns) {
    const End last = *suspended_;
    const bool starts_anew = queue_.front().kind == Step::Kind::start && queue_.front().first == 1 && last.next > 1;
    if (!starts_anew || protocol::mutated("r28_restart_overwrites")) {
        BOWLINE_TRY(open(last.log_id, {.end = last.next, .epochs = {{.id = last.epoch, .first = last.next}}}, now_ns));
    }
    suspended_.reset();
    return {};
}

void LogCopy::start(std::uint64_t epoch, std::uint64_t first, std::uint64_t floor, std::vector<Epoch> epochs) {
    if (epochs.empty() || epochs.back().id != epoch || protocol::mutated("r28_epochs_merged")) {
        epochs.assign(1, {.id = epoch, .first = first});
    }
    // An epoch that a later one has rolled back entirely becomes an empty epoch. It still ends at the same number.
    for (std::size_t i = epochs.size() - 1; i > 0; --i) {
        epochs[i - 1].first = std::min(epochs[i - 1].first, epochs[i].first);
    }
    queue_.push_back({.kind = Step::Kind::start,
                      .first = first,
                      .end = std::max(first, floor),
                      .epochs = std::move(epochs),
                      .log_id = entropy_() | 1U});
}

void LogCopy::add(std::uint64_t number, std::optional<std::uint64_t> key, std::span<const std::byte> message,
                  std::optional<std::int64_t> sent_ns, const protocol::topics::Submission& submission,
                  const protocol::topics::Notices& notices) {
    using protocol::topics::RecordWord;
    // Damage costs a whole batch, and a segment should take several.
    const std::size_t batch_max = std::min<std::size_t>(256 * 1024, options_.segment_bytes / 4);
    const std::uint32_t behind_stamp = submission.bytes() + notices.bytes();
    const RecordWord word = behind_stamp == 0
                                ? RecordWord::of(message.size(), key.has_value(), sent_ns.has_value())
                                : RecordWord::of_submission(message.size(), key.has_value(), behind_stamp);
    if (queue_.empty() || queue_.back().kind != Step::Kind::messages || queue_.back().end != number ||
        queue_.back().records.size() + word.size() > batch_max) {
        queue_.push_back({.kind = Step::Kind::messages, .first = number});
    }
    Step& batch = queue_.back();
    batch.end = number + 1;
    batch.records.resize(batch.records.size() + word.size());
    std::byte* const record = batch.records.data() + batch.records.size() - word.size();
    protocol::wire::store_le32(record, word.value);
    if (key) {
        protocol::wire::store_le64(record + RecordWord::kBytes, *key);
    }
    std::copy_n(message.data(), message.size(), record + word.message_offset());
    if (sent_ns) {
        protocol::wire::store_le64(record + word.message_offset() + message.size(),
                                   static_cast<std::uint64_t>(*sent_ns));
        batch.has_send_times = true;
    }
    if (!notices.empty() && !protocol::mutated("r46_notices_unrecorded")) {
        notices.store(record + word.message_offset() + message.size() + RecordWord::kStampBytes);
    }
    if (submission.bytes() != 0) {
        std::byte* const to = record + word.message_offset() + message.size() + RecordWord::kStampBytes;
        protocol::wire::store_le64(to, submission.number);
        std::byte* const name = to + protocol::topics::Submission::kNameOffset;
        std::ranges::copy(std::as_bytes(std::span(submission.name)), name);
        if (!submission.node.empty()) {
            std::ranges::copy(std::as_bytes(std::span(submission.node)), name + submission.name.size() + 1);
        }
        if (submission.wait_ns) {
            protocol::wire::store_le64(to + submission.bytes() - protocol::topics::Submission::kInputFromEnd,
                                       protocol::topics::Submission::wait_word(0, *submission.wait_ns));
        }
        if (submission.retires_key) {
            protocol::wire::store_le16(to + protocol::topics::Submission::kRetirementOffset,
                                       protocol::topics::Submission::kRetirement);
        }
    }
}

void LogCopy::skip_to(std::uint64_t number) {
    if (queue_.empty() || queue_.back().kind != Step::Kind::gap) {
        queue_.push_back({.kind = Step::Kind::gap});
    }
    queue_.back().end = number;
}

std::vector<LogCopy::Range> LogCopy::leave_out() {
    std::vector<Range> ranges;
    for (Step& step : std::exchange(queue_, {})) {
        if (step.kind == Step::Kind::messages && step.first < step.end) {
            ranges.emplace_back(step.first, step.end);
        }
        if (step.kind == Step::Kind::start || step.kind == Step::Kind::failure) {
            queue_.push_back(std::move(step));
        } else {
            skip_to(step.end);
        }
    }
    return ranges;
}

Outcome<void> LogCopy::open(std::uint64_t id, const Step& start, std::uint64_t now_ns) {
    options_.id = id;
    options_.epochs = start.epochs;
    options_.first = start.end;
    options_.is_recorder = true;
    options_.seed = entropy_();
    options_.now_ns = now_ns;
    Outcome<std::unique_ptr<Writer>> opened = Writer::open(folder_, options_);
    options_.is_first_of_name = options_.creates_later = false;
    BOWLINE_TRY(opened);
    writer_ = *std::move(opened);
    return {};
}

void LogCopy::open_for_group(std::uint64_t now_ns) {
    if (options_.is_first_of_name && !queue_.empty() && queue_.front().kind == Step::Kind::start) {
        Step& start = queue_.front();
        options_.creates_later = true;
        start.has_opened = static_cast<bool>(open(start.log_id, start, now_ns));  // if not, write() tries again
    }
}

std::optional<WriterGroup::Need> LogCopy::need() const {
    WriterGroup::Need need{.writer = writer_.get()};
    for (const Step& step : queue_) {
        if (step.kind == Step::Kind::start && !step.has_opened) {
            return std::nullopt;
        }
        need.bytes += step.kind == Step::Kind::messages ? batch_bytes(step.records.size()) : 0;
        need.has_send_times |= step.has_send_times;
    }
    return writer_ && writer_->can_join_group() ? std::optional(need) : std::nullopt;
}

Outcome<void> LogCopy::begin(const Step& start, std::uint64_t now_ns) {
    if (start.has_opened) {
        return writer_->write();  // which creates the log, if the group has not
    }
    if (writer_ && start.first == 1 && writer_->end() > 1 && !protocol::mutated("r28_restart_overwrites")) {
        BOWLINE_TRY(close());
        writer_.reset();
    }
    if (!writer_) {
        // An attempt that failed may have created the log. With the same id, this attempt continues that log.
        return open(protocol::mutated("r28_log_per_attempt") ? entropy_() | 1U : start.log_id, start, now_ns);
    }
    if (start.first >= writer_->end() || !protocol::mutated("r28_rollback_kept")) {
        BOWLINE_TRY(adopt_epochs(start));
    }
    writer_->skip_to(start.first);
    return writer_->write();
}

Outcome<void> LogCopy::adopt_epochs(const Step& start) {
    const std::vector<Epoch>& epochs = start.epochs;
    const auto is_ours = [&](const Epoch& epoch) { return epoch.id == writer_->epoch(); };
    auto next = std::find_if(epochs.rbegin(), epochs.rend(), is_ours).base();
    for (; next != epochs.end() && (next->first <= start.first || next == epochs.begin()); ++next) {
        // Whatever the list says, only the messages from the start on are rolled back.
        BOWLINE_TRY(writer_->begin_epoch(next->id, std::min(std::max(next->first, writer_->end()), start.first)));
    }
    if (start.first < writer_->end()) {
        BOWLINE_TRY(writer_->begin_epoch(writer_->epoch(), start.first));
    }
    return writer_->announce_epochs({next, epochs.end()});
}

Outcome<void> LogCopy::reach(std::uint64_t number) {
    while (!writer_->announced_epochs().empty() && writer_->announced_epochs().front().first <= number) {
        const Epoch next = writer_->announced_epochs().front();
        BOWLINE_TRY(writer_->begin_epoch(next.id, next.first));
    }
    return {};
}

/// Divides the batch where an epoch begins. After a fault, `batch` has only what is not written.
Outcome<void> LogCopy::write_messages(Step& batch) {
    while (batch.first < batch.end && batch.first >= writer_->end()) {
        BOWLINE_TRY(reach(batch.first));
        const std::span<const Epoch> ahead = writer_->announced_epochs();
        const std::uint64_t end = ahead.empty() ? batch.end : std::min(batch.end, ahead.front().first);
        const std::size_t bytes =
            end == batch.end ? batch.records.size() : *bytes_of_records(batch.records, end - batch.first);
        writer_->append(batch.first, end - batch.first, std::span(batch.records).first(bytes), batch.time_ns);
        const Outcome<void> written = writer_->write();
        if (writer_->written() == end) {
            has_written_messages_ = true;
            batch.first = end;
            batch.records.erase(batch.records.begin(), batch.records.begin() + static_cast<std::ptrdiff_t>(bytes));
        }
        BOWLINE_TRY(written);
    }
    return {};
}

Outcome<void> LogCopy::write(std::uint64_t now_ns) {
    for (Step& step : queue_) {
        step.time_ns = step.time_ns == 0 ? now_ns : step.time_ns;
    }
    if (is_suspended() && has_queue()) {
        BOWLINE_TRY(reopen(now_ns));
    }
    for (; !queue_.empty(); queue_.pop_front()) {
        Step& step = queue_.front();
        if (step.kind == Step::Kind::start) {
            BOWLINE_TRY(begin(step, now_ns));
        }
        has_failed_ = step.kind == Step::Kind::failure;
        if (step.kind == Step::Kind::start || has_failed_) {
            continue;
        }
        if (step.kind == Step::Kind::messages) {
            BOWLINE_TRY(write_messages(step));
        }
        BOWLINE_TRY(reach(step.end));
        writer_->skip_to(step.end);
        BOWLINE_TRY(writer_->write());
    }
    return {};
}

Outcome<void> LogCopy::sync() {
    Outcome<void> done = writer_ ? writer_->sync() : Outcome<void>();
    // The Writer syncs the messages first. A fault that may pass comes from the mark or the head, which follow.
    has_written_messages_ = has_written_messages_ && !done && !done.may_pass();
    return done;
}

bool LogCopy::has_unsynced_messages() const {
    return has_written_messages_ || std::ranges::find(queue_, Step::Kind::messages, &Step::kind) != queue_.end();
}

}  // namespace bowline::journal
