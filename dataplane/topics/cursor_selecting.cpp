// Part of TopicCursor: reading for a subscriber that gets only some keys (R30), or no timestamps. Each record is then
// looked at and copied by itself.
#include <algorithm>
#include <cstring>

#include "dataplane/topics/cursor.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::topics {

namespace {

/// What one step passes over at most, beside one record of any size.
constexpr std::size_t kPassBytesMax = 16'384;
/// A subscriber that holds the publisher must hear of its progress before the log is full.
constexpr std::size_t kUntoldPartsOfHistory = 8;

/// Measures the records at `begin` whose keys are not in the set, within `most` bytes.
[[gnu::noinline]] protocol::topics::RunSize measure_unwanted(const std::byte* begin, std::size_t most,
                                                             const KeySet& set) {
    const KeySet::Reader keys(set);
    const std::byte* at = begin;
    std::uint64_t count = 0;
    while (static_cast<std::size_t>(at - begin) + RecordWord::kBytes <= most) {
        const RecordWord word = load_word(at);
        const std::size_t size = word.size();
        if (!word.is_record() || !word.is_keyed() || static_cast<std::size_t>(at - begin) + size > most) {
            break;
        }
        const std::byte* const last = begin + most - size;
        do {  // among records of one size, no load waits for the one before
            if (keys.contains(protocol::wire::load_le64(at + RecordWord::kBytes))) {
                return {static_cast<std::size_t>(at - begin), count};
            }
            at += size;
            ++count;
        } while (at <= last && load_word(at).value == word.value);
    }
    return {static_cast<std::size_t>(at - begin), count};
}

}  // namespace

bool TopicCursor::wants(const std::byte* record, RecordWord word) const {
    return keys_ == nullptr || !word.is_keyed() ||
           keys_->contains(protocol::wire::load_le64(record + RecordWord::kBytes));
}

/// A frame for each unwanted message would cost almost as much as the messages. So they are told with the next wanted
/// one, whenever the publisher has looked at its activity, and as soon as the topic is quiet.
bool TopicCursor::owes_passed() const {
    if (passed_ != protocol::topics::kPassedFiltered || protocol::mutated("r30_filtered_untold")) {
        return false;
    }
    const std::uint32_t activity = log_.activity();
    return activity == 0 || activity != told_activity_;
}

std::size_t TopicCursor::pack_passed(std::span<std::byte> out) {
    const std::size_t room = out.size();
    if (passed_ == protocol::topics::kPassedFiltered) {
        tell_passed(out);
    } else if (told_ != number_ && !protocol::mutated("r30_mark_before_snapshot")) {
        const std::uint8_t reason = passed_;  // it holds for the rest of a snapshot too
        tell_passed(out);
        passed_ = reason;
    }
    return room - out.size();
}

void TopicCursor::pass_unwanted(std::span<std::byte>& out, protocol::topics::RunSize run) {
    position_ += run.bytes;
    number_ += run.count;
    untold_bytes_ += static_cast<std::uint32_t>(run.bytes);
    passed_ = protocol::mutated("r30_filtered_is_gap") ? 0 : protocol::topics::kPassedFiltered;
    if (untold_bytes_ >= log_.shape().history_bytes / kUntoldPartsOfHistory) {
        tell_passed(out);
    }
}

/// A whole record that directly follows the previous one joins its frame, `previous`.
void TopicCursor::finish_selected(std::span<std::byte>& out, RecordWord word, std::size_t length,
                                  std::byte*& previous) {
    using protocol::topics::kFrameHeaderBytes;
    std::byte* const frame = out.data();
    const bool is_whole = length == sent_word(word).size();
    const std::uint32_t before = previous != nullptr ? protocol::wire::load_le32(previous + 4) : 0;
    if (is_whole && told_ == number_ && previous != nullptr && previous + kFrameHeaderBytes + before == frame) {
        std::memmove(frame, frame + kFrameHeaderBytes, length);
        protocol::wire::store_le32(previous + 4, before + static_cast<std::uint32_t>(length));
        out = out.subspan(length);
        told_ = ++number_;
        position_ += word.size();
        return;
    }
    position_ += finish_piece(out, number_, word, length) ? word.size() : 0;
    previous = is_whole ? frame : nullptr;
    on_passed_told();
}

[[gnu::flatten, gnu::noinline]] std::size_t TopicCursor::pack_last_selected(std::span<std::byte> out) {
    if (state_ != State::selecting || strips_stamps_) {
        return 0;
    }
    const RacingReads racing;
    const std::byte* const record = next_record();
    const RecordWord word = load_word(record);
    const std::size_t bytes =
        word.size() < left_in_segment() && wants(record, word) ? pack_lone(record, word, passed_, out) : 0;
    if (bytes != 0) {
        on_passed_told();
    }
    return bytes;
}

[[gnu::noinline]] bool TopicCursor::read_selected(std::span<std::byte>& out, std::size_t capacity,
                                                  std::byte*& previous) {
    const std::size_t left = left_in_segment();
    const std::byte* const record = log_.ring(position_);
    const RecordWord word = load_word(record);
    const bool is_record = word.is_record() && word.size() < left && word.size() > piece_at_;
    const protocol::topics::RunSize unwanted =
        is_record && keys_ != nullptr && piece_at_ == 0
            ? measure_unwanted(record, std::min(left - RecordWord::kBytes, std::max(kPassBytesMax, word.size())),
                               *keys_)
            : protocol::topics::RunSize();
    const std::size_t length =
        is_record && unwanted.count == 0 && may_begin(out, capacity, word) ? copy_piece(out, record, word) : 0;
    if (!log_.has_kept(position_)) {
        piece_at_ = 0;
        state_ = State::seeking;
    } else if (unwanted.count != 0) {
        pass_unwanted(out, unwanted);
    } else if (length != 0) {
        finish_selected(out, word, length, previous);
    } else if (word.value == RecordWord::kNextSegment && piece_at_ == 0) {
        position_ += left;
    } else {
        if (word.value != 0 && !is_record) {
            state_ = State::broken;
        } else if (word.value == 0 && owes_passed()) {
            tell_passed(out);
        }
        return false;
    }
    return true;
}

/// `records`: those of the journal that lie ahead. At most `count` of them may be delivered.
bool TopicCursor::replay_selected(std::span<std::byte>& out, std::size_t capacity, std::span<const std::byte> records,
                                  std::uint64_t count, std::byte*& previous) {
    const RecordWord word = protocol::topics::word_of(records.data());
    if (piece_at_ == 0 && !wants(records.data(), word)) {
        const std::size_t most = std::min(records.size(), std::max(kPassBytesMax, word.size()));
        const std::size_t bytes =
            most / RecordWord::kBytes <= count ? most : protocol::topics::measure_run(records.first(most), count).bytes;
        if (const protocol::topics::RunSize run = measure_unwanted(records.data(), bytes, *keys_); run.count != 0) {
            pass_unwanted(out, run);
        }
        return true;
    }
    if (!may_begin(out, capacity, word)) {
        return false;
    }
    finish_selected(out, word, copy_piece(out, records.data(), word), previous);
    return true;
}

}  // namespace bowline::dataplane::topics
