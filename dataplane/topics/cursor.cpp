#include "dataplane/topics/cursor.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "dataplane/topics/racing_reads.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::topics {
namespace {

using protocol::topics::encode_frame_header;
using protocol::topics::kFrameHeaderBytes;
using protocol::topics::measure_run;
using protocol::topics::PartFrame;
using protocol::topics::RecordsFrame;

/// Adds the records from `begin` on, the first of which has `word`, while `bytes` stays within `most`. Returns the word
/// behind them. Among records of one size no load waits for the one before, so their lines are fetched together.
RecordWord pass_records(const std::byte* begin, RecordWord word, std::size_t most, std::size_t& bytes,
                        std::uint64_t& count) {
    while (word.value != 0 && bytes + word.size() <= most) {
        const std::uint32_t same = word.value;
        const std::size_t size = word.size();
        const std::byte* at = begin + bytes;
        const std::byte* const last = begin + (most - size);
        do {
            at += size;
            ++count;
            word = load_word(at);
        } while (word.value == same && at <= last);
        bytes = static_cast<std::size_t>(at - begin);
    }
    return word;
}

}  // namespace

TopicCursor::TopicCursor(const LogView& log, TopicId topic, const Reading& reading)
    : log_(log),
      number_(reading.first),
      told_(reading.first),
      topic_(topic),
      state_(State::seeking),
      wants_latest_(reading.wants_latest),
      wants_replay_(reading.wants_replay),
      strips_stamps_(reading.strips_stamps),
      replay_(reading.replay),
      keys_(reading.keys),
      scratch_(reading.scratch) {
    BOWLINE_DCHECK(!scratch_.empty() || (!wants_latest_ && reading.snapshot_end == 0));
    if (reading.snapshot_end > reading.first) {
        begin_snapshot(reading.snapshot_end);
    }
}

bool TopicCursor::has_more_elsewhere() const {
    if (state_ == State::selecting) {
        const RacingReads racing;
        return load_word(log_.ring(position_)).value != 0 || !log_.has_kept(position_) || owes_passed();
    }
    // front() asks for more if there is none. A packet may have filled up with the very last run.
    return state_ == State::replaying
               ? replay_->front() != nullptr || (piece_at_ == 0 && number_ >= log_.oldest_number())
               : state_ < State::stranded;
}

[[gnu::flatten]] protocol::topics::RunSize TopicCursor::take_run(std::span<std::byte> out, bool takes_submissions) {
    if (state_ != State::reading || piece_at_ != 0) {
        return {};
    }
    const RacingReads racing;
    const std::byte* const begin = log_.ring(position_);
    const std::size_t most = std::min(left_in_segment() - RecordWord::kBytes, out.size());
    protocol::topics::RunSize run;
    if (pass_records(begin, load_word(begin), most, run.bytes, run.count).value == RecordWord::kNextSegment) {
        return {};
    }
    std::memcpy(out.data(), begin, run.bytes);
    if (!log_.has_kept(position_) && !protocol::mutated("r15_overrun_unchecked")) [[unlikely]] {
        return {};
    }
    // Another process can change the log, but not the copy.
    run = measure_run(out.first(run.bytes), UINT64_MAX, takes_submissions);
    position_ += run.bytes;
    told_ = number_ += run.count;
    return run;
}

[[gnu::flatten]] std::size_t TopicCursor::pack(std::span<std::byte> out, std::size_t capacity, RecordRange& known) {
    const std::size_t bytes = pack_last(out);
    return bytes != 0 ? bytes : pack_any(out, capacity, known);
}

[[gnu::flatten, gnu::noinline]] std::size_t TopicCursor::pack_any(std::span<std::byte> out, std::size_t capacity,
                                                                  RecordRange& known) {
    // A step that writes nothing is a jump. A writer that laps the cursor again and again must not keep it here, and
    // nor must a long run of messages that the subscriber does not want.
    constexpr int kJumpsMax = 32;
    const RacingReads racing;
    const std::size_t room = out.size();
    std::byte* previous = nullptr;
    for (int jumps = 0; out.size() >= kRoomMin && jumps < kJumpsMax;) {
        const std::size_t before = out.size();
        const bool goes_on = state_ == State::reading     ? read(out, capacity, known)
                             : state_ == State::selecting ? read_selected(out, capacity, previous)
                             : state_ == State::seeking   ? seek(out)
                             : state_ == State::snapshot  ? read_snapshot(out, capacity)
                             : state_ == State::replaying ? read_replay(out, capacity, previous)
                                                          : false;
        if (!goes_on) {
            break;
        }
        jumps += out.size() == before ? 1 : 0;
    }
    return room - out.size();
}

bool TopicCursor::read(std::span<std::byte>& out, std::size_t capacity, RecordRange& known) {
    const std::size_t left = left_in_segment();
    const std::byte* const begin = log_.ring(position_);
    const std::size_t most = std::min(left - RecordWord::kBytes, out.size() - kFrameHeaderBytes);
    const bool is_known = known.position == position_ && known.topic == topic_ && known.bytes <= most && piece_at_ == 0;
    std::size_t bytes = is_known ? known.bytes : 0;
    std::uint64_t count = is_known ? known.records : 0;
    RecordWord word = load_word(begin + bytes);
    if (piece_at_ == 0) [[likely]] {
        word = pass_records(begin, word, most, bytes, count);
    }
    const bool is_whole = count != 0;
    const bool is_record = word.is_record() && word.size() < left && word.size() > piece_at_;
    if (is_whole) [[likely]] {
        std::memcpy(out.data() + kFrameHeaderBytes, begin, bytes);
    } else if (is_record && (piece_at_ != 0 || kFrameHeaderBytes + word.size() > capacity)) {
        bytes = copy_piece(out, begin, word);
    }
    if (!log_.has_kept(position_) && !protocol::mutated("r15_overrun_unchecked")) [[unlikely]] {
        // The next message may still be there, if the cursor stood at the very end of a segment.
        piece_at_ = 0;
        state_ = State::seeking;
        return true;
    }
    if (is_whole) [[likely]] {
        out = out.subspan(
            encode_frame_header(RecordsFrame{.topic = topic_, .number = number_}.header(), bytes, out.data()));
        known = {.position = position_, .bytes = bytes, .records = count, .topic = topic_};
        position_ += bytes;
        told_ = number_ += count;
        return word.value != 0;
    }
    if (bytes != 0) {
        position_ += finish_piece(out, number_, word, bytes) ? word.size() : 0;
        return true;
    }
    if (word.value == RecordWord::kNextSegment && piece_at_ == 0) {
        position_ += left;
        return true;
    }
    if (word.value != 0 && !is_record) {
        state_ = State::broken;
    }
    return false;
}

std::size_t TopicCursor::copy_piece(std::span<std::byte> out, const std::byte* record, RecordWord word) const {
    const std::size_t length = std::min(sent_word(word).size() - piece_at_, out.size() - kFrameHeaderBytes);
    std::memcpy(out.data() + kFrameHeaderBytes, record + piece_at_, length);
    if (piece_at_ == 0) {
        protocol::wire::store_le32(out.data() + kFrameHeaderBytes, sent_word(word).value);
    }
    return length;
}

bool TopicCursor::finish_piece(std::span<std::byte>& out, std::uint64_t number, RecordWord word, std::size_t length) {
    const std::size_t size = sent_word(word).size();
    const bool is_whole = length == size;
    const RecordsFrame whole{.topic = topic_, .passed = passed_, .number = number};
    const PartFrame part{.topic = topic_,
                         .passed = passed_,
                         .number = number,
                         .record_size = static_cast<std::uint32_t>(size),
                         .offset = piece_at_};
    out = out.subspan(encode_frame_header(is_whole ? whole.header() : part.header(), length, out.data()));
    piece_at_ = static_cast<std::uint32_t>((piece_at_ + length) % size);
    told_ = number_ = number + (piece_at_ == 0 ? 1 : 0);
    return piece_at_ == 0;
}

/// One that joins goes to the oldest message. One that has been overrun would only be overrun there again.
void TopicCursor::fall_behind() {
    if (wants_replay_ && !protocol::mutated("r22_never_replays")) {  // R22
        state_ = replay_ != nullptr ? State::replaying : State::stranded;
        position_ = 0;
        return replay_ != nullptr ? replay_->request(number_) : void();
    }
    const bool is_overrun = has_read_ && (number_ >= overlap_end_ || protocol::mutated("r24_resume_overrun"));
    has_read_ = true;
    const std::uint64_t newest =
        wants_latest_ && !protocol::mutated("r18_skips_waiting_keys") ? log_.slots_end() : log_.next_number();
    const std::uint64_t next = std::max(number_, is_overrun ? newest : log_.oldest_number());
    if (wants_latest_ && !protocol::mutated("r18_overrun_skips_keys")) {  // R18
        return begin_snapshot(next);
    }
    passed_ = keys_ != nullptr && protocol::mutated("r30_gap_is_filtered") ? protocol::topics::kPassedFiltered : 0;
    number_ = next;
    state_ = State::seeking;
}

[[gnu::noinline]] bool TopicCursor::seek(std::span<std::byte>& out) {
    if (passed_ == protocol::topics::kPassedFiltered) {  // before a gap can get mixed with them (R30)
        tell_passed(out);
    } else if (find()) {
        state_ = keys_ != nullptr || (strips_stamps_ && log_.may_have_stamps()) ? State::selecting : State::reading;
        has_read_ = true;
        tell_passed(out);
    } else if (state_ != State::broken) {
        fall_behind();
    }
    return true;
}

/// A gap is told at once, even if nothing follows it (R19).
void TopicCursor::tell_passed(std::span<std::byte>& out) {
    const bool has_passed = std::exchange(told_, number_) != number_;
    if (has_passed && !protocol::mutated("r19_gap_waits")) {
        out = out.subspan(encode_frame_header(
            RecordsFrame{.topic = topic_, .passed = passed_, .number = number_}.header(), 0, out.data()));
    }
    on_passed_told();
}

bool TopicCursor::find() {
    const std::size_t segment_bytes = log_.shape().segment_bytes();
    std::uint64_t segment = log_.header().segment.load(std::memory_order_acquire);
    const std::uint64_t oldest = segment < kSegments ? 0 : segment + 1 - kSegments;
    std::uint64_t number = log_.first_number(segment);
    while (number > number_ && segment != oldest) {
        number = log_.first_number(--segment);
    }
    const std::uint64_t begin = segment * segment_bytes;
    std::size_t offset = 0;
    for (; number < number_; ++number) {
        const RecordWord word = load_word(log_.ring(begin + offset));
        if (!word.is_record() || offset + word.size() >= segment_bytes) {
            break;
        }
        offset += word.size();
    }
    position_ = begin + offset;
    const bool was_kept = log_.has_kept(begin);
    if (was_kept && number < number_) {
        state_ = State::broken;  // a number that has been published is missing
    }
    return was_kept && number == number_;
}

void TopicCursor::resume_at(std::uint64_t number) {
    told_ = number_ = number;
    piece_at_ = 0;
    state_ = State::seeking;
}

void TopicCursor::end_replay() {
    if (state_ == State::replaying) {
        replay_->request(0);
        state_ = State::seeking;
    }
}

/// It goes back to the ring by number, so there is no seam. At the ring's very end it would be overrun again, so it
/// reads on to the middle as long as the queue has something.
[[gnu::noinline]] bool TopicCursor::read_replay(std::span<std::byte>& out, std::size_t capacity, std::byte*& previous) {
    const ReplayQueue::Run* const run = replay_->front();
    if (piece_at_ == 0 && number_ >= (run != nullptr ? log_.middle_number() : log_.oldest_number()) &&
        !protocol::mutated("r22_stays_in_files")) {
        end_replay();
        wants_replay_ = !protocol::mutated("r22_replays_once");
        number_ = protocol::mutated("r22_joins_at_end") ? log_.next_number() : number_;
        return true;
    }
    if (run == nullptr) {
        return false;
    }
    // The files may be ahead of the log, and have what is not to be delivered yet.
    const std::uint64_t end = log_.next_number();
    if (position_ == 0 && run->first > number_ && !protocol::mutated("r21_damage_untold")) {
        tell_passed(out);
        number_ = std::min(run->first, std::max(number_, log_.oldest_number()));
        if (number_ != run->first) {
            end_replay();  // the log still has what the files lack
        }
        tell_passed(out);
        return true;
    }
    const std::span<const std::byte> records = run->records.subspan(position_);
    const std::size_t most = std::min(records.size(), out.size() - kFrameHeaderBytes);
    const bool selects = keys_ != nullptr || strips_stamps_;
    const auto [bytes, count] = measure_run(records.first(most), piece_at_ == 0 && !selects ? end - number_ : 0);
    if (count != 0) {
        std::memcpy(out.data() + kFrameHeaderBytes, records.data(), bytes);
        out = out.subspan(
            encode_frame_header(RecordsFrame{.topic = topic_, .number = number_}.header(), bytes, out.data()));
        position_ += bytes;
        told_ = number_ += count;
    } else if (!records.empty() && !replay_selected(out, capacity, records, end - number_, previous)) {
        return false;
    }
    if (position_ == run->records.size()) {
        replay_->pop();
        position_ = 0;
    }
    return true;
}

}  // namespace bowline::dataplane::topics
