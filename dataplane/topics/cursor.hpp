#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/copy_message.hpp"
#include "dataplane/topics/key_set.hpp"
#include "dataplane/topics/layout.hpp"
#include "dataplane/topics/racing_reads.hpp"
#include "dataplane/topics/record_range.hpp"
#include "dataplane/topics/replay_queue.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/data_frames.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::dataplane::topics {

/// Where and how a subscriber reads.
struct Reading {
    std::uint64_t first = 1;
    bool wants_latest = false;       ///< when behind, the newest of each key
    std::uint64_t snapshot_end = 0;  ///< not 0: it begins with those, and goes on in the log with this number
    bool wants_replay = false;       ///< when behind, it skips nothing: it reads `replay`, or else stops
    ReplayQueue* replay = nullptr;
    std::span<std::uint64_t> scratch = {};  ///< needed for snapshots; see scratch_words_for()
    const KeySet* keys = nullptr;           ///< it leaves out the messages that have other keys
    bool strips_stamps = false;             ///< for a release that does not know them
    bool is_urgent = false;                 ///< it is no bulk while it catches up (BulkGate)
};

/// With this much scratch memory, a snapshot looks at each key at most nine times.
[[nodiscard]] inline std::size_t scratch_words_for(const LogShape& shape) { return shape.keys_max / 8 + 1; }

/// One subscriber's place in a log. pack() turns what lies ahead into frames, which a worker sends. A subscriber that
/// has the log in its own memory takes records without frames, and calls pack() only where that fails. So both are
/// treated alike when they join late or fall behind.
///
/// Nothing that the writer has overwritten gets into a frame, and nothing that it may write leads outside the log.
/// Thread: any one. No heap.
class TopicCursor {
public:
    /// With less, pack() may write nothing although there is more.
    static constexpr std::size_t kRoomMin = 96;

    TopicCursor() = default;
    TopicCursor(const LogView& log, TopicId topic, const Reading& reading);

    /// Writes frames and returns their size. `capacity`: of an empty `out`, at most 65,535; a record that would fit
    /// there is not cut into parts.
    std::size_t pack(std::span<std::byte> out, std::size_t capacity) {
        RecordRange none;
        return pack(out, capacity, none);
    }
    /// The same for one of several cursors, which pass `known` from one to the next.
    std::size_t pack(std::span<std::byte> out, std::size_t capacity, RecordRange& known);
    /// pack() for a subscriber that lacks only the log's last record. Otherwise it returns 0, and does not move.
    [[nodiscard]] std::size_t pack_last(std::span<std::byte> out);
    /// pack() without trying that first.
    std::size_t pack_any(std::span<std::byte> out, std::size_t capacity, RecordRange& known);
    /// Only tells the numbers that it has left out since told(), if any. `out` has room for a frame's header.
    std::size_t pack_passed(std::span<std::byte> out);
    /// Whether pack() may have something to write.
    [[nodiscard]] bool has_more() const;
    /// Whether it waits for a whole record at next_record(), so that the word there tells whether there is more.
    [[nodiscard]] bool awaits_record() const { return state_ == State::reading && piece_at_ == 0 && is_kept(); }
    /// Whether the writer has not overwritten its place.
    [[nodiscard]] bool is_kept() const { return log_.has_kept(position_); }
    [[nodiscard]] const std::byte* next_record() const { return log_.ring(position_); }
    /// The shortcut for a reader that awaits_record(), and has loaded the word at next_record(). If that is the only
    /// record, and fits, copies it without a frame. Its number was told(). Otherwise the cursor does not move.
    [[nodiscard]] bool take_lone(const std::byte* record, RecordWord word, std::span<std::byte> out);
    /// The same for as many records as fit. It takes none if they reach the end of a segment. The copies that both
    /// functions make are well-formed, whatever the writer does meanwhile.
    [[nodiscard]] protocol::topics::RunSize take_run(std::span<std::byte> out, bool takes_submissions = true);
    /// For the thread that writes the log: the next record, which stays in place until that thread writes again.
    /// nullptr if there is none, or if only pack() can go on.
    [[nodiscard]] const std::byte* peek();
    /// Passes the record that peek() has returned, and perhaps more of its segment.
    void skip(protocol::topics::RunSize run) {
        position_ += run.bytes;
        told_ = number_ += run.count;
    }
    /// The log holds something that no writer writes. The cursor stays where it is.
    [[nodiscard]] bool is_broken() const { return state_ == State::broken; }
    /// Its next message is only in a journal that it cannot reach. It stays where it is.
    [[nodiscard]] bool is_stranded() const { return state_ == State::stranded; }
    /// It reads the journal, so there may be more although the log has nothing new.
    [[nodiscard]] bool is_replaying() const { return state_ == State::replaying; }
    /// Call before it is dropped or replaced, so that nothing more is read for it.
    void end_replay();
    /// It has found its place in the ring, and has not fallen out since.
    [[nodiscard]] bool is_in_log() const { return state_ == State::reading; }
    /// The subscriber has had all before `number` by another way, and perhaps more. Only while is_in_log().
    void resume_at(std::uint64_t number);
    /// It may have had all that has been published so far. To lose one of those is no sign that it is slow, so the
    /// cursor then goes on with the oldest, like one that joins.
    void overlap() { overlap_end_ = log_.next_number(); }
    /// The number that the subscriber expects after what has been packed.
    [[nodiscard]] std::uint64_t told() const { return told_; }
    /// The next number that it is going to look at. It may have passed over some since told().
    [[nodiscard]] std::uint64_t number() const { return number_; }
    [[nodiscard]] const LogView& log() const { return log_; }

private:
    /// `selecting` replaces `reading` if records may have to be left out or changed.
    enum class State : std::uint8_t { seeking, reading, selecting, snapshot, replaying, stranded, broken };
    struct Snapshot {
        std::uint64_t end = 0;  ///< the log goes on with this number
        std::uint64_t round_first = 0;
        std::uint64_t round_end = 0;  ///< 0 while the round's slots are being chosen
        std::uint32_t looked = 0;     ///< slots
        std::uint32_t chosen = 0;     ///< entries of the scratch memory
    };

    std::size_t pack_last_selected(std::span<std::byte> out);
    /// pack_last() of the record with that word, unless the word is 0.
    std::size_t pack_lone(const std::byte* record, RecordWord word, std::uint8_t flags, std::span<std::byte> out);
    [[nodiscard]] std::size_t left_in_segment() const { return (~position_ & (log_.shape().segment_bytes() - 1)) + 1; }
    /// Each of these takes one step, and returns false if it needs more room or more messages.
    bool seek(std::span<std::byte>& out);
    bool read(std::span<std::byte>& out, std::size_t capacity, RecordRange& known);
    bool read_snapshot(std::span<std::byte>& out, std::size_t capacity);
    bool read_replay(std::span<std::byte>& out, std::size_t capacity, std::byte*& previous);
    bool read_selected(std::span<std::byte>& out, std::size_t capacity, std::byte*& previous);
    bool replay_selected(std::span<std::byte>& out, std::size_t capacity, std::span<const std::byte> records,
                         std::uint64_t count, std::byte*& previous);

    [[nodiscard]] bool has_more_elsewhere() const;
    /// Finds `number_` in the ring. False if it is not there, or was overwritten meanwhile.
    bool find();
    void fall_behind();
    /// Tells the numbers that it has left out, and why.
    void tell_passed(std::span<std::byte>& out);
    void on_passed_told() {
        passed_ = 0;
        untold_bytes_ = 0;
        told_activity_ = log_.activity();
    }
    void begin_snapshot(std::uint64_t end);
    void choose_slots();
    [[nodiscard]] bool wants(const std::byte* record, RecordWord word) const;
    [[nodiscard]] bool owes_passed() const;
    void pass_unwanted(std::span<std::byte>& out, protocol::topics::RunSize run);
    void finish_selected(std::span<std::byte>& out, RecordWord word, std::size_t length, std::byte*& previous);
    /// A record's word as the subscriber gets it.
    [[nodiscard]] RecordWord sent_word(RecordWord word) const { return strips_stamps_ ? word.without_stamp() : word; }
    /// False if the record should wait for an empty packet, instead of being cut into parts.
    [[nodiscard]] bool may_begin(std::span<std::byte> out, std::size_t capacity, RecordWord word) const {
        const std::size_t bytes = protocol::topics::kFrameHeaderBytes + sent_word(word).size();
        return piece_at_ != 0 || bytes <= out.size() || bytes > capacity;
    }
    /// Copies the next piece of a record behind a frame header, and returns its length.
    std::size_t copy_piece(std::span<std::byte> out, const std::byte* record, RecordWord word) const;
    /// Makes that a frame of record `number`. True if it was the last piece.
    bool finish_piece(std::span<std::byte>& out, std::uint64_t number, RecordWord word, std::size_t length);

    LogView log_;
    std::uint64_t position_ = 0;  ///< in the ring; while it replays, in the queue's first run
    std::uint64_t number_ = 1;    ///< of the next record
    std::uint64_t told_ = 1;      ///< the number that the subscriber expects next
    std::uint32_t piece_at_ = 0;  ///< bytes of the next record that have been packed
    TopicId topic_ = 0;
    State state_ = State::broken;
    std::uint8_t passed_ = 0;  ///< why the numbers from `told_` on were left out, as the flags of a frame
    bool wants_latest_ = false;
    bool wants_replay_ = false;
    bool strips_stamps_ = false;
    bool has_read_ = false;
    std::uint32_t untold_bytes_ = 0;   ///< of records that were filtered out
    std::uint32_t told_activity_ = 0;  ///< the log's, when those were last told
    ReplayQueue* replay_ = nullptr;
    const KeySet* keys_ = nullptr;
    std::uint64_t overlap_end_ = 0;
    std::span<std::uint64_t> scratch_;
    Snapshot snapshot_;
};

inline bool TopicCursor::has_more() const {
    if (state_ != State::reading) [[unlikely]] {
        return has_more_elsewhere();
    }
    const RacingReads racing;
    __builtin_prefetch(log_.ring(position_) + 64);  // so that the two lines of a short record travel together
    return load_word(log_.ring(position_)).value != 0 || !log_.has_kept(position_);
}

inline const std::byte* TopicCursor::peek() {
    if (!awaits_record()) [[unlikely]] {
        return nullptr;
    }
    if (load_word(log_.ring(position_)).value == RecordWord::kNextSegment) [[unlikely]] {
        position_ += left_in_segment();
    }
    const std::byte* const record = log_.ring(position_);
    return load_word(record).is_record() ? record : nullptr;
}

inline bool TopicCursor::take_lone(const std::byte* record, RecordWord word, std::span<std::byte> out) {
    const RacingReads racing;
    const std::size_t size = word.size();
    if (!word.is_record() || size > out.size() || (position_ ^ (position_ + size)) >= log_.shape().segment_bytes() ||
        load_word(record + size).value != 0) {
        return false;
    }
    protocol::wire::store_le32(out.data(), word.value);
    copy_message(out.data() + RecordWord::kBytes, record + RecordWord::kBytes, size - RecordWord::kBytes);
    if (!log_.has_kept(position_) && !protocol::mutated("r15_lone_unchecked")) [[unlikely]] {
        return false;
    }
    position_ += size;
    told_ = ++number_;
    return true;
}

inline std::size_t TopicCursor::pack_lone(const std::byte* record, RecordWord word, std::uint8_t flags,
                                          std::span<std::byte> out) {
    using protocol::topics::RecordsFrame;
    if (!take_lone(record, word, out.subspan(protocol::topics::kFrameHeaderBytes))) {
        return 0;
    }
    return protocol::topics::encode_frame_header(
        RecordsFrame{.topic = topic_, .passed = flags, .number = number_ - 1}.header(), word.size(), out.data());
}

inline std::size_t TopicCursor::pack_last(std::span<std::byte> out) {
    if (out.size() < kRoomMin || piece_at_ != 0) [[unlikely]] {
        return 0;
    }
    if (state_ != State::reading) [[unlikely]] {
        return pack_last_selected(out);
    }
    const RacingReads racing;
    const std::byte* const record = next_record();
    return pack_lone(record, load_word(record), 0, out);
}

}  // namespace bowline::dataplane::topics
