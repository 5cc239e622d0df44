#include "log_checks.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <memory>

#include "dataplane/log/layout.hpp"
#include "dataplane/log/reader.hpp"
#include "dataplane/log/writer.hpp"
#include "protocol/check.hpp"

namespace bowline::fuzz {
namespace {

using dataplane::kLogBytes;
using dataplane::kRecordAlignment;
using dataplane::kRecordWordBytes;
using dataplane::RecordKind;
using dataplane::RecordWord;

/// A script is a byte for the budget and then moves, each a byte and its arguments. The corpus depends on these
/// numbers, so new ones go at the end.
enum class LogMove : std::uint8_t {
    append,        ///< u8 count, u16 length
    read,          ///< u8 records; the writer then hears where the reader is
    trim,          ///< u8: if odd, the pages go back too
    forge_word,    ///< where the reader looks next: u8 kind, u16 length
    write_word,    ///< u16 place, u32 and u32
    forge_cursor,  ///< u16 distance from the tail, in steps of half a record's alignment
    count,
};

class SharedLog {
public:
    explicit SharedLog(std::uint32_t budget) : budget_at_start_(budget), budget_(budget) { writer_.attach(memory_); }

    void move(Input& input) {
        switch (input.choice<LogMove>()) {
            case LogMove::append: {
                const unsigned count = input.u8();
                append(count, input.u16() % (dataplane::kSegmentRoom - kRecordWordBytes + 1));
                break;
            }
            case LogMove::read:
                read(input.u8());
                break;
            case LogMove::trim:
                writer_.trim(budget_);
                if (input.u8() % 2 != 0) {
                    writer_.return_pages([](std::byte* start, std::size_t bytes) { std::memset(start, 0, bytes); });
                }
                break;
            case LogMove::forge_word: {
                const RecordKind kind = input.u8() % 2 == 0 ? RecordKind::data : RecordKind::jump;
                has_rubbish_ = true;
                RecordWord::make(reader_.position(), kind, input.u16()).store(memory_ + reader_offset());
                break;
            }
            case LogMove::write_word: {
                std::byte* const at = memory_ + input.u16() * kRecordAlignment % kLogBytes;
                const std::uint64_t low = input.u32();
                has_rubbish_ = true;
                RecordWord{low | std::uint64_t{input.u32()} << 32U}.store(at);
                break;
            }
            default:
                has_rubbish_ = true;
                believe(writer_.tail() + input.u16() * (kRecordAlignment / 2));
        }
        writer_.check_invariants();
        BOWLINE_CHECK(writer_.is_sound() || has_rubbish_);
    }
    void check_end() {
        read(kLogBytes / kRecordAlignment);
        BOWLINE_CHECK(unread_.empty() || has_rubbish_);
        writer_.leave(budget_);
        BOWLINE_CHECK(budget_ == budget_at_start_);
    }

private:
    /// Kept between inputs, since it is large, but as new for each.
    static std::byte* fresh_log() {
        struct alignas(kRecordAlignment) Memory : std::array<std::byte, kLogBytes> {};
        static const auto memory = std::make_unique<Memory>();
        std::memset(memory->data(), 0, kLogBytes);
        return memory->data();
    }
    [[nodiscard]] std::size_t reader_offset() const {
        return static_cast<std::size_t>(reader_.content() - memory_) - kRecordWordBytes;
    }
    void append(unsigned count, std::uint32_t length) {
        for (; count > 0 && (writer_.fits(length) || writer_.next_segment(budget_)); --count) {
            writer_.publish(RecordKind::data, length);
            unread_.push_back(length);
        }
    }
    void read(std::uint32_t records) {
        for (; records > 0 && reader_.has_record(); --records) {
            const RecordWord word = reader_.peek();
            if (word.kind() == RecordKind::jump ? !reader_.jump(word) : !reader_.fits(word)) {
                BOWLINE_CHECK(has_rubbish_);
                break;
            }
            if (word.kind() != RecordKind::jump) {
                BOWLINE_CHECK(reader_offset() + kRecordWordBytes + word.length() <= kLogBytes);
                reader_.pass(word);
                if (!has_rubbish_) {
                    BOWLINE_CHECK(!unread_.empty() && unread_.front() == word.length());
                    unread_.pop_front();
                }
            }
            BOWLINE_CHECK(reader_offset() <= kLogBytes - kRecordAlignment);
        }
        believe(reader_.position());
    }
    void believe(dataplane::LogPosition consumed) {
        if (writer_.holds(consumed)) {
            writer_.reclaim(consumed);
        } else {
            BOWLINE_CHECK(has_rubbish_);
        }
    }

    std::byte* memory_ = fresh_log();
    dataplane::LogWriter writer_;
    dataplane::LogReader reader_{memory_};
    std::deque<std::uint32_t> unread_;  ///< lengths
    std::uint32_t budget_at_start_;
    std::uint32_t budget_;
    bool has_rubbish_ = false;
};

}  // namespace

void share_log(Input& input) {
    SharedLog log(input.u8());
    while (!input.done()) {
        log.move(input);
    }
    log.check_end();
}

}  // namespace bowline::fuzz
