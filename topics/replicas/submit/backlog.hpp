#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "topics/publish/topic.hpp"
#include "topics/replicas/log/record_reader.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::topics::replicas {

/// Finds the messages in a submitter's log that it must not send any more: those that have expired, that it has
/// withdrawn (R42), or that another instance of its service has sent (R43).
class Backlog {
public:
    /// First and last numbers.
    using Ranges = std::map<std::uint64_t, std::uint64_t>;
    /// The messages that a leader is to read.
    struct Wanted {
        std::uint64_t first = 0;
        std::uint64_t end = 0;     ///< the next one that is withdrawn and not skipped; 0: none
        bool has_expired = false;  ///< one of those before `first`
    };

    explicit Backlog(const topics::Topic& log) : log_(log) {}

    /// The first message from `from` on for whose stamp `passes` is false, or else the log's next number. The log has
    /// stamps, and still has `from`.
    template <typename Passes>
    [[nodiscard]] std::uint64_t pass_while(std::uint64_t from, const Passes& passes) {
        for (seek(from); reader_->has_next() && passes(stamp()); ++next_) {
            reader_->pop(protocol::topics::word_of(reader_->record()).size());
        }
        return next_;
    }
    /// Of the message at which that has stopped.
    [[nodiscard]] std::uint64_t stamp() const {
        return static_cast<std::uint64_t>(*protocol::topics::stamp_of(reader_->record())) & ~kStampOfOtherEpoch;
    }
    /// Sets kStampOfOtherEpoch in the stamp of the message that is being added, until unmark().
    [[nodiscard]] std::uint64_t mark(std::uint64_t stamp);
    void unmark();

    void withdraw(std::uint64_t first, std::uint64_t last);
    /// For a leader that lacks the messages from `from` on. `expired_ns`: the latest send time that has expired, or 0.
    /// `ranges_max`: how many withdrawn ranges that leader can leave out.
    [[nodiscard]] Wanted wanted(std::uint64_t from, std::uint64_t expired_ns, std::size_t ranges_max);
    /// Those ranges, as far as they have not been taken. They lie apart.
    [[nodiscard]] const Ranges& skipped() const { return skipped_; }
    /// The first of them, if it begins at that number or before.
    [[nodiscard]] std::optional<std::pair<std::uint64_t, std::uint64_t>> take_skipped(std::uint64_t number);
    /// The log is closed, and nothing else is called afterwards.
    void release() {
        reader_.reset();
        withdrawn_.clear();
        skipped_.clear();
    }

private:
    void seek(std::uint64_t from);

    const topics::Topic& log_;
    std::unique_ptr<RecordReader> reader_ = std::make_unique<RecordReader>();
    std::uint64_t next_ = 0;  ///< of the reader
    Ranges withdrawn_;        ///< of which a leader may have any. They may overlap
    Ranges skipped_;
    std::byte* marked_ = nullptr;  ///< a record
    std::uint64_t marked_number_ = 0;
};

}  // namespace bowline::topics::replicas
