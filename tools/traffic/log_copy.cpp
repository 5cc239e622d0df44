#include "tools/traffic/log_copy.hpp"

#include <algorithm>

#include "os/entropy.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::tools {

journal::Outcome<void> LogCopy::resume(std::uint64_t id, std::uint64_t now_ns) {
    return open(id, {.first = 1, .end = 1}, now_ns);
}

void LogCopy::start(std::uint64_t epoch, std::uint64_t first, std::uint64_t floor) {
    queue_.push_back({.kind = Step::Kind::start, .first = first, .end = std::max(first, floor), .epoch = epoch});
}

void LogCopy::add(std::uint64_t number, std::optional<std::uint64_t> key, std::span<const std::byte> message) {
    using protocol::topics::RecordWord;
    // Damage costs a whole batch, and a segment should take several.
    const std::size_t batch_max = std::min<std::size_t>(256 * 1024, options_.segment_bytes / 4);
    const RecordWord word = RecordWord::of(message.size(), key.has_value());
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
    std::ranges::copy(message, record + word.message_offset());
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
        if (step.kind == Step::Kind::messages) {
            ranges.emplace_back(step.first, step.end);
        }
        if (step.kind == Step::Kind::start) {
            queue_.push_back(std::move(step));
        } else {
            skip_to(step.end);
        }
    }
    return ranges;
}

journal::Outcome<void> LogCopy::open(std::uint64_t id, const Step& start, std::uint64_t now_ns) {
    options_.id = id;
    options_.epoch = start.epoch;
    options_.first = start.end;
    options_.is_recorder = true;
    options_.seed = os::entropy();
    options_.now_ns = now_ns;
    journal::Outcome<std::unique_ptr<journal::Writer>> opened = journal::Writer::open(folder_, options_);
    BOWLINE_TRY(opened);
    writer_ = *std::move(opened);
    return {};
}

journal::Outcome<void> LogCopy::begin(const Step& start, std::uint64_t now_ns) {
    if (writer_ && start.first == 1 && writer_->end() > 1) {
        BOWLINE_TRY(writer_->close());
        writer_.reset();
    }
    if (!writer_) {
        return open(os::entropy() | 1U, start, now_ns);
    }
    if (start.epoch != writer_->epoch() || start.first < writer_->end()) {
        return writer_->begin_epoch(start.epoch, start.first);
    }
    writer_->skip_to(start.first);
    return writer_->write();
}

journal::Outcome<void> LogCopy::write(std::uint64_t now_ns) {
    for (Step& step : queue_) {
        step.time_ns = step.time_ns == 0 ? now_ns : step.time_ns;
    }
    for (; !queue_.empty(); queue_.pop_front()) {
        const Step& step = queue_.front();
        if (step.kind == Step::Kind::start) {
            BOWLINE_TRY(begin(step, now_ns));
            continue;
        }
        if (step.kind == Step::Kind::gap) {
            writer_->skip_to(step.end);
        } else if (step.first >= writer_->end()) {  // or else it was written, and the fault came behind it
            writer_->append(step.first, step.end - step.first, step.records, step.time_ns);
        }
        BOWLINE_TRY(writer_->write());
    }
    return {};
}

}  // namespace bowline::tools
